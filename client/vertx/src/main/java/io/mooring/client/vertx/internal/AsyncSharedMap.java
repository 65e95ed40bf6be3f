package io.mooring.client.vertx.internal;

import static io.mooring.client.vertx.internal.SharedMap.FOREVER;

import io.mooring.client.KeyValue;
import io.mooring.client.vertx.internal.SharedDataUpdater.Change;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Adapts a {@link SharedMap} to Vert.x's {@link AsyncMap}. Futures complete on the caller's
 * context.
 */
public final class AsyncSharedMap<K, V> implements AsyncMap<K, V> {
  private final Vertx vertx;
  private final SharedMap<K, V> map;

  public AsyncSharedMap(Vertx vertx, SharedMap<K, V> map) {
    this.vertx = vertx;
    this.map = map;
  }

  @Override
  public Future<V> get(K key) {
    return call(() -> map.get(key));
  }

  @Override
  public Future<Void> put(K key, V value) {
    return put(key, value, FOREVER);
  }

  @Override
  public Future<Void> put(K key, V value, long ttlMs) {
    return call(() -> map.put(key, value, ttlMs));
  }

  @Override
  public Future<V> putIfAbsent(K key, V value) {
    return putIfAbsent(key, value, FOREVER);
  }

  @Override
  public Future<V> putIfAbsent(K key, V value, long ttlMs) {
    return call(() ->
        map.putIf(key, value, ttlMs, (old, put) -> new Change<>(old == null ? put : null, old)));
  }

  @Override
  public Future<V> replace(K key, V value) {
    return replace(key, value, FOREVER);
  }

  @Override
  public Future<V> replace(K key, V value, long ttlMs) {
    return call(() ->
        map.putIf(key, value, ttlMs, (old, put) -> new Change<>(old == null ? null : put, old)));
  }

  @Override
  public Future<Boolean> replaceIfPresent(K key, V expected, V value) {
    return replaceIfPresent(key, expected, value, FOREVER);
  }

  @Override
  public Future<Boolean> replaceIfPresent(K key, V expected, V value, long ttlMs) {
    return call(() ->
        map.putIf(key, value, ttlMs, (old, put) -> Change.onlyIf(map.isSame(old, expected), put)));
  }

  @Override
  public Future<V> remove(K key) {
    return call(() -> map.remove(key));
  }

  @Override
  public Future<Boolean> removeIfPresent(K key, V expected) {
    return call(
        () -> map.removeIf(key, (old, delete) -> Change.onlyIf(map.isSame(old, expected), delete)));
  }

  @Override
  public Future<Void> clear() {
    return call(map::clear);
  }

  @Override
  public Future<Integer> size() {
    return collect(new AtomicInteger(), (count, entry) -> count.incrementAndGet())
        .map(AtomicInteger::get);
  }

  @Override
  public Future<Set<K>> keys() {
    return collect(new HashSet<>(), (keys, entry) -> keys.add(map.keyOf(entry)));
  }

  @Override
  public Future<List<V>> values() {
    return collect(new ArrayList<>(), (values, entry) -> values.add(map.valueOf(entry)));
  }

  @Override
  public Future<Map<K, V>> entries() {
    return collect(new HashMap<>(), (all, entry) -> all.put(map.keyOf(entry), map.valueOf(entry)));
  }

  private <C> Future<C> collect(C into, BiConsumer<C, KeyValue> add) {
    return call(() -> map.scan(entry -> add.accept(into, entry)).thenApply(done -> into));
  }

  private <T> Future<T> call(Supplier<CompletableFuture<T>> call) {
    return VertxFutures.onContext(vertx, call);
  }
}
