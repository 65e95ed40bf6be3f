package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  public Section withWarnings(List<String> warnings) {
    return new Section(name, description, metrics, details, latencies, curves, warnings);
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
    List<String> allWarnings = new ArrayList<>(warnings);
    if (!titles.isEmpty()) {
      allWarnings.add("Not measurable on this system: " + String.join("; ", titles) + ".");
    }
    return new Section(
        name,
        description,
        measurable(metrics),
        measurable(details),
        latencies,
        new Curves(curves.warmUp, measurable(curves.timelines), curves.stepMs),
        allWarnings);
  }

  private static List<Metric> measurable(List<Metric> metrics) {
    return metrics.stream().filter(metric -> !metric.isUnmeasurable()).toList();
  }

  /** Returns a copy that further rounds do not change, without the metrics that have no values. */
  public Section snapshot() {
    return new Section(
        name,
        description,
        copy(metrics),
        copy(details),
        latencies.copy(),
        new Curves(new LinkedHashMap<>(curves.warmUp), copy(curves.timelines), curves.stepMs),
        List.copyOf(warnings));
  }

  private static List<Metric> copy(List<Metric> metrics) {
    return Metric.measured(metrics).stream().map(it -> it.withTitle(it.title())).toList();
  }
}
