package io.mooring.config;

import io.mooring.config.YamlDocument.Entry;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;

/**
 * When a server log file is rotated, and which old files are kept.
 *
 * @param maxMegabytes the size at which a file is rotated
 * @param maxAgeDays the age at which old files are deleted; 0 for no limit
 * @param maxBackups the number of old files to keep; 0 keeps all
 * @param localTime whether old files are named by local time instead of UTC
 * @param compress whether old files are compressed with gzip
 */
public record LogRotation(
    int maxMegabytes, int maxAgeDays, int maxBackups, boolean localTime, boolean compress) {

  static final String DEFAULT =
      "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\":"
          + " false}";

  private static final int MAX_NUMBER = 1_000_000;

  private static final Set<String> KEYS =
      Set.of("maxsize", "maxage", "maxbackups", "localtime", "compress");

  /** Reads the rotation flags. Returns null if rotation is disabled. */
  static @Nullable LogRotation read(Settings settings, List<String> outputs) {
    Setting on = settings.get("enable-log-rotation");
    if (!on.isTrue()) {
      return null;
    }
    if (Set.of("stderr", "stdout").containsAll(outputs)) {
      on.warn("has no effect without a file in log-outputs");
      return null;
    }
    Setting setting = settings.get("log-rotation-config-json");
    Map<String, Entry> json = parse(setting);
    for (String key : json.keySet()) {
      if (key.equals("filename")) {
        setting.warn("filename is ignored, as in etcd; log-outputs names the file");
      } else if (!KEYS.contains(key)) {
        settings.rejectUnknown(setting.unknown("key", key, KEYS));
      }
    }
    int megabytes = number(setting, json, "maxsize");
    return new LogRotation(
        megabytes == 0 ? 100 : megabytes,
        number(setting, json, "maxage"),
        number(setting, json, "maxbackups"),
        isTrue(setting, json, "localtime"),
        isTrue(setting, json, "compress"));
  }

  /**
   * Parses the JSON as YAML, which is a superset. Vert.x's JSON parser would create loggers too
   * early.
   */
  private static Map<String, Entry> parse(Setting setting) {
    try {
      if (YamlDocument.parse(setting.text(), () -> {}) instanceof MappingNode mapping) {
        return YamlDocument.entries(
            mapping, key -> setting.warn("a key is repeated; using the last value"));
      }
    } catch (YAMLException e) {
      // Reported below.
    }
    throw setting.invalid("must be a JSON object such as " + DEFAULT);
  }

  /**
   * Clamps the value. A negative number is equivalent to 0, and a limit above {@link #MAX_NUMBER}
   * would never be reached.
   */
  private static int number(Setting setting, Map<String, Entry> json, String key) {
    Long number = ValueParser.wholeNumber(text(json, key));
    if (number == null) {
      throw setting.invalid(key + " must be a whole number");
    }
    return Math.clamp(number, 0, MAX_NUMBER);
  }

  private static boolean isTrue(Setting setting, Map<String, Entry> json, String key) {
    Boolean on = ValueParser.bool(text(json, key));
    if (on == null) {
      throw setting.invalid(key + " must be true or false");
    }
    return on;
  }

  /** Returns "0", which also parses as false, for a missing or null key. */
  private static String text(Map<String, Entry> json, String key) {
    Entry entry = json.get(key);
    return entry == null || YamlDocument.isNull(entry.value())
        ? "0"
        : Objects.requireNonNullElse(YamlDocument.scalar(entry.value()), "");
  }
}
