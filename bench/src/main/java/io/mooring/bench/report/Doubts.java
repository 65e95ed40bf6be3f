package io.mooring.bench.report;

import java.util.List;
import java.util.Set;

/**
 * What was wrong with a run. A doubt voids only the answers that it could overturn.
 *
 * @param rising the targets behind {@link Doubt#WARMING_UP}
 */
public record Doubts(Set<Doubt> all, Set<String> rising) {

  /** What an engine may still gain on another that has had the same warm-up. */
  private static final double MOST_GAIN = 2;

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
      case SMALL_STORE -> answer.need() == Need.DISK;
      case QUICK_RUN -> answer.need() == Need.MEMORY;
      case WARMING_UP -> timed && couldBeOvertaken(answer);
    };
  }

  /** A leader that still rises still leads, and an engine that is far behind stays behind. */
  private boolean couldBeOvertaken(Answer answer) {
    return answer.ranking().stream()
        .skip(1)
        .anyMatch(engine -> rising.contains(engine) && answer.leadOver(engine).low() < MOST_GAIN);
  }
}
