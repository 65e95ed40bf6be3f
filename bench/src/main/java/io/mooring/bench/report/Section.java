package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The results of one workload.
 *
 * @param name the workload as given on the command line
 * @param description what the clients did, in a sentence or two
 * @param metrics the metrics shown as bars; the first decides which target is best
 * @param details additional metrics, shown in a table
 * @param latencies the samples from which the percentiles were computed
 * @param curves the time series
 * @param order for each round, the targets in the order in which they were measured; empty if the
 *     targets did not take turns
 * @param warnings the warnings that apply to these results
 */
public record Section(
    String name,
    String description,
    List<Metric> metrics,
    List<Metric> details,
    Latencies latencies,
    Curves curves,
    List<List<String>> order,
    List<String> warnings) {

  /**
   * The time series of a workload.
   *
   * @param warmUp completed requests per second, by target
   * @param timelines metrics with one value per step of the first round, instead of one per round
   * @param stepMs the interval between points
   */
  public record Curves(Map<String, List<Double>> warmUp, List<Metric> timelines, long stepMs) {}

  /** Creates a section that has only metrics. */
  public static Section of(String name, String description, List<Metric> metrics) {
    Curves none = new Curves(Map.of(), List.of(), 0);
    return new Section(
        name, description, metrics, List.of(), new Latencies(""), none, List.of(), List.of());
  }

  public Section withDetails(List<Metric> details) {
    return new Section(name, description, metrics, details, latencies, curves, order, warnings);
  }

  public Section withLatencies(Latencies latencies) {
    return new Section(name, description, metrics, details, latencies, curves, order, warnings);
  }

  public Section withCurves(Curves curves) {
    return new Section(name, description, metrics, details, latencies, curves, order, warnings);
  }

  public Section withOrder(List<List<String>> order) {
    return new Section(name, description, metrics, details, latencies, curves, order, warnings);
  }

  /** Returns a copy with additional warnings. */
  public Section withWarnings(Collection<String> more) {
    List<String> all = Stream.concat(warnings.stream(), more.stream()).distinct().toList();
    return new Section(name, description, metrics, details, latencies, curves, order, all);
  }

  /** Discards all rounds so far. */
  public void clear() {
    Stream.concat(metrics.stream(), details.stream()).forEach(Metric::clear);
    latencies.counts.clear();
  }

  /**
   * Returns a copy that later rounds do not modify. It omits metrics without values, and adds a
   * warning that lists the metrics that cannot be measured on this system.
   *
   * @param redact removes anything that the report must not show from a warning
   */
  public Section snapshot(UnaryOperator<String> redact) {
    List<String> allWarnings = new ArrayList<>(warnings.stream().map(redact).toList());
    List<String> unmeasurable =
        Stream.of(metrics, details, curves.timelines)
            .flatMap(List::stream)
            .filter(metric -> metric.attempted && metric.targets().isEmpty())
            .map(Metric::label)
            .distinct()
            .toList();
    if (!unmeasurable.isEmpty()) {
      allWarnings.add("Not measurable on this system: " + String.join("; ", unmeasurable) + ".");
    }
    Curves curvesCopy =
        new Curves(new LinkedHashMap<>(curves.warmUp), copy(curves.timelines), curves.stepMs);
    return new Section(
        name,
        description,
        copy(metrics),
        copy(details),
        latencies.copy(),
        curvesCopy,
        order,
        allWarnings);
  }

  private static List<Metric> copy(List<Metric> all) {
    return all.stream()
        .filter(it -> !it.targets().isEmpty())
        .map(it -> it.withTitle(it.title))
        .toList();
  }

  /**
   * Summarizes the first metric in one sentence. Recommendations are left to the {@link Verdict}.
   */
  String headline() {
    if (metrics.isEmpty()) {
      return "No target could be measured.";
    }
    Metric mainMetric = metrics.get(0);
    List<String> ranking = mainMetric.ranking();
    String best = ranking.get(0);
    String first = "%s: %s at %s".formatted(mainMetric.label(), best, mainMetric.format(best));
    List<String> others =
        ranking.stream().skip(1).map(it -> describeComparison(mainMetric, best, it)).toList();
    return others.isEmpty() ? first + "." : first + ", " + Text.join(others, "and") + ".";
  }

  private static String describeComparison(Metric mainMetric, String best, String other) {
    Ratio ratio = Ratio.between(mainMetric, best, other);
    String text =
        mainMetric.moreIsBetter && mainMetric.roundedMedian(other) > 0
            ? Text.format("%.1f× %s", ratio.value(), other)
            : other + " at " + mainMetric.format(other);
    boolean unclear = mainMetric.values(other).size() > 1 && ratio.low() <= 1 && ratio.high() >= 1;
    return unclear ? text + " (" + CriterionResult.NO_DIFFERENCE + ")" : text;
  }
}
