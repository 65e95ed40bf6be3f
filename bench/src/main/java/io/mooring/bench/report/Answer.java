package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Which engine meets a need best under one load.
 *
 * @param namesLoad whether other loads report the same metric, so that texts must name this one
 * @param ranking the engines, from the best median to the worst
 */
record Answer(Need need, String load, boolean namesLoad, Metric metric, List<String> ranking) {

  static final String NO_DIFFERENCE = "no significant difference";

  /** A few megabytes are no reason to choose an engine, and a small store is mostly buffers. */
  private static final double SMALL_BYTES = 256 << 20;

  /** Returns an answer for each load's speed and latency, and for the sizes under the last load. */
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

  /** Names the best engine, and any target with a better bar. */
  String winner() {
    return behind().isEmpty() ? best() : best() + " (behind " + Text.join(behind(), "and") + ")";
  }

  /** Adds the load to a text, if it would otherwise be ambiguous. */
  String withLoad(String text) {
    return namesLoad ? text + " under " + load : text;
  }

  /** Returns how many times as good the best engine is as another. */
  Ratio leadOver(String other) {
    return Ratio.between(metric, best(), other);
  }

  boolean hasWinner() {
    return ranking.size() > 1 && leadOver(ranking.get(1)).isShown();
  }

  /** Whether an engine is shown to be better than another, and that is worth a switch. */
  boolean prefers(String one, String other) {
    return Ratio.between(metric, one, other).isShown()
        && !(need.isSize() && metric.median(other) < SMALL_BYTES);
  }
}
