package io.mooring.client.spring;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * The properties that determine what the import reads, and from which cluster.
 *
 * @param name the name of the application's own directory
 */
record ConfigSettings(boolean enabled, MooringProperties properties, String name) {

  static ConfigSettings of(Binder binder) {
    MooringProperties properties = binder.bindOrCreate("mooring", MooringProperties.class);
    String name = properties.config().name();
    if (name == null) {
      name = binder.bind("spring.application.name", String.class).orElse(ConfigLayout.SHARED);
    }
    boolean enabled = binder.bind("mooring.enabled", Boolean.class).orElse(true);
    return new ConfigSettings(enabled, properties, name);
  }

  /**
   * Throws {@link ConfigRejection} if the rest of the application would see different settings in
   * this environment than the import used.
   */
  void requireSameIn(Environment environment) {
    ConfigSettings effective = of(Binder.get(environment));
    if (!enabled && !effective.enabled) {
      return;
    }
    Map<String, @Nullable Object> effectiveValues = effective.byName();
    List<String> different = new ArrayList<>();
    byName()
        .forEach((property, value) -> {
          if (!Objects.equals(value, effectiveValues.get(property))) {
            different.add(property);
          }
        });
    if (!different.isEmpty()) {
      throw new ConfigRejection(
          "the config import used a different value for "
              + String.join(" and ", different)
              + " than the application does. Set it in the application's configuration files, on"
              + " the command line, in an environment variable or as a system property. Keys in"
              + " Mooring, post-processors and @DynamicPropertySource are applied too late for the"
              + " import; in tests, use MooringExtension.shared()");
    }
  }

  private Map<String, @Nullable Object> byName() {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    values.put("mooring.enabled", enabled);
    values.put("mooring.endpoints", properties.endpoints());
    values.put("mooring.namespace", properties.namespace());
    values.put("mooring.username", properties.username());
    values.put("mooring.password", properties.password());
    values.put("mooring.tls.*", properties.tls());
    values.put("mooring.config.name (by default spring.application.name)", name);
    return values;
  }
}
