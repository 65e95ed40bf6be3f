package io.mooring.config;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Suggests a known word for one that is mistyped. */
public final class Nearest {

  /** Flags that users know from other programs, each with those that do the job here. */
  private static final Map<String, List<String>> OTHER_FLAGS =
      Map.of(
          "engine", List.of("storage-engine", "engines"),
          "port", List.of("listen-client-urls", "port-offset", "endpoints"),
          "host", List.of("listen-client-urls", "endpoints"),
          "config", List.of("config-file"),
          "f", List.of("config-file"),
          "dir", List.of("data-dir"),
          "recursive", List.of("prefix"),
          "r", List.of("prefix"),
          "revision", List.of("rev"));

  private Nearest() {}

  /** Returns the known word with the fewest differences; null when none is similar. */
  static @Nullable String of(String word, Collection<String> known) {
    String best = null;
    // Two differences would make a short word into any other, such as port into cors.
    int bestDistance = (word.length() <= 4 ? 1 : Math.max(2, word.length() / 3)) + 1;
    for (String candidate : known) {
      // Cheap where the lengths differ too much, so that a word may have any length.
      boolean hopeless = Math.abs(word.length() - candidate.length()) >= bestDistance;
      int distance = hopeless ? bestDistance : distance(word, candidate);
      if (distance < bestDistance) {
        best = candidate;
        bestDistance = distance;
      }
    }
    return best;
  }

  /** Returns the end of an error message with the suggestion; empty when there is none. */
  public static String hint(String word, Collection<String> known, String prefix) {
    String nearest = of(word, known);
    return nearest == null ? "" : suggest(prefix + nearest);
  }

  /**
   * Returns the {@link #hint} for an unknown flag, which may also be another program's name for a
   * known one. All names are without dashes.
   */
  public static String flagHint(String name, Collection<String> known, String prefix) {
    return OTHER_FLAGS.getOrDefault(name, List.of()).stream()
        .filter(known::contains)
        .findFirst()
        .map(meant -> suggest(prefix + meant))
        .orElseGet(() -> hint(name, known, prefix));
  }

  /** Returns the end of an error message that suggests a text. */
  public static String suggest(String meant) {
    return "; did you mean " + meant + "?";
  }

  /** Returns how many letters must be inserted, removed, replaced or swapped with the next one. */
  static int distance(String a, String b) {
    int[] beforeLast = new int[b.length() + 1];
    int[] last = new int[b.length() + 1];
    int[] row = new int[b.length() + 1];
    for (int j = 0; j <= b.length(); j++) {
      last[j] = j;
    }
    for (int i = 1; i <= a.length(); i++) {
      row[0] = i;
      for (int j = 1; j <= b.length(); j++) {
        int replace = last[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
        row[j] = Math.min(replace, Math.min(last[j], row[j - 1]) + 1);
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          row[j] = Math.min(row[j], beforeLast[j - 2] + 1);
        }
      }
      int[] free = beforeLast;
      beforeLast = last;
      last = row;
      row = free;
    }
    return last[b.length()];
  }
}
