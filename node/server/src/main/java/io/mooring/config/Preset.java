package io.mooring.config;

import io.mooring.outage.GuardedPrefix;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A named set of defaults for one use case. Each value applies only if the user does not set that
 * flag.
 */
final class Preset {

  private static final String REGISTRY = "registry";

  private Preset() {}

  /**
   * Returns the values that the {@code preset} setting implies, by flag name.
   *
   * @throws ConfigException if there is no such preset
   */
  static Map<String, String> impliedBy(Settings settings) {
    Setting preset = settings.get("preset");
    if (preset.text().isEmpty()) {
      return Map.of();
    }
    var _ = preset.oneOf(List.of(REGISTRY));
    return registryDefaults(settings);
  }

  private static Map<String, String> registryDefaults(Settings settings) {
    Map<String, String> values = new LinkedHashMap<>();
    // A duration is not a valid retention in revision mode.
    if (settings.get("auto-compaction-mode").text().equalsIgnoreCase("periodic")) {
      values.put("auto-compaction-retention", "72h");
    }
    // As configured prefixes, the default rules also guard the instances of other frameworks.
    values.put(
        "lease-expiry-guard-prefixes",
        GuardedPrefix.INSTANCES.stream().map(GuardedPrefix::text).collect(Collectors.joining(",")));
    values.put("orphaned-control-retention", "7d");
    return values;
  }
}
