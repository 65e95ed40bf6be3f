package io.mooring.bench.report;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The answer to the question for which people run benchmarks: what suits this load?
 *
 * @param headline one sentence
 * @param support a second one with what speaks for others; empty if nothing does
 */
public record Verdict(String headline, String support) {

  private static final double CLEARLY = 1.15;

  /** Judges by the first metric, and names the targets that lead clearly in another. */
  public static Verdict of(Section section) {
    if (section.metrics().isEmpty() || section.metrics().get(0).targets().isEmpty()) {
      return new Verdict("No target could be measured.", "");
    }
    Metric lead = section.metrics().get(0);
    List<String> ranking = lead.ranking();
    String best = ranking.get(0);
    // A rate speaks for itself; other quantities need their name.
    String subject = lead.unit() == Unit.PER_SECOND ? "" : lead.title() + ": ";
    if (ranking.size() == 1) {
      return new Verdict(subject + best + " reaches " + lead.text(best) + ".", "");
    }
    List<String> equals = new ArrayList<>(List.of(best));
    List<String> others = new ArrayList<>();
    for (String target : ranking.subList(1, ranking.size())) {
      (others.isEmpty() && lead.overlap(best, target) ? equals : others).add(target);
    }
    String last = equals.get(equals.size() - 1);
    String headline;
    if (equals.size() == 1) {
      headline =
          subject.isEmpty()
              ? best + " suits this load best: " + lead.text(best)
              : subject + best + " is best with " + lead.text(best);
    } else if (factor(lead, best, last) < CLEARLY) {
      headline =
          subject + join(equals) + " are equally good for this load: about " + lead.text(best);
    } else {
      headline =
          subject
              + "No clear winner: the rounds of %s overlap, with medians from %s to %s"
                  .formatted(join(equals), lead.text(last), lead.text(best));
    }
    if (!others.isEmpty()) {
      headline += ", " + compared(lead, best, others);
    }
    return new Verdict(headline + ".", support(section, best));
  }

  private static String compared(Metric lead, String best, List<String> others) {
    boolean asRatios =
        lead.moreIsBetter() && others.stream().allMatch(other -> lead.median(other) > 0);
    List<String> parts = new ArrayList<>();
    for (String other : others) {
      double factor = factor(lead, best, other);
      parts.add(asRatios ? times(factor) + " " + other : lead.text(other) + " of " + other);
    }
    return (asRatios ? "" : "against ") + join(parts);
  }

  /** Returns how many times better the first target is than the second; may be infinite. */
  private static double factor(Metric metric, String one, String other) {
    double better = metric.median(one);
    double worse = metric.median(other);
    double factor = metric.moreIsBetter() ? better / worse : worse / better;
    return Double.isNaN(factor) ? 1 : factor;
  }

  private static String support(Section section, String winner) {
    Map<String, List<String>> ahead = new LinkedHashMap<>();
    for (Metric metric : section.metrics().subList(1, section.metrics().size())) {
      List<String> ranking = metric.ranking();
      if (metric.isRanked()
          && ranking.size() > 1
          && !ranking.get(0).equals(winner)
          && !metric.values(winner).isEmpty()
          && factor(metric, ranking.get(0), winner) >= CLEARLY
          && !metric.overlap(ranking.get(0), winner)) {
        String first = ranking.get(0);
        ahead
            .computeIfAbsent(first, name -> new ArrayList<>())
            .add(
                "%s (%s against %s)"
                    .formatted(
                        metric.title().toLowerCase(Locale.ROOT),
                        metric.text(first),
                        metric.text(winner)));
      }
    }
    List<String> sentences = new ArrayList<>();
    ahead.forEach(
        (target, metrics) ->
            sentences.add("%s is ahead of %s in %s.".formatted(target, winner, join(metrics))));
    return String.join(" ", sentences);
  }

  static String times(double factor) {
    return String.format(Locale.ROOT, factor < 10 ? "%.1f ×" : "%.0f ×", factor);
  }

  private static String join(List<String> words) {
    return join(words, "and");
  }

  static String join(List<String> words, String conjunction) {
    int last = words.size() - 1;
    return last <= 0
        ? String.join("", words)
        : String.join(", ", words.subList(0, last)) + " " + conjunction + " " + words.get(last);
  }
}
