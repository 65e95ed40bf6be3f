package io.mooring.client.vertx.internal;

import static io.mooring.client.BlockingClient.await;

import io.mooring.client.vertx.internal.Updater.Change;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SharedMap} that blocks, in which Vert.x keeps the verticles of each node for failover.
 * Its views are read-only copies.
 */
public final class SyncSharedMap<K, V> extends AbstractMap<K, V> {
  private final SharedMap<K, V> map;
  private final Membership membership;

  public SyncSharedMap(SharedMap<K, V> map, Membership membership) {
    this.map = map;
    this.membership = membership;
  }

  @Override
  public @Nullable V get(Object key) {
    return await(map.get(key));
  }

  @Override
  public boolean containsKey(Object key) {
    return get(key) != null;
  }

  @Override
  public @Nullable V put(K key, V value) {
    return await(map.putIf(key, value, SharedMap.FOREVER, (old, put) -> new Change<>(put, old)));
  }

  @Override
  public @Nullable V remove(Object key) {
    return await(map.remove(key));
  }

  @Override
  public void clear() {
    await(map.clear());
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    // On a leave, Vert.x takes over from each entry that is not in the list of nodes. The entry of
    // a node that has joined since that event must not be among them.
    long horizon = membership.horizon();
    Map<K, V> copy = new HashMap<>();
    await(
        map.scan(
            entry -> {
              if (entry.createRevision() <= horizon) {
                copy.put(map.keyOf(entry), map.valueOf(entry));
              }
            }));
    return Collections.unmodifiableMap(copy).entrySet();
  }
}
