package io.mooring.bench.report;

import java.util.List;
import java.util.Set;

/**
 * The problems found in a run. Each makes only those results unreliable that it could overturn.
 *
 * @param rising the targets that caused {@link Doubt#WARMING_UP}
 */
public record Doubts(Set<Doubt> all, Set<String> rising) {

  /** The largest factor by which an engine may still gain on another that had the same warm-up. */
  private static final double MOST_GAIN = 2;

  boolean spare(Answer answer) {
    return against(List.of(answer)).isEmpty();
  }

  /** Returns the problems that make any of these results unreliable. */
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

  /**
   * Whether an engine that is still warming up could overtake the best one. More warm-up would only
   * extend the best engine's lead, and an engine that is far behind cannot catch up.
   */
  private boolean couldBeOvertaken(Answer answer) {
    return answer.ranking().stream()
        .skip(1)
        .anyMatch(engine -> rising.contains(engine) && answer.leadOver(engine).low() < MOST_GAIN);
  }
}
