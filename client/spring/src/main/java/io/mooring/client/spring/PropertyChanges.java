package io.mooring.client.spring;

import io.mooring.client.spring.ConfigEnvironments.Processed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;

/**
 * The differences between two lists of property sources.
 *
 * @param names the properties that differ in any source
 * @param visible the subset of {@code names} that beans can observe, because no other source
 *     overrides them
 */
record PropertyChanges(Set<String> names, Set<String> visible) {

  private static final Pattern LIST_INDEX = Pattern.compile("[.\\[]\\d+([.\\[\\]]|$)");

  /**
   * A property in a particular source. Moving an unchanged value between sources counts as a
   * change, because Boot binds a list from a single source.
   */
  private record SourceProperty(String source, String property) {}

  /** Compares the sources added by two post-processor runs. */
  static PropertyChanges between(
      List<PropertySource<?>> before,
      Processed earlier,
      List<PropertySource<?>> after,
      Processed later) {
    Set<String> names = differences(valuesOf(before, earlier), valuesOf(after, later));
    EffectiveValues old = new EffectiveValues(before);
    EffectiveValues next = new EffectiveValues(after);
    return new PropertyChanges(
        names, names.stream().filter(name -> !isSame(name, old, next)).collect(Collectors.toSet()));
  }

  private static Map<SourceProperty, String> valuesOf(
      List<PropertySource<?>> sources, Processed run) {
    Map<SourceProperty, String> values = new HashMap<>();
    for (PropertySource<?> source : sources) {
      if (run.added().contains(source.getName())) {
        addValues(source, values);
      }
    }
    return values;
  }

  private static void addValues(PropertySource<?> source, Map<SourceProperty, String> values) {
    if (source instanceof CompositePropertySource composite) {
      composite.getPropertySources().forEach(part -> addValues(part, values));
    } else if (source instanceof EnumerablePropertySource<?> enumerable) {
      for (String name : enumerable.getPropertyNames()) {
        values.put(new SourceProperty(source.getName(), name), textOf(source, name));
      }
    }
  }

  /**
   * Returns a value as text, or the exception's class name if the source throws. Jasypt throws for
   * a value encrypted with a different password, which is not an error until the value is used.
   */
  private static String textOf(PropertySource<?> source, String name) {
    try {
      return String.valueOf(source.getProperty(name));
    } catch (RuntimeException e) {
      return e.getClass().getName();
    }
  }

  private static Set<String> differences(
      Map<SourceProperty, String> before, Map<SourceProperty, String> after) {
    Set<String> names = new TreeSet<>();
    before.forEach((sourceProperty, value) -> {
      if (!value.equals(after.get(sourceProperty))) {
        names.add(sourceProperty.property);
      }
    });
    after.keySet().stream()
        .filter(sourceProperty -> !before.containsKey(sourceProperty))
        .forEach(sourceProperty -> names.add(sourceProperty.property));
    return names;
  }

  /**
   * Returns whether the effective value is unchanged. Always false for any part of a list, because
   * a list's value depends on which source holds which elements.
   */
  private static boolean isSame(String name, EffectiveValues before, EffectiveValues after) {
    ConfigurationPropertyName relaxed = ConfigurationPropertyName.adapt(name, '.');
    try {
      return !LIST_INDEX.matcher(name).find()
          && !after.hasPropertiesBelow(relaxed)
          && Objects.equals(before.valueOf(name), after.valueOf(name))
          && Objects.equals(before.valueOf(relaxed), after.valueOf(relaxed));
    } catch (RuntimeException e) {
      return false; // Jasypt cannot decrypt the value.
    }
  }

  /** Looks up effective values in a list of sources, by exact or relaxed name. */
  private record EffectiveValues(
      List<PropertySource<?>> exact, List<ConfigurationPropertySource> relaxed) {

    EffectiveValues(List<PropertySource<?>> sources) {
      this(
          sources.stream()
              .filter(it -> !ConfigurationPropertySources.isAttachedConfigurationPropertySource(it))
              .toList(),
          sources.stream()
              .map(ConfigurationPropertySource::from)
              .filter(Objects::nonNull)
              .toList());
    }

    @Nullable Object valueOf(String name) {
      return exact.stream()
          .map(source -> source.getProperty(name))
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(null);
    }

    @Nullable Object valueOf(ConfigurationPropertyName name) {
      return relaxed.stream()
          .map(source -> source.getConfigurationProperty(name))
          .filter(Objects::nonNull)
          .findFirst()
          .map(ConfigurationProperty::getValue)
          .orElse(null);
    }

    boolean hasPropertiesBelow(ConfigurationPropertyName name) {
      return relaxed.stream()
          .anyMatch(it -> it.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT);
    }
  }
}
