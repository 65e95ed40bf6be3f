package io.mooring.client.spring;

import io.mooring.client.spring.internal.SpringInstance;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;

/**
 * Keeps Mooring's instance lists out of the load balancer's cache, which would hide changes for 35
 * seconds. The load balancer instead reads the latest list from memory on each request.
 *
 * <p>A custom supplier would have the same effect, but would replace Spring's configurations for
 * zones, weights and sticky sessions. Disabling the cache would leave other discovery clients
 * uncached.
 */
final class LoadBalancerCacheBypass implements BeanPostProcessor {
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return bean instanceof LoadBalancerCacheManager manager ? new Manager(manager) : bean;
  }

  private record Manager(CacheManager delegate) implements LoadBalancerCacheManager {
    @Override
    public @Nullable Cache getCache(String name) {
      Cache cache = delegate.getCache(name);
      return cache == null ? null : new Bypass(cache);
    }

    @Override
    public Collection<String> getCacheNames() {
      return delegate.getCacheNames();
    }
  }

  private record Bypass(Cache delegate) implements Cache {
    @Override
    public void put(Object key, @Nullable Object value) {
      if (!(value instanceof List<?> list
          && !list.isEmpty()
          && list.get(0) instanceof SpringInstance)) {
        delegate.put(key, value);
      }
    }

    @Override
    public String getName() {
      return delegate.getName();
    }

    @Override
    public Object getNativeCache() {
      return delegate.getNativeCache();
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
      return delegate.get(key);
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
      return delegate.get(key, type);
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
      return delegate.get(key, loader);
    }

    @Override
    public void evict(Object key) {
      delegate.evict(key);
    }

    @Override
    public void clear() {
      delegate.clear();
    }
  }
}
