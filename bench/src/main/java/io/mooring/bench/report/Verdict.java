package io.mooring.bench.report;

import io.mooring.bench.report.Advice.Candidate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Which engine wins at what, by how much, how sure that is, and what follows from it. */
public record Verdict(List<Answer> answers, Doubts doubts, Advice advice) {

  static final String METHOD =
      "The lead is the ratio between the medians of the best engine and the runner-up, shown with"
          + " its 95% confidence interval.";

  /**
   * Compares the candidates. Returns null if no need has a figure for all that are left.
   *
   * @param lost the names of targets that have failed
   * @param heapMib what the engine {@code memory} needs for the data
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

  /** Whether a doubt makes any answer unreliable. */
  public boolean isAffectedBy(Doubt doubt) {
    return doubts.against(answers).contains(doubt);
  }

  /** Names the winners, or says why the run is bad. */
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

  /** Returns the answers as rows below a heading; nothing if only one engine is left. */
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
