package io.mooring.bench.report;

import io.mooring.bench.report.Advice.Candidate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The best engine for each criterion, the size and reliability of its lead, and the resulting
 * recommendation.
 */
public record Verdict(List<Answer> answers, Doubts doubts, Advice advice) {

  static final String METHOD =
      "The lead is the ratio between the medians of the best engine and the runner-up, shown with"
          + " its 95% confidence interval.";

  /**
   * Compares the candidates. Returns null if there are fewer than two, if all have failed, or if no
   * criterion was measured for all that remain.
   *
   * @param lost the names of the targets that have failed
   * @param heapMib the heap that the {@code memory} engine needs for the data
   */
  public static @Nullable Verdict of(
      List<Section> sections,
      List<Candidate> candidates,
      Set<String> lost,
      Doubts doubts,
      long heapMib) {
    List<Candidate> left = candidates.stream().filter(it -> !lost.contains(it.name())).toList();
    List<Answer> answers = Answer.all(sections, left.stream().map(Candidate::name).toList());
    if (candidates.size() < 2 || left.isEmpty() || answers.isEmpty()) {
      return null;
    }
    Candidate baseline =
        candidates.stream().filter(Candidate::isCurrent).findFirst().orElse(candidates.get(0));
    List<Answer> reliable = answers.stream().filter(doubts::spare).toList();
    Advice advice =
        reliable.isEmpty()
            ? Advice.none(baseline, doubts.against(answers))
            : Advice.of(reliable, left, baseline, heapMib).excepting(answers, doubts);
    return new Verdict(answers, doubts, advice);
  }

  /** Whether this problem makes any result unreliable. */
  public boolean isAffectedBy(Doubt doubt) {
    return doubts.against(answers).contains(doubt);
  }

  /** Names the winners, or explains why there are none. */
  String headline() {
    List<String> winners =
        answers.stream()
            .filter(it -> it.hasWinner() && doubts.spare(it))
            .map(it -> it.withLoad(it.need().title) + ": " + it.winner() + ".")
            .toList();
    if ((winners.isEmpty() && !doubts.against(answers).isEmpty())
        || answers.get(0).ranking().size() == 1) {
      return advice.text();
    }
    return winners.isEmpty()
        ? "No engine is significantly better than the others."
        : String.join(" ", winners);
  }

  /** Returns the results as a table with a header row; empty if only one engine remains. */
  List<List<String>> table() {
    if (answers.get(0).ranking().size() == 1) {
      return List.of();
    }
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("Criterion", "Best", "Lead", "95% interval"));
    for (Answer answer : answers) {
      String next = answer.ranking().get(1);
      Ratio lead = answer.leadOver(next);
      rows.add(
          List.of(
              answer.withLoad(answer.need().title) + (doubts.spare(answer) ? "" : " (unreliable)"),
              lead.isShown() ? answer.winner() : Answer.NO_DIFFERENCE,
              "%s, %s over %s".formatted(lead.text(), answer.best(), next),
              lead.interval()));
    }
    return rows;
  }
}
