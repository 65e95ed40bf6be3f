package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The ranking of the engines by one criterion under one workload.
 *
 * @param namesLoad whether other workloads report the same criterion, so that messages must name
 *     this one
 * @param ranking the engines, from the best median to the worst
 */
record Answer(Need need, String load, boolean namesLoad, Metric metric, List<String> ranking) {

  static final String NO_DIFFERENCE = "no significant difference";

  /**
   * An engine that uses less than this is not worth replacing to save space: a few megabytes don't
   * matter, and a small store is mostly buffers.
   */
  private static final double SMALL_BYTES = 256 << 20;

  /**
   * Returns the throughput and latency results of every workload, and the RAM and disk results of
   * the last workload that measured them.
   */
  static List<Answer> all(List<Section> sections, List<String> engines) {
    List<Answer> answers = new ArrayList<>();
    for (Section section : sections) {
      for (Metric metric : section.metrics()) {
        Need need = metric.need;
        if (need != null && metric.targets().containsAll(engines)) {
          answers.removeIf(earlier -> need.isSize() && earlier.need == need);
          long loads =
              sections.stream()
                  .filter(other -> other.metrics().stream().anyMatch(it -> it.need == need))
                  .count();
          List<String> ranking = metric.ranking().stream().filter(engines::contains).toList();
          answers.add(new Answer(need, section.name(), loads > 1, metric, ranking));
        }
      }
    }
    answers.sort(Comparator.comparing(Answer::need));
    return answers;
  }

  String best() {
    return ranking.get(0);
  }

  /** Returns the targets that beat the best engine but are not candidates, such as etcd. */
  List<String> behind() {
    return metric.ranking().stream()
        .filter(target -> Ratio.between(metric, target, best()).value() > 1)
        .toList();
  }

  /** Names the best engine, and any non-candidate target that beat it. */
  String winner() {
    return behind().isEmpty() ? best() : best() + " (behind " + Text.join(behind(), "and") + ")";
  }

  /** Appends the workload's name to a text that would otherwise be ambiguous. */
  String withLoad(String text) {
    return namesLoad ? text + " under " + load : text;
  }

  /** Returns the factor by which the best engine beats another. */
  Ratio leadOver(String other) {
    return Ratio.between(metric, best(), other);
  }

  boolean hasWinner() {
    return ranking.size() > 1 && leadOver(ranking.get(1)).isShown();
  }

  /** Whether one engine is significantly better than another, in a way that justifies a switch. */
  boolean prefers(String one, String other) {
    return Ratio.between(metric, one, other).isShown()
        && !(need.isSize() && metric.median(other) < SMALL_BYTES);
  }
}
