package io.mooring.config;

import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** Suggests a known word for one with a typing error. */
public final class Nearest {

  private Nearest() {}

  /** Returns the known word with the fewest differences; null when none is similar. */
  static @Nullable String of(String word, Collection<String> known) {
    String best = null;
    int bestDistance = Math.max(2, word.length() / 3) + 1;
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
    return nearest == null ? "" : "; did you mean " + prefix + nearest + "?";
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
