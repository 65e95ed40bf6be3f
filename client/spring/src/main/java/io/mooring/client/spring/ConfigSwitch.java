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
 * Switches the running application to new property sources, and back if it fails with them.
 *
 * <p>A {@link ConfigTrial} cannot foresee a {@code @RefreshScope} bean whose own code rejects a
 * value. Spring has destroyed the old bean by then, and a request may be the first to create the
 * new one. Such a request switches back itself and tries again, so it does not fail. It cannot wait
 * for the switching thread instead, which may be waiting for that request to leave the bean.
 */
final class ConfigSwitch {

  private static final System.Logger LOG = System.getLogger(ConfigSwitch.class.getName());

  /** The lock is held while listeners run, and these may need a bean that a request has locked. */
  private static final int LOCK_TIMEOUT_S = 10;

  /**
   * A change of the environment.
   *
   * @param refreshAll whether to refresh the beans that it does not concern, too
   */
  record Change(
      List<PropertySource<?>> before,
      List<PropertySource<?>> after,
      PropertyChanges properties,
      boolean refreshAll) {}

  private record Pending(Change change, ConfigUndo undo) {}

  private final ConfigurableApplicationContext context;
  private final BeanRefresh beans;

  /** Guards the two fields below, and the sources of the environment. */
  private final ReentrantLock lock = new ReentrantLock();

  /** The change that is in effect but may still be rolled back. */
  private @Nullable Pending pending;

  private @Nullable RuntimeException failure;

  ConfigSwitch(ConfigurableApplicationContext context, PropertyReads reads) {
    this.context = context;
    beans = new BeanRefresh(context, reads);
  }

  /** Called once, when the proxies of the {@code @RefreshScope} beans exist. */
  void prepare() {
    beans.interceptRebinders();
    for (String target : beans.refreshScoped()) {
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

  /** Replaces the sources without an event, for a change that alters no property. */
  void applySilently(Change change) {
    switchOver(change.before, change.after);
  }

  /** Applies a change, or throws with the earlier sources in place. One thread at a time. */
  void apply(Change change) {
    ConfigUndo undo = new ConfigUndo(context.getBeanFactory(), change.properties.names());
    try {
      begin(change, undo);
      beans.destroy(change);
      // A bad value must fail here, and not in the next call of a bean.
      for (String name : beans.refreshScoped()) {
        if (!context.getBeanFactory().getBeanDefinition(name).isLazyInit()) {
          var unused = context.getBean(name);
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
      beans.destroy(change); // Other beans may have taken the change.
      throw cause;
    }
  }

  private void begin(Change change, ConfigUndo undo) {
    lock.lock();
    try {
      pending = new Pending(change, undo);
      failure = null;
      switchOver(change.before, change.after);
      beans.rebind(change);
    } finally {
      lock.unlock();
    }
  }

  /** Returns why the change was rolled back, or null if it stays. */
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
      beans.rebind(failed.change);
    } catch (RuntimeException e) {
      LOG.log(
          Level.WARNING,
          "Still failing after rolling back the configuration: " + ConfigRefusal.reasonOf(e));
    }
  }

  private void switchOver(List<PropertySource<?>> from, List<PropertySource<?>> to) {
    ConfigEnvironments.switchOver(context.getEnvironment().getPropertySources(), from, to);
  }

  /** Supplies the proxy of a {@code @RefreshScope} bean with the current bean. */
  @SuppressWarnings("serial") // The application's proxies are not serialized while it runs.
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
            throw e; // The last change was not rolled back, so a second try would be no different.
          }
        } finally {
          lock.unlock();
        }
        return super.getTarget();
      }
    }
  }
}
