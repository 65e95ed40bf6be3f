package io.mooring.bench.report;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The results of one workload.
 *
 * @param name the workload as on the command line
 * @param description what the clients did, in a sentence or two
 * @param metrics the quantities shown as bars; the first one decides which target is best
 * @param details further quantities, for a table
 * @param latencies the samples from which its percentiles were taken
 * @param curves what changes over time
 * @param warnings what makes these results less certain
 */
public record Section(
    String name,
    String description,
    List<Metric> metrics,
    List<Metric> details,
    Latencies latencies,
    Curves curves,
    List<String> warnings) {

  /**
   * Quantities over time.
   *
   * @param warmUp completed requests a second by target
   * @param timelines quantities whose values are no rounds, but the steps of the first round
   * @param stepMs time between two points
   */
  public record Curves(Map<String, List<Double>> warmUp, List<Metric> timelines, long stepMs) {}

  /** Creates a section that has only metrics. */
  public static Section of(String name, String description, List<Metric> metrics) {
    Curves none = new Curves(Map.of(), List.of(), 0);
    return new Section(name, description, metrics, List.of(), new Latencies(""), none, List.of());
  }

  public Section withDetails(List<Metric> details) {
    return new Section(name, description, metrics, details, latencies, curves, warnings);
  }

  public Section withLatencies(Latencies latencies) {
    return new Section(name, description, metrics, details, latencies, curves, warnings);
  }

  public Section withCurves(Curves curves) {
    return new Section(name, description, metrics, details, latencies, curves, warnings);
  }

  /** Returns a section with further warnings. */
  public Section withWarnings(Collection<String> more) {
    List<String> all = Stream.concat(warnings.stream(), more.stream()).toList();
    return new Section(name, description, metrics, details, latencies, curves, all);
  }

  /** Returns a section whose warnings have passed a filter. */
  public Section concealed(UnaryOperator<String> filter) {
    List<String> all = warnings.stream().map(filter).toList();
    return new Section(name, description, metrics, details, latencies, curves, all);
  }

  /** Leaves out what could not be measured, and names it in a warning. */
  public Section withoutUnmeasurable() {
    List<String> titles =
        Stream.of(metrics, details, curves.timelines)
            .flatMap(List::stream)
            .filter(Metric::isUnmeasurable)
            .map(Metric::title)
            .distinct()
            .toList();
    String warning = "Not measurable on this system: " + String.join("; ", titles) + ".";
    return copy(metric -> !metric.isUnmeasurable())
        .withWarnings(titles.isEmpty() ? List.of() : List.of(warning));
  }

  /** Returns a copy that further rounds do not change, without the metrics that have no values. */
  public Section snapshot() {
    return copy(Metric::isAttempted);
  }

  private Section copy(Predicate<Metric> kept) {
    UnaryOperator<List<Metric>> copy =
        all -> all.stream().filter(kept).map(it -> it.withTitle(it.title())).toList();
    return new Section(
        name,
        description,
        copy.apply(metrics),
        copy.apply(details),
        latencies.copy(),
        new Curves(new LinkedHashMap<>(curves.warmUp), copy.apply(curves.timelines), curves.stepMs),
        warnings);
  }
}
