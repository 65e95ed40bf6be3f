package io.mooring.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The name that was probably intended by an unknown key or environment variable.
 *
 * @param distance the edit distance from what was written
 */
record FlagGuess(String name, int distance) {

  /** A flag name is formed from at most this many path parts: the key and its innermost blocks. */
  private static final int MAX_PARTS = 4;

  /** Returns the flags worth suggesting, which excludes those that etcd itself ignores. */
  static List<String> suggestableFlags() {
    return FlagCatalogue.instance().all().stream()
        .filter(flag -> flag.kind() != Flag.Kind.OPTIONAL)
        .map(Flag::name)
        .toList();
  }

  /**
   * Returns the best guess for a key, or null if no name is similar.
   *
   * @param key may be a dotted path. Each enclosing block may be part of the flag name, as in
   *     {@code storage.engine}, or just a heading, as in {@code tls.cert-file}
   */
  static @Nullable FlagGuess of(String key, Collection<String> validNames) {
    FlagGuess best = null;
    for (String candidate : candidateNames(key)) {
      String name = Suggestions.closestFlag(candidate, validNames);
      if (name != null) {
        int distance = Suggestions.nameDistance(candidate, name);
        if (best == null || distance < best.distance) {
          best = new FlagGuess(name, distance);
        }
      }
    }
    return best;
  }

  /**
   * Returns the key prefixed with each subset of its enclosing blocks, starting with the full set.
   */
  private static List<String> candidateNames(String key) {
    String[] parts = key.toLowerCase(Locale.ROOT).split("\\.", -1);
    List<String> candidates = new ArrayList<>();
    candidates.add(parts[parts.length - 1].replaceFirst("^(mooring|etcd)[_-]", ""));
    for (int i = parts.length - 2; i >= Math.max(0, parts.length - MAX_PARTS); i--) {
      String block = parts[i];
      candidates.addAll(0, candidates.stream().map(rest -> block + "-" + rest).toList());
    }
    return candidates;
  }
}
