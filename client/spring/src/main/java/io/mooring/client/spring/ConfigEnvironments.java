package io.mooring.client.spring;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration.RefreshProperties;
import org.springframework.cloud.context.config.ContextRefreshedWithApplicationEvent;
import org.springframework.cloud.context.refresh.ConfigDataContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Builds the property sources that the application would have after a restart, without modifying
 * the live ones. It uses Spring Cloud's refresher to run Boot's config data processing and all
 * other post-processors on the application's initial sources.
 */
final class ConfigEnvironments {

  private static final String JASYPT_CONVERTER =
      "com.ulisesbocchio.jasyptspringboot.EncryptablePropertySourceConverter";

  /** Boot moves these sources to the end, in this order, after the post-processors have run. */
  private static final List<String> TRAILING_SOURCES =
      List.of("applicationInfo", "defaultProperties");

  /**
   * The result of running the post-processors.
   *
   * @param added the names of the sources that the post-processors added
   */
  record Processed(List<PropertySource<?>> sources, Set<String> added) {}

  private final SpringApplication application;
  private final List<PropertySource<?>> initial;

  /** Captures the initial sources. Must be called before any post-processor has run. */
  ConfigEnvironments(SpringApplication application, ConfigurableEnvironment environment) {
    this.application = application;
    this.initial = environment.getPropertySources().stream().toList();
  }

  /** Returns a new environment that contains these sources and supports Boot's relaxed names. */
  static StandardEnvironment of(Iterable<PropertySource<?>> sources) {
    StandardEnvironment environment =
        new StandardEnvironment() {
          @Override
          protected void customizePropertySources(MutablePropertySources standard) {}
        };
    for (PropertySource<?> source : sources) {
      if (!ConfigurationPropertySources.isAttachedConfigurationPropertySource(source)) {
        environment.getPropertySources().addLast(source);
      }
    }
    ConfigurationPropertySources.attach(environment);
    return environment;
  }

  /**
   * Returns an unrefreshed scratch context that shares the application's beans but not its events.
   */
  static GenericApplicationContext newScratchContext(ConfigurableApplicationContext context) {
    GenericApplicationContext scratch = new GenericApplicationContext();
    scratch.setClassLoader(context.getClassLoader());
    scratch.getDefaultListableBeanFactory().setParentBeanFactory(context.getBeanFactory());
    return scratch;
  }

  /**
   * Runs the post-processors as Boot does at startup, with {@code reader} supplying the imported
   * keys.
   */
  Processed process(ConfigurableApplicationContext context, ConfigImport.Reader reader) {
    StandardEnvironment environment = of(initial);
    environment.setActiveProfiles(context.getEnvironment().getActiveProfiles());
    environment.setDefaultProfiles(context.getEnvironment().getDefaultProfiles());
    MutablePropertySources sources = environment.getPropertySources();
    Set<String> initialNames = namesOf(sources);

    sources.addLast(ConfigImport.using(reader));
    try (GenericApplicationContext scratch = newScratchContext(context)) {
      scratch.refresh();
      new PostProcessors(scratch, environment).run(application);
    }
    sources.remove(ConfigImport.READER);
    for (String name : TRAILING_SOURCES) {
      PropertySource<?> source = sources.get(name);
      if (source != null) {
        sources.addLast(source);
      }
    }

    Set<String> added = namesOf(sources);
    added.removeAll(initialNames);
    return new Processed(sources.stream().toList(), added);
  }

  /**
   * Returns the application's sources, after replacing the ones that the {@code earlier}
   * post-processor run added with the ones that the {@code later} run added. Unlike Spring Cloud,
   * this drops a source that no longer exists, such as the source for a deleted document or for the
   * last {@code {cipher}} value.
   */
  static List<PropertySource<?>> updatedSources(
      ConfigurableApplicationContext context, Processed earlier, Processed later) {
    MutablePropertySources sources =
        new MutablePropertySources(context.getEnvironment().getPropertySources());
    earlier.added.stream().filter(name -> !later.added.contains(name)).forEach(sources::remove);
    String previous = null;
    for (PropertySource<?> source : later.sources) {
      if (later.added.contains(source.getName())) {
        put(sources, previous, source);
      }
      if (sources.contains(source.getName())) {
        previous = source.getName();
      }
    }
    PropertyReads.moveRecorderToFront(sources);
    wrapForJasypt(context, sources);
    return sources.stream().toList();
  }

  /**
   * Wraps new sources for Jasypt up front. Jasypt itself does so only after the change event, and
   * until then readers would see {@code ENC(...)}.
   */
  private static void wrapForJasypt(
      ConfigurableApplicationContext context, MutablePropertySources sources) {
    Object converter = OptionalBeans.find(context, JASYPT_CONVERTER);
    if (converter != null) {
      ReflectionUtils.invokeMethod(
          ClassUtils.getMethod(
              converter.getClass(), "convertPropertySources", MutablePropertySources.class),
          converter,
          sources);
    }
  }

  /** Replaces the sources {@code from} with the sources {@code to} in a running application. */
  static void switchOver(
      MutablePropertySources sources, List<PropertySource<?>> from, List<PropertySource<?>> to) {
    // Without this overlay, a concurrent reader could miss a property that moves between sources.
    PropertySource<?> overlay = new OverlaySource(to);
    sources.addFirst(overlay);
    String previous = overlay.getName();
    for (PropertySource<?> source : to) {
      put(sources, previous, source);
      previous = source.getName();
    }
    Set<String> removedNames = namesOf(from);
    removedNames.removeAll(namesOf(to));
    removedNames.forEach(sources::remove);
    PropertyReads.moveRecorderToFront(sources);
    sources.remove(overlay.getName());
  }

  private static void put(
      MutablePropertySources sources, @Nullable String previous, PropertySource<?> source) {
    if (sources.contains(source.getName())) {
      sources.replace(source.getName(), source);
    } else if (previous != null && sources.contains(previous)) {
      sources.addAfter(previous, source);
    } else {
      sources.addFirst(source);
    }
  }

  private static Set<String> namesOf(Iterable<PropertySource<?>> sources) {
    Set<String> names = new HashSet<>();
    sources.forEach(source -> names.add(source.getName()));
    return names;
  }

  /**
   * An overlay that serves the properties of all the new sources while they are installed one by
   * one.
   */
  private static final class OverlaySource extends PropertySource<List<PropertySource<?>>> {
    OverlaySource(List<PropertySource<?>> sources) {
      super("mooring-switch-over", new ArrayList<>(sources));
      source.removeIf(ConfigurationPropertySources::isAttachedConfigurationPropertySource);
    }

    @Override
    public @Nullable Object getProperty(String name) {
      for (PropertySource<?> each : source) {
        Object value = each.getProperty(name);
        if (value != null) {
          return value;
        }
      }
      return null;
    }
  }

  /**
   * Extends Spring Cloud's refresher, which can find and create the post-processors for every Boot
   * version.
   */
  private static final class PostProcessors extends ConfigDataContextRefresher {
    private final StandardEnvironment environment;

    PostProcessors(ConfigurableApplicationContext scratch, StandardEnvironment environment) {
      super(scratch, new RefreshScope(), new RefreshProperties());
      this.environment = environment;
    }

    void run(SpringApplication application) {
      onApplicationEvent(
          new ContextRefreshedWithApplicationEvent(application, new String[0], getContext()));
      updateEnvironment();
    }

    @Override
    protected StandardEnvironment copyEnvironment(ConfigurableEnvironment ignored) {
      return environment;
    }
  }
}
