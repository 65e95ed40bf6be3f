package io.mooring.bench.report;

import io.mooring.api.error.Secrets;
import io.mooring.bench.support.Text;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The recommendation that follows from a run's results.
 *
 * @param choice the engine whose configuration is shown; the baseline unless {@code decided}
 * @param decided whether the run has chosen an engine
 */
public record Recommendation(Candidate choice, boolean decided, String text) {

  /** An engine must sustain this multiple of the user's request rate. */
  private static final int HEADROOM_FACTOR = 2;

  /**
   * A target that is a Mooring storage engine.
   *
   * @param settings its {@code --engine-option} values, by name
   * @param isCurrent whether the user's members run it, as far as the benchmark knows
   */
  public record Candidate(
      String name, String engine, Map<String, String> settings, boolean isCurrent) {}

  /** Returns an undecided recommendation, for a run with no reliable result. */
  static Recommendation none(Candidate baseline, List<ReliabilityIssue> issues) {
    return new Recommendation(
        baseline, false, "No recommendation from this run: " + describeCauses(issues));
  }

  /**
   * Appends a note on the criteria that the recommendation leaves out because their results are
   * unreliable.
   */
  Recommendation withCaveats(List<CriterionResult> results, ReliabilityIssues issues) {
    List<String> subjects =
        results.stream()
            .filter(it -> !issues.isReliable(it))
            .map(it -> it.withWorkload(it.criterion().name().toLowerCase(Locale.ROOT)))
            .toList();
    if (subjects.isEmpty()) {
      return this;
    }
    String caveat =
        "No recommendation on "
            + Text.join(subjects, "or")
            + ": "
            + describeCauses(issues.affecting(results));
    return new Recommendation(choice, decided, text + " " + caveat);
  }

  private static String describeCauses(List<ReliabilityIssue> issues) {
    return Text.join(issues.stream().map(issue -> issue.cause).toList(), "and") + ".";
  }

  /**
   * Makes a recommendation from the reliable results.
   *
   * @param measured the candidates that could hold the store
   * @param heapMib the heap that the {@code memory} engine needs for the data
   */
  static Recommendation of(
      List<CriterionResult> results, List<Candidate> measured, Candidate baseline, long heapMib) {
    List<Metric> rates =
        results.stream()
            .map(CriterionResult::metric)
            .filter(metric -> metric.requiredRate > 0)
            .toList();
    List<Candidate> eligible =
        measured.stream()
            .filter(it -> rates.stream().allMatch(rate -> sustainsRate(it, rate)))
            .toList();
    String demand =
        rates.isEmpty()
            ? ""
            : "sustain twice your rate of " + Unit.PER_SECOND.format(rates.get(0).requiredRate);
    Recommendation advice;
    if (!rates.isEmpty() && !eligible.isEmpty()) {
      advice = cheapest(results, eligible, baseline, demand);
    } else if (measured.contains(baseline)) {
      advice = new Recommendation(baseline, false, describeWhenToSwitch(results, baseline));
    } else {
      advice = cheapest(results, measured, baseline, "hold this store");
    }
    String tooSlow =
        eligible.isEmpty() ? "No engine was shown to " + demand + " on this machine. " : "";
    boolean onHeap = advice.choice.engine.equals("memory") || advice.text.contains("(memory");
    String heap = onHeap ? " The memory engine needs -Xmx" + heapMib + "m for this data." : "";
    return new Recommendation(advice.choice, advice.decided, tooSlow + advice.text + heap);
  }

  private static boolean sustainsRate(Candidate candidate, Metric rate) {
    List<Double> rounds = rate.values(candidate.name);
    List<Double> needed = Collections.nCopies(rounds.size(), HEADROOM_FACTOR * rate.requiredRate);
    return Ratio.of(rounds, needed, Criterion.SPEED).isSignificant();
  }

  /** Chooses the cheapest engine. RAM costs more than disk, so disk usage is only a tiebreaker. */
  private static Recommendation cheapest(
      List<CriterionResult> results,
      List<Candidate> eligible,
      Candidate baseline,
      String requirement) {
    List<Candidate> remaining = eligible;
    for (CriterionResult size : results.stream().filter(it -> it.criterion().isSize()).toList()) {
      List<Candidate> rivals = remaining;
      remaining =
          rivals.stream()
              .filter(it -> rivals.stream().noneMatch(rival -> size.prefers(rival.name, it.name)))
              .toList();
    }
    Candidate choice = remaining.contains(baseline) ? baseline : remaining.get(0);
    String reason =
        eligible.size() == 1
            ? ": it is the only one shown to %s."
            : ": among the engines that %s, none is significantly cheaper in RAM or, as a"
                + " tiebreaker, in disk space.";
    return new Recommendation(choice, true, describeChoice(choice) + reason.formatted(requirement));
  }

  private static String describeWhenToSwitch(List<CriterionResult> results, Candidate baseline) {
    List<String> reasons = new ArrayList<>();
    for (CriterionResult result : results) {
      if (result.prefers(result.best(), baseline.name)) {
        String lead = result.leadOver(baseline.name).text();
        String benefit = result.withWorkload(result.criterion().benefit);
        reasons.add("%s (%s, %s)".formatted(benefit, result.best(), lead));
      }
    }
    return reasons.isEmpty()
        ? describeChoice(baseline) + ": this run shows no reason to switch."
        : describeChoice(baseline) + ", unless you need " + Text.join(reasons, "or") + ".";
  }

  private static String describeChoice(Candidate choice) {
    return (choice.isCurrent ? "Keep" : "Switch to") + " " + choice.name;
  }

  /**
   * Returns the text that introduces the {@link #configYaml}. It includes instructions only if the
   * recommendation is to switch engines.
   */
  String instructions() {
    return decided && !choice.isCurrent
        ? "To switch, add this to each member's configuration file and restart the members one at a"
            + " time. Each converts its data at startup; wait for its /readyz check to pass"
            + " before continuing."
        : "Configuration for " + (decided ? "this engine:" : "the baseline:");
  }

  /** Returns the lines for a member's configuration file. */
  String configYaml() {
    StringBuilder yaml = new StringBuilder("storage-engine: " + choice.engine + "\n");
    if (!choice.settings.isEmpty()) {
      yaml.append("engine-option:\n");
      new TreeMap<>(choice.settings)
          .forEach((name, value) ->
              yaml.append(
                  "  %s.%s\n"
                      .formatted(
                          choice.engine,
                          Secrets.hide(name + "=" + value).replaceFirst("=", ": "))));
    }
    return yaml.toString();
  }
}
