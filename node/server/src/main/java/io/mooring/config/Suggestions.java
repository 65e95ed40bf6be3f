package io.mooring.config;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Suggests the closest known word for a mistyped one. */
public final class Suggestions {

  /**
   * Maps flags that users know from other tools to their equivalents here. The keys are {@linkplain
   * #normalize normalized}.
   */
  private static final Map<String, List<String>> EQUIVALENT_FLAGS =
      Map.ofEntries(
          Map.entry("engine", List.of("storage-engine", "engines")),
          Map.entry("port", List.of("listen-client-urls", "port-offset", "endpoints")),
          Map.entry("host", List.of("listen-client-urls", "endpoints")),
          Map.entry("config", List.of("config-file")),
          Map.entry("c", List.of("config-file")),
          Map.entry("f", List.of("config-file")),
          Map.entry("dir", List.of("data-dir")),
          Map.entry("datadirectory", List.of("data-dir")),
          Map.entry("datapath", List.of("data-dir")),
          Map.entry("cafile", List.of("trusted-ca-file", "cacert")),
          Map.entry("peercafile", List.of("peer-trusted-ca-file")),
          Map.entry("recursive", List.of("prefix")),
          Map.entry("r", List.of("prefix")),
          Map.entry("revision", List.of("rev")));

  private Suggestions() {}

  /**
   * Returns the known word with the smallest edit distance, or null if none is similar. Ignores
   * case and word separators.
   */
  static @Nullable String closest(String typed, Collection<String> candidates) {
    String word = normalize(typed);
    String best = null;
    // Two edits can turn a short word into an unrelated one, such as "port" into "cors".
    int bestDistance = (word.length() <= 4 ? 1 : Math.max(2, word.length() / 3)) + 1;
    for (String candidate : candidates) {
      String other = normalize(candidate);
      // Skip the computation if the lengths differ too much, so that long input stays cheap.
      boolean lengthsDifferTooMuch = Math.abs(word.length() - other.length()) >= bestDistance;
      int distance = lengthsDifferTooMuch ? bestDistance : distance(word, other);
      if (distance < bestDistance) {
        best = candidate;
        bestDistance = distance;
      }
    }
    return best;
  }

  /** Returns the equivalent of another tool's flag, or else a similarly spelled flag, or null. */
  static @Nullable String closestFlag(String name, Collection<String> candidates) {
    for (String suggestion : EQUIVALENT_FLAGS.getOrDefault(normalize(name), List.of())) {
      if (candidates.contains(suggestion)) {
        return suggestion;
      }
    }
    return closest(name, candidates);
  }

  /**
   * Returns a "did you mean" suffix for an error message, or an empty string if there is no
   * suggestion.
   */
  public static String hint(String word, Collection<String> candidates, String prefix) {
    String nearest = closest(word, candidates);
    return nearest == null ? "" : didYouMean(prefix + nearest);
  }

  /**
   * Like {@link #hint}, but finds the suggestion with {@link #closestFlag}. All names are without
   * leading dashes.
   */
  public static String flagHint(String name, Collection<String> candidates, String prefix) {
    String suggestion = closestFlag(name, candidates);
    return suggestion == null ? "" : didYouMean(prefix + suggestion);
  }

  /** Returns a "did you mean" suffix for an error message. */
  public static String didYouMean(String suggestion) {
    return "; did you mean " + suggestion + "?";
  }

  /** Returns the edit distance between two names, ignoring case and word separators. */
  static int nameDistance(String written, String name) {
    return distance(normalize(written), normalize(name));
  }

  /** Returns {@code datadir} for {@code data-dir}, {@code DATA_DIR} and {@code dataDir}. */
  static String normalize(String word) {
    StringBuilder letters = new StringBuilder(word.length());
    for (int i = 0; i < word.length(); i++) {
      if ("-_. ".indexOf(word.charAt(i)) < 0) {
        letters.append(Character.toLowerCase(word.charAt(i)));
      }
    }
    return letters.toString();
  }

  /**
   * Returns the edit distance, counting insertions, deletions, substitutions and adjacent
   * transpositions.
   */
  private static int distance(String a, String b) {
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
