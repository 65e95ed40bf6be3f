package io.mooring.client.spring;

import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Watch;
import io.mooring.client.WatchListener;
import io.mooring.client.WatchUpdate;
import io.mooring.client.Watcher;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Brings changes of the imported configuration to the running application. An event only says that
 * something has changed. All directories are then read in one transaction, so that keys which were
 * written together take effect together.
 */
final class ConfigWatch implements SmartLifecycle, ApplicationListener<EnvironmentChangeEvent> {

  private static final System.Logger LOG = System.getLogger(ConfigWatch.class.getName());
  private static final int RETRY_S = 2;

  private final MooringClient client;
  private final ConfigurableApplicationContext context;
  private volatile @Nullable Following following;
  private volatile @Nullable EnvironmentChangeEvent published;

  ConfigWatch(MooringClient client, ConfigurableApplicationContext context) {
    this.client = client;
    this.context = context;
  }

  @Override
  public void start() {
    Following started = new Following();
    following = started;
    directories(sources()).forEach(started::watch);
  }

  @Override
  public void stop() {
    Following stopped = following;
    following = null;
    if (stopped != null) {
      stopped.close();
    }
  }

  @Override
  public boolean isRunning() {
    return following != null;
  }

  /** A refresh by the actuator may bring sources that were read before the last change. */
  @Override
  public void onApplicationEvent(EnvironmentChangeEvent event) {
    Following running = following;
    if (running != null && !event.equals(published)) {
      running.updateSoon();
    }
  }

  /** Looked up each time, since a refresh by the actuator replaces them. */
  private List<ConfigSource> sources() {
    return context.getEnvironment().getPropertySources().stream()
        .filter(ConfigSource.class::isInstance)
        .map(ConfigSource.class::cast)
        .toList();
  }

  private static List<String> directories(List<ConfigSource> sources) {
    return sources.stream().flatMap(source -> source.directories().stream()).distinct().toList();
  }

  private void update() {
    List<ConfigSource> sources = sources();
    Map<String, List<KeyValue>> keys = ConfigSource.read(client.blocking(), directories(sources));
    List<Map<String, Object>> before = sources.stream().map(ConfigSource::values).toList();
    List<Map<String, Object>> after =
        sources.stream()
            .map(source -> source.valuesOf(keys, text -> LOG.log(Level.WARNING, text)))
            .toList();
    Set<String> changed = new TreeSet<>();
    for (int i = 0; i < sources.size(); i++) {
      addDifferent(before.get(i), after.get(i), changed);
      addDifferent(after.get(i), before.get(i), changed);
    }
    if (changed.isEmpty()) {
      return;
    }
    try {
      publish(sources, after, changed);
      LOG.log(Level.INFO, "The configuration has changed: " + printable(changed));
    } catch (RuntimeException e) {
      LOG.log(
          Level.WARNING,
          "Keeping the last good configuration, since a change of "
              + printable(changed)
              + " fails: "
              + e.getMessage());
      publish(sources, before, changed);
    }
  }

  private static void addDifferent(
      Map<String, Object> one, Map<String, Object> other, Set<String> names) {
    one.forEach(
        (name, value) -> {
          if (!value.equals(other.get(name))) {
            names.add(name);
          }
        });
  }

  private static String printable(Set<String> names) {
    return names.toString().replaceAll("\\p{Cntrl}", "?");
  }

  private void publish(
      List<ConfigSource> sources, List<Map<String, Object>> values, Set<String> changed) {
    for (int i = 0; i < sources.size(); i++) {
      sources.get(i).setValues(values.get(i));
    }
    EnvironmentChangeEvent event = new EnvironmentChangeEvent(context, changed);
    published = event;
    context.publishEvent(event);
    context.getBeanProvider(RefreshScope.class).ifAvailable(RefreshScope::refreshAll);
    // That only destroys the beans. A bad value must fail here, and not in their next call.
    for (String name : context.getBeanDefinitionNames()) {
      BeanDefinition bean = context.getBeanFactory().getBeanDefinition(name);
      if ("refresh".equals(bean.getScope()) && !bean.isLazyInit()) {
        var unused = context.getBean(name);
      }
    }
  }

  /**
   * The watches from a start to a stop, and the thread on which the application hears of changes.
   */
  private final class Following {
    private final ScheduledExecutorService thread = Threads.scheduler("mooring-config");
    private final Map<String, Watcher> watchers = new HashMap<>();
    private final AtomicBoolean due = new AtomicBoolean();
    private volatile boolean failing;

    synchronized void watch(String directory) {
      WatchListener listener =
          new WatchListener() {
            @Override
            public void onUpdate(WatchUpdate update) {
              updateSoon();
            }

            @Override
            public void onError(MooringException error) {
              retry(error, () -> watch(directory));
            }
          };
      if (!thread.isShutdown()) {
        watchers.put(directory, client.watch(Watch.prefix(directory).withListing(), listener));
      }
    }

    synchronized void updateSoon() {
      if (!thread.isShutdown() && due.compareAndSet(false, true)) {
        thread.execute(this::run);
      }
    }

    private void run() {
      due.set(false);
      try {
        update();
        failing = false;
      } catch (MooringException e) {
        retry(e, this::updateSoon);
      } catch (RuntimeException e) {
        LOG.log(Level.WARNING, "A listener of the configuration failed", e);
      }
    }

    private void retry(MooringException error, Runnable task) {
      if (error.reason() == MooringException.Reason.CLOSED) {
        return;
      }
      if (!failing) {
        failing = true;
        LOG.log(
            Level.WARNING, "Cannot follow the configuration; trying again: " + error.getMessage());
      }
      var unused = thread.schedule(task, RETRY_S, TimeUnit.SECONDS);
    }

    synchronized void close() {
      thread.shutdown();
      watchers.values().forEach(Watcher::close);
    }
  }
}
