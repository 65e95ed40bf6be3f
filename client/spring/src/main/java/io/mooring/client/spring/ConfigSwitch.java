package io.mooring.client.spring;

import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.beans.BeansException;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.PropertySource;

/**
 * Switches the running application to new property sources, and rolls back if they cause a failure.
 *
 * <p>A {@link ConfigValidator} cannot predict that a {@code @RefreshScope} bean's own code will
 * reject a value. By then Spring has destroyed the old bean, and a request thread may be the first
 * to create the new one. The request thread then performs the rollback itself and retries, so the
 * request does not fail. It cannot leave the rollback to the switching thread, which may be waiting
 * for the request's call on the bean to return.
 */
final class ConfigSwitch {

  private static final System.Logger LOG = System.getLogger(ConfigSwitch.class.getName());

  /**
   * How long a request thread that needs to roll back waits for the lock. The timeout avoids a
   * deadlock: listeners run while the lock is held, and may need a bean that the request thread has
   * locked.
   */
  private static final int LOCK_TIMEOUT_S = 10;

  /**
   * An environment change.
   *
   * @param refreshAll whether to also refresh the beans that the change does not affect
   */
  record Change(
      List<PropertySource<?>> before,
      List<PropertySource<?>> after,
      PropertyChanges properties,
      boolean refreshAll) {}

  private record Pending(Change change, ConfigUndo undo) {}

  private final ConfigurableApplicationContext context;
  private final BeanRefresh beanRefresh;

  /** Guards {@link #pending}, {@link #failure} and the environment's property sources. */
  private final ReentrantLock lock = new ReentrantLock();

  /** The change that is in effect but may still be rolled back. */
  private @Nullable Pending pending;

  private @Nullable RuntimeException failure;

  ConfigSwitch(ConfigurableApplicationContext context, PropertyReads reads) {
    this.context = context;
    beanRefresh = new BeanRefresh(context, reads);
  }

  /** Must be called once, after the {@code @RefreshScope} proxies have been created. */
  void prepare() {
    beanRefresh.interceptRebinders();
    for (String target : beanRefresh.refreshScopedBeanNames()) {
      if (ScopedProxyUtils.isScopedTarget(target)
          && context.getBean(ScopedProxyUtils.getOriginalBeanName(target)) instanceof Advised proxy
          && proxy.getTargetSource().getClass() == SimpleBeanTargetSource.class) {
        GuardedTarget guarded = new GuardedTarget();
        guarded.setTargetBeanName(target);
        guarded.setBeanFactory(context.getBeanFactory());
        proxy.setTargetSource(guarded);
      }
    }
  }

  /** Replaces the sources without publishing an event, for a change that affects no property. */
  void applySilently(Change change) {
    switchOver(change.before, change.after);
  }

  /**
   * Applies a change. On failure, restores the previous sources and throws. Must not be called
   * concurrently.
   */
  void apply(Change change) {
    ConfigUndo undo = new ConfigUndo(context.getBeanFactory(), change.properties.names());
    try {
      begin(change, undo);
      beanRefresh.destroy(change);
      // Create the beans now, so that a bad value fails here rather than on a bean's next call.
      for (String name : beanRefresh.refreshScopedBeanNames()) {
        if (!context.getBeanFactory().getBeanDefinition(name).isLazyInit()) {
          var _ = context.getBean(name);
        }
      }
    } catch (RuntimeException e) {
      lock.lock();
      try {
        rollBack(e);
      } finally {
        lock.unlock();
      }
    }
    RuntimeException cause = end();
    if (cause != null) {
      beanRefresh.destroy(change); // Other beans may already have the new values.
      throw cause;
    }
  }

  private void begin(Change change, ConfigUndo undo) {
    lock.lock();
    try {
      pending = new Pending(change, undo);
      failure = null;
      switchOver(change.before, change.after);
      beanRefresh.rebind(change);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Ends the pending change. Returns the failure that caused a rollback, or null if there was none.
   */
  private @Nullable RuntimeException end() {
    lock.lock();
    try {
      pending = null;
      return failure;
    } finally {
      lock.unlock();
    }
  }

  private void rollBack(RuntimeException cause) {
    Pending failed = pending;
    if (failed == null) {
      return;
    }
    pending = null;
    failure = cause;
    try {
      switchOver(failed.change.after, failed.change.before);
      failed.undo.restore();
      beanRefresh.rebind(failed.change);
    } catch (RuntimeException e) {
      LOG.log(
          Level.WARNING,
          "Still failing after rolling back the configuration: " + ConfigRejection.reasonOf(e));
    }
  }

  private void switchOver(List<PropertySource<?>> from, List<PropertySource<?>> to) {
    ConfigEnvironments.switchOver(context.getEnvironment().getPropertySources(), from, to);
  }

  /**
   * Supplies the current target to a {@code @RefreshScope} proxy. If the target cannot be created,
   * rolls back the pending change and retries.
   */
  @SuppressWarnings("serial") // A running application's proxies are never serialized.
  private final class GuardedTarget extends SimpleBeanTargetSource {
    @Override
    public Object getTarget() throws Exception {
      try {
        return super.getTarget();
      } catch (BeansException e) {
        if (!lock.tryLock(LOCK_TIMEOUT_S, TimeUnit.SECONDS)) {
          throw e;
        }
        try {
          rollBack(e);
          if (failure == null) {
            throw e; // Nothing was rolled back, so a retry would fail too.
          }
        } finally {
          lock.unlock();
        }
        return super.getTarget();
      }
    }
  }
}
