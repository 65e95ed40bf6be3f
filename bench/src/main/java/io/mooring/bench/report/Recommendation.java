package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The verdict of a whole run: which engine to take, why, and how.
 *
 * <p>In each metric that counts for an {@link Aspect}, an engine gets its ratio to the best of
 * those that are ahead of it in all rounds, or 1 if there is none. Geometric means join the metrics
 * of an aspect, and the aspects by their weights, so that no unit and no single large figure
 * decides.
 *
 * @param choice the engine to take
 * @param reasons where it is best, and what speaks for others
 * @param scores for each aspect and for all together, in percent of the best engine
 * @param method how the scores were made
 */
public record Recommendation(Candidate choice, String reasons, List<Metric> scores, String method) {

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

  /** Weighs the candidates. Returns null if no metric that counts has values for all of them. */
  public static @Nullable Recommendation of(List<Section> sections, List<Candidate> candidates) {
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
        : new Comparison(candidates, metrics).recommend();
  }

  String headline() {
    return "Take the engine " + choice.name + ".";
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

  /** At least one candidate, with the metrics that all of them have. */
  private record Comparison(List<Candidate> candidates, Map<Aspect, List<Metric>> metrics) {

    Recommendation recommend() {
      Candidate best = candidates.stream().max(Comparator.comparing(this::overall)).orElseThrow();
      Candidate choice =
          candidates.stream()
              .filter(it -> it.isDefault && overall(it) * CLEAR_LEAD > overall(best))
              .findFirst()
              .orElse(best);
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
      return new Recommendation(choice, reasons(choice), scores, method());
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
      List<String> names = candidates.stream().map(Candidate::name).toList();
      // One noisy round of the best engine must not hide the clear lead of another.
      String best =
          metric.ranking().stream()
              .filter(names::contains)
              .filter(name -> name.equals(candidate.name) || !metric.overlap(name, candidate.name))
              .findFirst()
              .orElseThrow();
      double own = Math.max(aspect.floor, metric.median(candidate.name));
      double ofBest = Math.max(aspect.floor, metric.median(best));
      return metric.moreIsBetter() ? ratio(own, ofBest) : ratio(ofBest, own);
    }

    private static double ratio(double smaller, double larger) {
      return larger == 0 ? 1 : smaller / larger;
    }

    private List<Metric> metricsOf(Aspect aspect) {
      return Objects.requireNonNull(metrics.get(aspect));
    }

    private String reasons(Candidate choice) {
      if (candidates.size() == 1) {
        return "The other engines have failed.";
      }
      List<String> strengths = new ArrayList<>();
      List<String> sentences = new ArrayList<>();
      for (Aspect aspect : metrics.keySet()) {
        if (relative(aspect, choice) * CLEAR_LEAD > 1) {
          strengths.add(aspect.word());
        } else {
          sentences.add(weakness(aspect, choice));
        }
      }
      if (!strengths.isEmpty()) {
        sentences.add(0, "No engine is clearly better in " + Verdict.join(strengths, "or") + ".");
      }
      if (choice.isDefault && candidates.stream().anyMatch(it -> overall(it) > overall(choice))) {
        sentences.add("It is the default, and no other is a tenth ahead in all together.");
      }
      if (choice.engine.equals("memory")) {
        sentences.add("Its store must fit the heap, also when it has grown.");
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
      return "If %s matters most, take %s (%s: %s against %s)."
          .formatted(
              aspect.word(),
              leader.name,
              widest.title().toLowerCase(Locale.ROOT),
              widest.text(leader.name),
              widest.text(choice.name));
    }

    private String method() {
      List<String> missing = new ArrayList<>();
      for (Aspect aspect : Aspect.values()) {
        if (!metrics.containsKey(aspect)) {
          missing.add(aspect.word());
        }
      }
      String method =
          ("In percent of the best engine. Speed counts twice. Rounds that overlap count as equal,"
                  + " and so do latencies below %s and sizes below %s.")
              .formatted(
                  Unit.MICROSECONDS.format(Aspect.LATENCY.floor),
                  Unit.BYTES.format(Aspect.DISK.floor));
      return missing.isEmpty()
          ? method
          : method + " This run says nothing of " + Verdict.join(missing, "or") + ".";
    }
  }
}
