package io.mooring.client.spring;

import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectFactory;
import org.springframework.cloud.context.scope.StandardScopeCache;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ApplicationContext;

/** Spring Cloud's refresh scope, which also records what its beans read and can refresh a few. */
final class SelectiveRefreshScope extends RefreshScope {

  /** The beans to which the next {@code refreshAll} of this thread is limited. */
  @SuppressWarnings("ThreadLocalUsage") // Each application of a JVM has its own.
  private final ThreadLocal<@Nullable Set<String>> selection = new ThreadLocal<>();

  private @Nullable PropertyReads reads;

  SelectiveRefreshScope() {
    setScopeCache(new Cache());
  }

  /** By name: a scope is created so early that a search by type would initialize other beans. */
  @Override
  public void setApplicationContext(ApplicationContext context) {
    super.setApplicationContext(context);
    reads = context.getBean(PropertyReads.BEAN, PropertyReads.class);
  }

  @Override
  public Object get(String name, ObjectFactory<?> factory) {
    return super.get(
        name, () -> Objects.requireNonNull(reads).recordCreation(name, factory::getObject));
  }

  /**
   * Does to some beans what {@link #refreshAll} does to all. With {@link #refresh(String)} for
   * each, a new bean could copy from one that is still old, and listeners would get an event for
   * each.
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
      selection.remove(); // A listener of the event may ask for all.
      return names == null
          ? super.clear()
          : names.stream().map(this::remove).filter(Objects::nonNull).toList();
    }
  }
}
