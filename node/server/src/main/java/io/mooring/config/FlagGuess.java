package io.mooring.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The name that an unknown key or variable was probably meant to have.
 *
 * @param distance the number of typing errors that this assumes
 */
record FlagGuess(String name, int distance) {

  /** A key's own name and those of its nearest blocks are all that can spell a flag. */
  private static final int MAX_PARTS = 4;

  /** Returns the flags that are worth suggesting: not those that etcd itself ignores. */
  static List<String> flags() {
    return FlagCatalogue.instance().all().stream()
        .filter(flag -> flag.kind() != Flag.Kind.OPTIONAL)
        .map(Flag::name)
        .toList();
  }

  /**
   * Returns the best guess for a key; null if no name is similar.
   *
   * @param key may be nested, with dots. Each of its blocks may be a part of the flag, as in {@code
   *     storage.engine}, or only a heading, as in {@code tls.cert-file}
   */
  static @Nullable FlagGuess of(String key, Collection<String> known) {
    FlagGuess best = null;
    for (String reading : readings(key)) {
      String name = Nearest.flag(reading, known);
      if (name != null) {
        int distance = Nearest.distance(Nearest.normalize(reading), Nearest.normalize(name));
        if (best == null || distance < best.distance) {
          best = new FlagGuess(name, distance);
        }
      }
    }
    return best;
  }

  /** Returns the key with each selection of its blocks, beginning with all of them. */
  private static List<String> readings(String key) {
    String[] parts = key.toLowerCase(Locale.ROOT).split("\\.", -1);
    List<String> readings = new ArrayList<>();
    readings.add(parts[parts.length - 1].replaceFirst("^(mooring|etcd)[_-]", ""));
    for (int i = parts.length - 2; i >= Math.max(0, parts.length - MAX_PARTS); i--) {
      String block = parts[i];
      readings.addAll(0, readings.stream().map(rest -> block + "-" + rest).toList());
    }
    return readings;
  }
}
