package io.mooring.bench.report;

import java.util.List;
import java.util.Set;

/**
 * The issues found in a run. An issue makes a result unreliable only if it could change that
 * result.
 *
 * @param warmingUp the targets that caused {@link ReliabilityIssue#WARMING_UP}
 */
public record ReliabilityIssues(Set<ReliabilityIssue> all, Set<String> warmingUp) {

  /**
   * The largest factor by which further warm-up may improve an engine relative to another that had
   * the same warm-up.
   */
  private static final double MAX_WARM_UP_GAIN = 2;

  boolean isReliable(CriterionResult result) {
    return affecting(List.of(result)).isEmpty();
  }

  /** Returns the issues that make any of these results unreliable. */
  List<ReliabilityIssue> affecting(List<CriterionResult> results) {
    return all.stream()
        .filter(issue -> results.stream().anyMatch(result -> invalidates(issue, result)))
        .sorted()
        .toList();
  }

  private boolean invalidates(ReliabilityIssue issue, CriterionResult result) {
    boolean timed = !result.criterion().isSize();
    return switch (issue) {
      case LOST_CANDIDATE, INTERRUPTED -> true;
      case ONE_ROUND, BUSY_MACHINE -> timed;
      case SMALL_STORE -> result.criterion() == Criterion.DISK;
      case QUICK_RUN -> result.criterion() == Criterion.MEMORY;
      case WARMING_UP -> timed && couldBeOvertaken(result);
    };
  }

  /**
   * Whether an engine that is still warming up could overtake the best one. More warm-up would only
   * extend the best engine's lead, and an engine that is far behind cannot catch up.
   */
  private boolean couldBeOvertaken(CriterionResult result) {
    return result.ranking().stream()
        .skip(1)
        .anyMatch(engine ->
            warmingUp.contains(engine) && result.leadOver(engine).low() < MAX_WARM_UP_GAIN);
  }
}
