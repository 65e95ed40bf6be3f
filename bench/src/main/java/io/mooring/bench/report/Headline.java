package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.List;

/**
 * Puts the first metric of a load into a sentence. Only the {@link Recommendation} gives advice.
 */
final class Headline {
  private Headline() {}

  static String of(Section section) {
    if (section.metrics().isEmpty() || section.metrics().get(0).targets().isEmpty()) {
      return "No target could be measured.";
    }
    Metric lead = section.metrics().get(0);
    List<String> ranking = lead.ranking();
    String best = ranking.get(0);
    String first = "%s: %s has %s".formatted(lead.title(), best, lead.text(best));
    List<String> others = ranking.stream().skip(1).map(it -> compared(lead, best, it)).toList();
    return others.isEmpty() ? first + "." : first + ", " + join(others, "and") + ".";
  }

  private static String compared(Metric lead, String best, String other) {
    String text =
        lead.moreIsBetter() && lead.median(other) > 0
            ? Text.format("%.1f × %s", lead.median(best) / lead.median(other), other)
            : other + " has " + lead.text(other);
    return lead.overlap(best, other) ? text + " (their rounds overlap)" : text;
  }

  static String join(List<String> words, String conjunction) {
    int last = words.size() - 1;
    return last <= 0
        ? String.join("", words)
        : String.join(", ", words.subList(0, last)) + " " + conjunction + " " + words.get(last);
  }
}
