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
 * Records which properties a bean asks for while it is created or bound.
 *
 * <p>An empty property source precedes all others, so every lookup passes it: those of
 * {@code @Value}, of Boot's binder and of the bean's own code, also for a placeholder inside a
 * value and for a property that is not set. The binder asks for the name of a list or map before it
 * enumerates the entries, so a name stands for all names below it, too.
 */
final class PropertyReads {

  static final String BEAN = "mooringPropertyReads";

  private static final String SOURCE = "mooring-property-reads";

  /** A bean that has asked for more names counts as reading all. */
  private static final int MAX_NAMES = 10_000;

  /** A bean that this thread is creating or binding, and the one for which it does so. */
  private record Reader(String bean, Set<String> names, @Nullable Reader outer) {}

  private final ConfigurableApplicationContext context;

  @SuppressWarnings("ThreadLocalUsage") // Each application of a JVM has its own.
  private final ThreadLocal<@Nullable Reader> current = new ThreadLocal<>();

  /** Only grows, so that it also holds for an older instance that a request is still using. */
  private final Map<String, Set<String>> namesByBean = new ConcurrentHashMap<>();

  private final Map<String, Class<?>> classByBean = new ConcurrentHashMap<>();

  private PropertyReads(ConfigurableApplicationContext context) {
    this.context = context;
  }

  /** Begins to record in a context that has no beans yet. */
  static void install(ConfigurableApplicationContext context) {
    PropertyReads reads = new PropertyReads(context);
    context.getEnvironment().getPropertySources().addFirst(reads.new Recorder());
    context.getBeanFactory().addBeanPostProcessor(reads.new Binding()); // before Boot's binder
    context.getBeanFactory().registerSingleton(BEAN, reads);
  }

  /** Moves the recording source before those that a change has added. */
  static void keepFirst(MutablePropertySources sources) {
    PropertySource<?> recorder = sources.get(SOURCE);
    if (recorder != null) {
      sources.addFirst(recorder);
    }
  }

  /** Runs a task, and attributes what it reads on this thread to a bean. */
  <T> T record(String bean, Supplier<T> task) {
    Reader outer = current.get();
    current.set(new Reader(bean, namesOf(bean), outer));
    try {
      return task.get();
    } finally {
      resume(outer);
    }
  }

  /** Records the creation of a bean, and the class of the result. */
  Object recordCreation(String name, Supplier<Object> factory) {
    Object bean = record(name, factory);
    classByBean.put(name, AopProxyUtils.ultimateTargetClass(bean));
    return bean;
  }

  /** Returns the class of a bean's last recorded creation, which its definition may not tell. */
  @Nullable Class<?> classOf(String bean) {
    return classByBean.get(bean);
  }

  /** Whether lookups reach the recording source. The application may have removed it. */
  boolean isRecording() {
    String probe = "mooring.config.probe";
    namesByBean.remove(SOURCE);
    var unused =
        record(SOURCE, () -> Binder.get(context.getEnvironment()).bind(probe, String.class));
    return namesOf(SOURCE).contains(probe);
  }

  /** Whether the reads of a bean are known. They are not for one of a parent context. */
  boolean knows(String bean) {
    return namesByBean.containsKey(bean);
  }

  /** Whether a bean has asked for one of these properties, in any spelling. */
  boolean hasReadAny(String bean, Collection<ConfigurationPropertyName> properties) {
    Set<String> names = namesByBean.getOrDefault(bean, Set.of());
    return names.size() >= MAX_NAMES
        || names.stream()
            .map(name -> ConfigurationPropertyName.adapt(name, '.'))
            .anyMatch(
                read ->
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

  private void resume(@Nullable Reader outer) {
    if (outer == null) {
      current.remove();
    } else {
      current.set(outer);
    }
  }

  /** Brackets the binding of a properties bean. Spring would reorder it if it were a bean. */
  private final class Binding implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
      ConfigurationPropertiesBean properties = ConfigurationPropertiesBean.get(context, bean, name);
      if (properties == null) {
        return bean;
      }
      Set<String> names = namesOf(name);
      if (bean instanceof Map || bean instanceof Collection) {
        names.add(properties.getAnnotation().prefix()); // The binder may not ask for this one.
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
        resume(reader.outer);
      }
      return bean;
    }
  }

  /** Enumerable, or the binder would have to assume that it has properties below every name. */
  private final class Recorder extends EnumerablePropertySource<Object> {
    Recorder() {
      super(SOURCE);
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
