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
public record Advice(Candidate choice, boolean decided, String text) {

  /** An engine must sustain this multiple of the user's request rate. */
  private static final int HEADROOM = 2;

  /**
   * A target that is a Mooring storage engine.
   *
   * @param settings its {@code --engine-option} values, by name
   * @param isCurrent whether the user's members run it, as far as the benchmark knows
   */
  public record Candidate(
      String name, String engine, Map<String, String> settings, boolean isCurrent) {}

  /** Returns advice without a recommendation, for a run with no reliable result. */
  static Advice none(Candidate baseline, List<Doubt> doubts) {
    return new Advice(baseline, false, "No recommendation from this run: " + causes(doubts));
  }

  /**
   * Appends a note on the criteria that the advice leaves out because their results are unreliable.
   */
  Advice excepting(List<Answer> answers, Doubts doubts) {
    List<String> subjects =
        answers.stream()
            .filter(it -> !doubts.spare(it))
            .map(it -> it.withLoad(it.need().name().toLowerCase(Locale.ROOT)))
            .toList();
    if (subjects.isEmpty()) {
      return this;
    }
    String gap =
        "No recommendation on "
            + Text.join(subjects, "or")
            + ": "
            + causes(doubts.against(answers));
    return new Advice(choice, decided, text + " " + gap);
  }

  private static String causes(List<Doubt> doubts) {
    return Text.join(doubts.stream().map(doubt -> doubt.cause).toList(), "and") + ".";
  }

  /**
   * Makes a recommendation from the reliable results.
   *
   * @param measured the candidates that could hold the store
   * @param heapMib the heap that the {@code memory} engine needs for the data
   */
  static Advice of(
      List<Answer> answers, List<Candidate> measured, Candidate baseline, long heapMib) {
    List<Metric> rates =
        answers.stream().map(Answer::metric).filter(metric -> metric.demand > 0).toList();
    List<Candidate> able =
        measured.stream().filter(it -> rates.stream().allMatch(rate -> carries(it, rate))).toList();
    String demand =
        rates.isEmpty()
            ? ""
            : "sustain twice your rate of " + Unit.PER_SECOND.format(rates.get(0).demand);
    Advice advice;
    if (!rates.isEmpty() && !able.isEmpty()) {
      advice = cheapest(answers, able, baseline, demand);
    } else if (measured.contains(baseline)) {
      advice = new Advice(baseline, false, whenToLeave(answers, baseline));
    } else {
      advice = cheapest(answers, measured, baseline, "hold this store");
    }
    String tooSlow =
        able.isEmpty() ? "No engine was shown to " + demand + " on this machine. " : "";
    boolean onHeap = advice.choice.engine.equals("memory") || advice.text.contains("(memory");
    String heap = onHeap ? " The memory engine needs -Xmx" + heapMib + "m for this data." : "";
    return new Advice(advice.choice, advice.decided, tooSlow + advice.text + heap);
  }

  private static boolean carries(Candidate candidate, Metric rate) {
    List<Double> rounds = rate.values(candidate.name);
    List<Double> needed = Collections.nCopies(rounds.size(), HEADROOM * rate.demand);
    return Ratio.of(rounds, needed, Need.SPEED).isShown();
  }

  /** Chooses the cheapest engine. RAM costs more than disk, so disk usage is only a tiebreaker. */
  private static Advice cheapest(
      List<Answer> answers, List<Candidate> able, Candidate baseline, String ability) {
    List<Candidate> left = able;
    for (Answer size : answers.stream().filter(it -> it.need().isSize()).toList()) {
      List<Candidate> rivals = left;
      left =
          rivals.stream()
              .filter(it -> rivals.stream().noneMatch(rival -> size.prefers(rival.name, it.name)))
              .toList();
    }
    Candidate choice = left.contains(baseline) ? baseline : left.get(0);
    String reason =
        able.size() == 1
            ? ": it is the only one shown to %s."
            : ": among the engines that %s, none is significantly cheaper in RAM or, as a"
                + " tiebreaker, in disk space.";
    return new Advice(choice, true, choose(choice) + reason.formatted(ability));
  }

  private static String whenToLeave(List<Answer> answers, Candidate baseline) {
    List<String> reasons = new ArrayList<>();
    for (Answer answer : answers) {
      if (answer.prefers(answer.best(), baseline.name)) {
        String lead = answer.leadOver(baseline.name).text();
        String wish = answer.withLoad(answer.need().wish);
        reasons.add("%s (%s, %s)".formatted(wish, answer.best(), lead));
      }
    }
    return reasons.isEmpty()
        ? choose(baseline) + ": this run shows no reason to switch."
        : choose(baseline) + ", unless you need " + Text.join(reasons, "or") + ".";
  }

  private static String choose(Candidate choice) {
    return (choice.isCurrent ? "Keep" : "Switch to") + " " + choice.name;
  }

  /**
   * Returns the text that introduces the {@link #setting}. It includes instructions only if the
   * advice is to switch engines.
   */
  String steps() {
    return decided && !choice.isCurrent
        ? "To switch, add this to each member's configuration file and restart the members one at a"
            + " time. Each converts its data at startup; wait for its /readyz check to pass"
            + " before continuing."
        : "Configuration for " + (decided ? "this engine:" : "the baseline:");
  }

  /** Returns the lines for a member's configuration file. */
  String setting() {
    StringBuilder yaml = new StringBuilder("storage-engine: " + choice.engine + "\n");
    if (!choice.settings.isEmpty()) {
      yaml.append("engine-option:\n");
      new TreeMap<>(choice.settings)
          .forEach(
              (name, value) ->
                  yaml.append(
                      "  %s.%s\n"
                          .formatted(
                              choice.engine,
                              Secrets.hide(name + "=" + value).replaceFirst("=", ": "))));
    }
    return yaml.toString();
  }
}
