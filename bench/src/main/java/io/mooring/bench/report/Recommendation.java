package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The verdict of a whole run: which engine to take, why, and how.
 *
 * <p>In each metric that counts for an {@link Aspect}, an engine gets the ratio of its median to
 * the best one. Geometric means join the metrics of an aspect, and the aspects by their weights, so
 * that no unit and no single large figure decides. All words follow from these scores.
 *
 * @param choice the engine to take
 * @param decided whether it is clearly ahead of all others
 * @param reasons where it is best, and what speaks for others
 * @param scores for each aspect and for all together, in percent of the best engine
 * @param method how the scores were made
 */
public record Recommendation(
    Candidate choice, boolean decided, String reasons, List<Metric> scores, String method) {

  static final String HOW_TO_SWITCH =
      "To switch, put this into the configuration file of each member, and restart one at a time."
          + " Each converts its store; wait until its /readyz passes.";

  /** A smaller lead is within the noise of a run, and not worth leaving the default engine. */
  private static final double CLEAR_LEAD = 1.1;

  /**
   * A target that is an engine.
   *
   * @param settings its values of {@code --engine-option}, by their names
   * @param isDefault whether members have it unless they are told otherwise
   */
  public record Candidate(
      String name, String engine, Map<String, String> settings, boolean isDefault) {}

  /**
   * Weighs the candidates. Returns null if no metric that counts has values for all of them.
   *
   * @param heapMib what the engine {@code memory} needs for the data
   */
  public static @Nullable Recommendation of(
      List<Section> sections, List<Candidate> candidates, long heapMib) {
    Map<Aspect, List<Metric>> metrics = new EnumMap<>(Aspect.class);
    for (Section section : sections) {
      for (Metric metric : section.metrics()) {
        @Nullable Aspect aspect = metric.aspect();
        if (aspect != null
            && candidates.stream().noneMatch(it -> metric.values(it.name).isEmpty())) {
          metrics.computeIfAbsent(aspect, absent -> new ArrayList<>()).add(metric);
        }
      }
    }
    return metrics.isEmpty() || candidates.isEmpty()
        ? null
        : new Comparison(candidates, metrics, Metric::median).recommend(heapMib);
  }

  String headline() {
    return (decided ? "Take" : "This run cannot decide; take") + " the engine " + choice.name + ".";
  }

  /** Returns the lines for the configuration file of a member. */
  String setting() {
    StringBuilder yaml = new StringBuilder("storage-engine: " + choice.engine + "\n");
    if (!choice.settings.isEmpty()) {
      yaml.append("engine-option:\n");
      new TreeMap<>(choice.settings)
          .forEach(
              (name, value) -> yaml.append("  %s.%s: %s\n".formatted(choice.engine, name, value)));
    }
    return yaml.toString();
  }

  /** At least one candidate, with the metrics that all have, and which figure of each counts. */
  private record Comparison(
      List<Candidate> candidates,
      Map<Aspect, List<Metric>> metrics,
      ToDoubleBiFunction<Metric, String> figure) {

    Recommendation recommend(long heapMib) {
      Candidate best = candidates.stream().max(Comparator.comparing(this::overall)).orElseThrow();
      List<Candidate> tied = candidates.stream().filter(it -> !isClearlyAhead(best, it)).toList();
      Candidate choice = tied.stream().filter(Candidate::isDefault).findFirst().orElse(best);
      List<Metric> scores = new ArrayList<>();
      for (Aspect aspect : metrics.keySet()) {
        Metric row = new Metric(aspect.word(), "", Unit.PERCENT, true);
        candidates.forEach(it -> row.add(it.name, Math.rint(100 * relative(aspect, it))));
        scores.add(row);
      }
      Metric all = new Metric("all together", "", Unit.PERCENT, true);
      candidates.forEach(
          it -> all.add(it.name, Math.rint(100 * ratio(overall(it), overall(best)))));
      scores.add(all);
      return new Recommendation(
          choice, tied.size() == 1, reasons(choice, tied, heapMib), scores, method());
    }

    /** The medians must lead by a tenth, and two thirds of the rounds must agree. */
    private boolean isClearlyAhead(Candidate one, Candidate other) {
      int rounds =
          metrics.values().stream()
              .flatMap(List::stream)
              .mapToInt(it -> it.values(one.name).size())
              .max()
              .orElseThrow();
      long won =
          IntStream.range(0, rounds)
              .mapToObj(i -> new Comparison(candidates, metrics, (it, name) -> it.round(name, i)))
              .filter(round -> round.leads(one, other))
              .count();
      return leads(one, other) && 3 * won >= 2L * rounds;
    }

    private boolean leads(Candidate one, Candidate other) {
      return overall(one) > CLEAR_LEAD * overall(other);
    }

    private double overall(Candidate candidate) {
      double weights = metrics.keySet().stream().mapToDouble(aspect -> aspect.weight).sum();
      double product = 1;
      for (Aspect aspect : metrics.keySet()) {
        product *= Math.pow(score(aspect, candidate), aspect.weight / weights);
      }
      return product;
    }

    private double relative(Aspect aspect, Candidate candidate) {
      return ratio(score(aspect, candidate), score(aspect, leader(aspect)));
    }

    private Candidate leader(Aspect aspect) {
      return candidates.stream().max(Comparator.comparing(it -> score(aspect, it))).orElseThrow();
    }

    private double score(Aspect aspect, Candidate candidate) {
      List<Metric> all = metricsOf(aspect);
      double product = 1;
      for (Metric metric : all) {
        product *= score(aspect, metric, candidate);
      }
      return Math.pow(product, 1.0 / all.size());
    }

    private double score(Aspect aspect, Metric metric, Candidate candidate) {
      ToDoubleFunction<Candidate> counted =
          it -> Math.max(aspect.floor, figure.applyAsDouble(metric, it.name));
      DoubleSummaryStatistics all = candidates.stream().mapToDouble(counted).summaryStatistics();
      double own = counted.applyAsDouble(candidate);
      return metric.moreIsBetter() ? ratio(own, all.getMax()) : ratio(all.getMin(), own);
    }

    private static double ratio(double smaller, double larger) {
      return larger == 0 ? 1 : smaller / larger;
    }

    private List<Metric> metricsOf(Aspect aspect) {
      return Objects.requireNonNull(metrics.get(aspect));
    }

    private String reasons(Candidate choice, List<Candidate> tied, long heapMib) {
      List<String> sentences = new ArrayList<>();
      List<Candidate> named = new ArrayList<>(tied);
      if (candidates.size() == 1) {
        sentences.add("The other engines have failed.");
      } else if (tied.size() == 1) {
        sentences.add("Overall it is clearly ahead.");
      } else {
        sentences.add(
            "Overall, %s are within a tenth, or their rounds disagree.%s"
                .formatted(
                    Headline.join(tied.stream().map(Candidate::name).toList(), "and"),
                    choice.isDefault ? " That is no reason to leave the default." : ""));
      }
      for (Aspect aspect : metrics.keySet()) {
        if (relative(aspect, choice) * CLEAR_LEAD <= 1) {
          sentences.add(weakness(aspect, choice));
          named.add(leader(aspect));
        }
      }
      if (named.stream().anyMatch(it -> it.engine.equals("memory"))) {
        sentences.add(
            "The engine memory needs -Xmx%sm for this data, with leases and two versions of a key."
                .formatted(heapMib));
      }
      return String.join(" ", sentences);
    }

    /** Names the leader in an aspect, with the figure in which the choice lags most. */
    private String weakness(Aspect aspect, Candidate choice) {
      Candidate leader = leader(aspect);
      Metric widest =
          metricsOf(aspect).stream()
              .min(
                  Comparator.comparing(it -> score(aspect, it, choice) - score(aspect, it, leader)))
              .orElseThrow();
      return "For %s, the engine %s is better (%s: %s against %s)."
          .formatted(
              aspect.word(),
              leader.name,
              widest.title().toLowerCase(Locale.ROOT),
              widest.text(leader.name),
              widest.text(choice.name));
    }

    private String method() {
      List<String> missing =
          Stream.of(Aspect.values())
              .filter(it -> !metrics.containsKey(it))
              .map(Aspect::word)
              .toList();
      String method =
          ("Medians, in percent of the best engine. Speed counts twice. Latencies below %s count"
                  + " as equal, and so do sizes below %s.")
              .formatted(
                  Unit.MICROSECONDS.format(Aspect.LATENCY.floor),
                  Unit.BYTES.format(Aspect.DISK.floor));
      return missing.isEmpty()
          ? method
          : method + " This run says nothing of " + Headline.join(missing, "or") + ".";
    }
  }
}
