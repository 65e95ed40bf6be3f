package io.mooring.bench.report;

import java.util.List;
import java.util.Set;

/**
 * What was wrong with a run. A doubt voids only the answers that it could overturn.
 *
 * @param rising the targets behind {@link Doubt#WARMING_UP}
 */
public record Doubts(Set<Doubt> all, Set<String> rising) {

  boolean spare(Answer answer) {
    return against(List.of(answer)).isEmpty();
  }

  /** Returns the doubts that void any of the answers. */
  List<Doubt> against(List<Answer> answers) {
    return all.stream()
        .filter(doubt -> answers.stream().anyMatch(answer -> voids(doubt, answer)))
        .sorted()
        .toList();
  }

  private boolean voids(Doubt doubt, Answer answer) {
    boolean timed = !answer.need().isSize();
    return switch (doubt) {
      case LOST_CANDIDATE, INTERRUPTED -> true;
      case ONE_ROUND, BUSY_MACHINE -> timed;
      // A leader that still rises still leads.
      case WARMING_UP -> timed && answer.ranking().stream().skip(1).anyMatch(rising::contains);
    };
  }
}
