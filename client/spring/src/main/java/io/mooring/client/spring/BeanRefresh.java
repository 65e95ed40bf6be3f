package io.mooring.client.spring;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.cloud.logging.LoggingRebinder;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;

/**
 * Propagates an environment change to the beans through Spring Cloud's rebinders and refresh scope.
 *
 * <p>Spring Cloud refreshes every bean, which resets its values and blocks new calls to it until
 * its slowest in-flight call returns. A change pushed by Mooring therefore refreshes only the
 * {@link StaleBeans}. The application's listeners receive the same two events that Spring Cloud
 * publishes.
 */
final class BeanRefresh {

  private final ConfigurableApplicationContext context;
  private final PropertyReads reads;

  BeanRefresh(ConfigurableApplicationContext context, PropertyReads reads) {
    this.context = context;
    this.reads = reads;
  }

  /** Must be called once, after the singletons have been created. */
  void interceptRebinders() {
    intercept(ConfigurationPropertiesRebinder.class, this::rebindProperties);
    intercept(LoggingRebinder.class, this::rebindLogLevels);
  }

  /** Publishes the {@link EnvironmentChangeEvent} that triggers the rebinders. */
  void rebind(ConfigSwitch.Change change) {
    context.publishEvent(
        isSelective(change)
            ? new SelectiveEvent(context, change.properties())
            : new EnvironmentChangeEvent(context, change.properties().names()));
  }

  /** Destroys {@code @RefreshScope} beans, waiting for their in-flight calls to return. */
  void destroy(ConfigSwitch.Change change) {
    RefreshScope scope = context.getBeanProvider(RefreshScope.class).getIfAvailable();
    if (scope instanceof SelectiveRefreshScope selective && isSelective(change)) {
      selective.refreshOnly(staleBeans(change.properties()).toRecreate(refreshScopedBeanNames()));
    } else if (scope != null) {
      scope.refreshAll();
    }
  }

  /** Returns the names of the {@code @RefreshScope} target beans, not those of their proxies. */
  List<String> refreshScopedBeanNames() {
    return Stream.of(context.getBeanDefinitionNames())
        .filter(
            name -> "refresh".equals(context.getBeanFactory().getBeanDefinition(name).getScope()))
        .toList();
  }

  private boolean isSelective(ConfigSwitch.Change change) {
    return !change.refreshAll() && reads.isRecording();
  }

  private StaleBeans staleBeans(PropertyChanges changes) {
    return new StaleBeans(context.getBeanFactory(), reads, relaxedNames(changes));
  }

  private static List<ConfigurationPropertyName> relaxedNames(PropertyChanges changes) {
    return changes.visible().stream().map(it -> ConfigurationPropertyName.adapt(it, '.')).toList();
  }

  private void rebindProperties(ConfigurationPropertiesRebinder rebinder, SelectiveEvent event) {
    for (String name : staleBeans(event.changes).toRebind(rebinder.getBeanNames())) {
      rebinder.getErrors().remove(name); // A leftover error would keep health DOWN.
      var _ =
          reads.hasRecorded(name)
              ? reads.record(name, () -> rebinder.rebind(name))
              : rebinder.rebind(name);
    }
  }

  /**
   * Rebinds the log levels only if a level property changed. Otherwise every pushed change would
   * reset the levels that were set through Actuator.
   */
  private void rebindLogLevels(LoggingRebinder rebinder, SelectiveEvent event) {
    String reader = LoggingRebinder.class.getName();
    Binder binder = Binder.get(context.getEnvironment());
    var _ =
        reads.record(
            reader, () -> binder.bind("logging.level", Bindable.mapOf(String.class, String.class)));
    if (reads.hasReadAny(reader, relaxedNames(event.changes))) {
      rebinder.onApplicationEvent(event);
    }
  }

  /**
   * Replaces the rebinder's event listener with an {@link Interceptor}. Subclasses are skipped,
   * because they belong to the application and have their own logic.
   */
  private <T extends ApplicationListener<EnvironmentChangeEvent>> void intercept(
      Class<T> type, BiConsumer<T, SelectiveEvent> onPush) {
    ApplicationEventMulticaster multicaster =
        context.getBean(
            AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME,
            ApplicationEventMulticaster.class);
    context
        .getBeansOfType(type, false, false)
        .forEach((name, rebinder) -> {
          if (rebinder.getClass() == type) {
            multicaster.removeApplicationListenerBean(name);
            context.removeApplicationListener(rebinder);
            context.addApplicationListener(
                new Interceptor(rebinder, event -> onPush.accept(rebinder, event)));
          }
        });
  }

  @SuppressWarnings("serial") // Its source, the context, is not serializable either.
  private static final class SelectiveEvent extends EnvironmentChangeEvent {
    private final PropertyChanges changes;

    SelectiveEvent(ConfigurableApplicationContext context, PropertyChanges changes) {
      super(context, changes.names());
      this.changes = changes;
    }
  }

  /**
   * Listens in place of a rebinder. Handles pushed changes itself and forwards all other events.
   */
  private final class Interceptor implements ApplicationListener<EnvironmentChangeEvent>, Ordered {
    private final ApplicationListener<EnvironmentChangeEvent> rebinder;
    private final Consumer<SelectiveEvent> onPush;

    Interceptor(
        ApplicationListener<EnvironmentChangeEvent> rebinder, Consumer<SelectiveEvent> onPush) {
      this.rebinder = rebinder;
      this.onPush = onPush;
    }

    /** Runs before unordered listeners, which expect the beans to have the new values already. */
    @Override
    public int getOrder() {
      return LOWEST_PRECEDENCE - 1;
    }

    @Override
    public void onApplicationEvent(EnvironmentChangeEvent event) {
      if (event instanceof SelectiveEvent push && context.equals(event.getSource())) {
        onPush.accept(push);
      } else {
        rebinder.onApplicationEvent(event);
      }
    }
  }
}
