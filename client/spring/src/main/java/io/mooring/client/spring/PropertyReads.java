package io.mooring.client.spring;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.ConfigurationPropertiesBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/**
 * Records which properties each bean looks up while it is being created or bound.
 *
 * <p>An empty property source is placed first, so it sees every lookup by {@code @Value}, Boot's
 * binder and the bean's own code, including lookups for nested placeholders and unset properties.
 * The binder looks up the name of a list or map before enumerating its entries, so a recorded name
 * also covers all the names under it.
 */
final class PropertyReads {

  static final String BEAN_NAME = "mooringPropertyReads";

  private static final String SOURCE_NAME = "mooring-property-reads";

  /** A bean that looks up this many names is assumed to read every property. */
  private static final int MAX_NAMES = 10_000;

  /**
   * A bean that the current thread is creating or binding. {@code outer} is the bean whose creation
   * or binding triggered it, if any.
   */
  private record Reader(String bean, Set<String> names, @Nullable Reader outer) {}

  private final ConfigurableApplicationContext context;

  @SuppressWarnings("ThreadLocalUsage") // Each application in the JVM needs its own.
  private final ThreadLocal<@Nullable Reader> current = new ThreadLocal<>();

  /**
   * The recorded names only accumulate, so they also cover an older bean instance that a request is
   * still using.
   */
  private final Map<String, Set<String>> namesByBean = new ConcurrentHashMap<>();

  private final Map<String, Class<?>> classByBean = new ConcurrentHashMap<>();

  private PropertyReads(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /** Starts recording. The context must not have created any beans yet. */
  static void install(ConfigurableApplicationContext context) {
    PropertyReads reads = new PropertyReads(context);
    context.getEnvironment().getPropertySources().addFirst(reads.new Recorder());
    context.getBeanFactory().addBeanPostProcessor(reads.new Binding()); // runs before Boot's binder
    context.getBeanFactory().registerSingleton(BEAN_NAME, reads);
  }

  /** Moves the recording source back to the front, ahead of any sources that a change added. */
  static void moveRecorderToFront(MutablePropertySources sources) {
    PropertySource<?> recorder = sources.get(SOURCE_NAME);
    if (recorder != null) {
      sources.addFirst(recorder);
    }
  }

  /** Runs a task and attributes its property lookups on this thread to {@code bean}. */
  <T> T record(String bean, Supplier<T> task) {
    Reader outer = current.get();
    current.set(new Reader(bean, namesOf(bean), outer));
    try {
      return task.get();
    } finally {
      restoreReader(outer);
    }
  }

  /** Creates a bean, recording its property lookups and its class. */
  Object recordCreation(String name, Supplier<Object> factory) {
    Object bean = record(name, factory);
    classByBean.put(name, AopProxyUtils.ultimateTargetClass(bean));
    return bean;
  }

  /**
   * Returns the class of the bean's most recently recorded instance, which the bean definition may
   * not reveal, or null if none was recorded.
   */
  @Nullable Class<?> classOf(String bean) {
    return classByBean.get(bean);
  }

  /** Returns whether lookups reach the recording source, which the application may have removed. */
  boolean isRecording() {
    String probe = "mooring.config.probe";
    namesByBean.remove(SOURCE_NAME);
    var _ =
        record(SOURCE_NAME, () -> Binder.get(context.getEnvironment()).bind(probe, String.class));
    return namesOf(SOURCE_NAME).contains(probe);
  }

  /**
   * Returns whether the bean's lookups were recorded. Lookups by beans in a parent context are
   * never recorded.
   */
  boolean hasRecorded(String bean) {
    return namesByBean.containsKey(bean);
  }

  /** Returns whether a bean has looked up any of these properties, under any relaxed name. */
  boolean hasReadAny(String bean, Collection<ConfigurationPropertyName> properties) {
    Set<String> names = namesByBean.getOrDefault(bean, Set.of());
    return names.size() >= MAX_NAMES
        || names.stream()
            .map(name -> ConfigurationPropertyName.adapt(name, '.'))
            .anyMatch(read ->
                properties.stream().anyMatch(it -> read.equals(it) || read.isAncestorOf(it)));
  }

  private Set<String> namesOf(String bean) {
    return namesByBean.computeIfAbsent(bean, any -> ConcurrentHashMap.newKeySet());
  }

  private @Nullable Reader find(String bean) {
    Reader reader = current.get();
    while (reader != null && !reader.bean.equals(bean)) {
      reader = reader.outer;
    }
    return reader;
  }

  private void restoreReader(@Nullable Reader outer) {
    if (outer == null) {
      current.remove();
    } else {
      current.set(outer);
    }
  }

  /**
   * Records lookups while a {@code @ConfigurationProperties} bean is bound. This post-processor is
   * not a bean, because Spring would reorder it.
   */
  private final class Binding implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
      ConfigurationPropertiesBean properties = ConfigurationPropertiesBean.get(context, bean, name);
      if (properties == null) {
        return bean;
      }
      Set<String> names = namesOf(name);
      if (bean instanceof Map || bean instanceof Collection) {
        names.add(properties.getAnnotation().prefix()); // The binder might not look this up.
      }
      if (find(name) == null) {
        current.set(new Reader(name, names, current.get()));
      }
      return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      Reader reader = find(name);
      if (reader != null && ConfigurationPropertiesBean.get(context, bean, name) != null) {
        restoreReader(reader.outer);
      }
      return bean;
    }
  }

  /**
   * The recording source. It is enumerable because the binder would otherwise have to assume that
   * it contains properties under every name.
   */
  private final class Recorder extends EnumerablePropertySource<Object> {
    Recorder() {
      super(SOURCE_NAME);
    }

    @Override
    public String[] getPropertyNames() {
      return new String[0];
    }

    @Override
    public boolean containsProperty(String name) {
      return getProperty(name) != null;
    }

    @Override
    public @Nullable Object getProperty(String name) {
      for (Reader reader = current.get(); reader != null; reader = reader.outer) {
        if (reader.names.size() < MAX_NAMES) {
          reader.names.add(name);
        }
      }
      return null;
    }
  }
}
