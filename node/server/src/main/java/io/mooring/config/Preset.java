package io.mooring.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A named set of defaults for one use case. Each value applies only if the user does not set that
 * flag.
 */
final class Preset {

  private static final String REGISTRY = "registry";

  /** Guards the instances and the TTL checks of each service, in every namespace. */
  private static final List<String> GUARDED_PREFIXES =
      List.of(
          "/services/*=50",
          "/mooring/registry/alive/*=50",
          "/namespaces/*/services/*=50",
          "/namespaces/*/mooring/registry/alive/*=50");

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
    values.put("lease-expiry-guard-prefixes", String.join(",", GUARDED_PREFIXES));
    values.put("orphaned-control-retention", "7d");
    return values;
  }
}
