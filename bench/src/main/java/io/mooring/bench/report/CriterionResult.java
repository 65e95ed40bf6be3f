package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The ranking of the engines by one criterion under one workload.
 *
 * @param namesWorkload whether other workloads report the same criterion, so that messages must
 *     name this one
 * @param ranking the engines, from the best median to the worst
 */
record CriterionResult(
    Criterion criterion,
    String workload,
    boolean namesWorkload,
    Metric metric,
    List<String> ranking) {

  static final String NO_DIFFERENCE = "no significant difference";

  /**
   * If an engine uses less than this, saving space does not justify a switch to another engine: a
   * few megabytes don't matter, and a small store is mostly buffers.
   */
  private static final double MIN_BYTES_WORTH_SAVING = 256 << 20;

  /**
   * Returns the throughput and latency results of every workload, and the RAM and disk results of
   * the last workload that measured them.
   */
  static List<CriterionResult> all(List<Section> sections, List<String> engines) {
    List<CriterionResult> results = new ArrayList<>();
    for (Section section : sections) {
      for (Metric metric : section.metrics()) {
        Criterion criterion = metric.criterion;
        if (criterion != null && metric.targets().containsAll(engines)) {
          results.removeIf(earlier -> criterion.isSize() && earlier.criterion == criterion);
          long workloadCount =
              sections.stream()
                  .filter(
                      other -> other.metrics().stream().anyMatch(it -> it.criterion == criterion))
                  .count();
          List<String> ranking = metric.ranking().stream().filter(engines::contains).toList();
          results.add(
              new CriterionResult(criterion, section.name(), workloadCount > 1, metric, ranking));
        }
      }
    }
    results.sort(Comparator.comparing(CriterionResult::criterion));
    return results;
  }

  String best() {
    return ranking.get(0);
  }

  /** Returns the targets that beat the best engine but are not candidates, such as etcd. */
  List<String> betterNonCandidates() {
    return metric.ranking().stream()
        .filter(target -> Ratio.between(metric, target, best()).value() > 1)
        .toList();
  }

  /** Names the best engine, and any non-candidate target that beat it. */
  String winner() {
    return betterNonCandidates().isEmpty()
        ? best()
        : best() + " (behind " + Text.join(betterNonCandidates(), "and") + ")";
  }

  /** Appends the workload's name to a text that would otherwise be ambiguous. */
  String withWorkload(String text) {
    return namesWorkload ? text + " under " + workload : text;
  }

  /** Returns the factor by which the best engine beats another. */
  Ratio leadOver(String other) {
    return Ratio.between(metric, best(), other);
  }

  boolean hasWinner() {
    return ranking.size() > 1 && leadOver(ranking.get(1)).isSignificant();
  }

  /** Whether one engine is significantly better than another, in a way that justifies a switch. */
  boolean prefers(String one, String other) {
    return Ratio.between(metric, one, other).isSignificant()
        && !(criterion.isSize() && metric.median(other) < MIN_BYTES_WORTH_SAVING);
  }
}
