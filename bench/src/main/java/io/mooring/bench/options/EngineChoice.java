package io.mooring.bench.options;

import io.mooring.api.error.Secrets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * An entry of {@code --engines}, such as {@code rocksdb:compression=zstd:background-jobs=4}.
 *
 * @param settings engine options for this target only, each as {@code NAME=VALUE}
 */
public record EngineChoice(String engine, List<String> settings) {

  /** A member's default storage engine. */
  public static final String DEFAULT_ENGINE = "lmdb";

  /** Parses an entry, without checking that the engine and its options exist. */
  public static EngineChoice parse(String text) {
    String[] parts = text.split(":", 2);
    // Split only before NAME=, because a value may also contain colons.
    List<String> settings =
        parts.length == 1 ? List.of() : List.of(parts[1].split(":(?=[\\w-]+=)", -1));
    if (!settings.stream().allMatch(setting -> setting.matches("[\\w-]+=.+"))) {
      throw new IllegalArgumentException(
          "settings must have the form NAME=VALUE, as in"
              + " rocksdb:compression=zstd:background-jobs=4");
    }
    return new EngineChoice(parts[0].toLowerCase(Locale.ROOT), settings);
  }

  /** Returns the name of the target in the report. */
  public String name() {
    return settings.isEmpty()
        ? engine
        : engine + ":" + String.join(":", settings.stream().map(Secrets::hide).toList());
  }

  /**
   * Returns the {@code --engine-option} values for this target's members. Its own settings come
   * last, so they override the shared ones.
   */
  public List<String> options(List<String> sharedOptions) {
    List<String> options = new ArrayList<>(sharedOptions);
    settings.forEach(setting -> options.add(engine + "." + setting));
    return options;
  }
}
