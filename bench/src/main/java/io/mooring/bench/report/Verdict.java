package io.mooring.bench.report;

import io.mooring.bench.report.Recommendation.Candidate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The best engine for each criterion, the size and reliability of its lead, and the resulting
 * recommendation.
 */
public record Verdict(
    List<CriterionResult> results, ReliabilityIssues issues, Recommendation recommendation) {

  static final String METHOD =
      "The lead is the ratio between the medians of the best engine and the runner-up, shown with"
          + " its 95% confidence interval.";

  /**
   * Compares the candidates. Returns null if there are fewer than two, if all have failed, or if no
   * criterion was measured for every remaining candidate.
   *
   * @param failedTargets the names of the targets that have failed
   * @param heapMib the heap that the {@code memory} engine needs for the data
   */
  public static @Nullable Verdict of(
      List<Section> sections,
      List<Candidate> candidates,
      Set<String> failedTargets,
      ReliabilityIssues issues,
      long heapMib) {
    List<Candidate> remaining =
        candidates.stream().filter(it -> !failedTargets.contains(it.name())).toList();
    List<CriterionResult> results =
        CriterionResult.all(sections, remaining.stream().map(Candidate::name).toList());
    if (candidates.size() < 2 || remaining.isEmpty() || results.isEmpty()) {
      return null;
    }
    Candidate baseline =
        candidates.stream().filter(Candidate::isCurrent).findFirst().orElse(candidates.get(0));
    List<CriterionResult> reliable = results.stream().filter(issues::isReliable).toList();
    Recommendation recommendation =
        reliable.isEmpty()
            ? Recommendation.none(baseline, issues.affecting(results))
            : Recommendation.of(reliable, remaining, baseline, heapMib)
                .withCaveats(results, issues);
    return new Verdict(results, issues, recommendation);
  }

  /** Whether this issue makes any result unreliable. */
  public boolean isAffectedBy(ReliabilityIssue issue) {
    return issues.affecting(results).contains(issue);
  }

  /** Names the winners, or explains why there are none. */
  String headline() {
    List<String> winners =
        results.stream()
            .filter(it -> it.hasWinner() && issues.isReliable(it))
            .map(it -> it.withWorkload(it.criterion().title) + ": " + it.winner() + ".")
            .toList();
    if ((winners.isEmpty() && !issues.affecting(results).isEmpty())
        || results.get(0).ranking().size() == 1) {
      return recommendation.text();
    }
    return winners.isEmpty()
        ? "No engine is significantly better than the others."
        : String.join(" ", winners);
  }

  /** Returns the results as a table with a header row; empty if only one engine remains. */
  List<List<String>> table() {
    if (results.get(0).ranking().size() == 1) {
      return List.of();
    }
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("Criterion", "Best", "Lead", "95% interval"));
    for (CriterionResult result : results) {
      String runnerUp = result.ranking().get(1);
      Ratio lead = result.leadOver(runnerUp);
      rows.add(
          List.of(
              result.withWorkload(result.criterion().title)
                  + (issues.isReliable(result) ? "" : " (unreliable)"),
              lead.isSignificant() ? result.winner() : CriterionResult.NO_DIFFERENCE,
              "%s, %s over %s".formatted(lead.text(), result.best(), runnerUp),
              lead.interval()));
    }
    return List.copyOf(rows);
  }
}
