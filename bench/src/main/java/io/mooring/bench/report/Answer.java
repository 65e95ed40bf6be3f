package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Which engine meets a need best under one load.
 *
 * @param ranking the engines, from the best geometric mean of their rounds to the worst
 */
record Answer(Need need, String load, Metric metric, List<String> ranking) {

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
          Comparator<String> bestFirst =
              Comparator.comparing(it -> Ratio.between(metric, engines.get(0), it).value());
          answers.add(
              new Answer(
                  need, section.name(), metric, engines.stream().sorted(bestFirst).toList()));
        }
      }
    }
    answers.sort(Comparator.comparing(Answer::need));
    return answers;
  }

  String best() {
    return ranking.get(0);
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
