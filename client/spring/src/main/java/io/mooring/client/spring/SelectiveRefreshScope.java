package io.mooring.client.spring;

import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.cloud.context.scope.StandardScopeCache;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ApplicationContext;

/**
 * Extends Spring Cloud's refresh scope to record which properties its beans read, and to refresh
 * only selected beans.
 */
final class SelectiveRefreshScope extends RefreshScope {

  /** Restricts this thread's next {@code refreshAll} call to these beans. */
  @SuppressWarnings("ThreadLocalUsage") // Each application in the JVM needs its own.
  private final ThreadLocal<@Nullable Set<String>> selection = new ThreadLocal<>();

  private @Nullable PropertyReads reads;

  SelectiveRefreshScope() {
    setScopeCache(new Cache());
  }

  /**
   * Looks up the {@link PropertyReads} bean by name, because scopes are created so early that a
   * lookup by type would initialize other beans.
   */
  @Override
  public void setApplicationContext(ApplicationContext context) {
    super.setApplicationContext(context);
    reads = context.getBean(PropertyReads.BEAN_NAME, PropertyReads.class);
  }

  @Override
  public Object get(String name, ObjectFactory<?> factory) {
    return super.get(
        name, () -> Objects.requireNonNull(reads).recordCreation(name, factory::getObject));
  }

  /**
   * Like {@link #refreshAll}, but only for the named beans. Calling {@link #refresh(String)} on
   * each would let a new bean copy values from a stale one, and would publish one event per bean.
   */
  void refreshOnly(Set<String> names) {
    selection.set(names);
    try {
      refreshAll();
    } finally {
      selection.remove();
    }
  }

  private final class Cache extends StandardScopeCache {
    @Override
    public Collection<Object> clear() {
      Set<String> names = selection.get();
      selection.remove(); // An event listener may request a full refresh.
      return names == null
          ? super.clear()
          : names.stream().map(this::remove).filter(Objects::nonNull).toList();
    }
  }
}
