package io.mooring.client.vertx.internal;

import static io.mooring.client.BlockingClient.await;

import io.mooring.client.vertx.internal.SharedDataUpdater.Change;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A blocking {@link SharedMap}, in which Vert.x records each node's verticles for failover. Its
 * collection views are read-only copies.
 */
public final class SyncSharedMap<K, V> extends AbstractMap<K, V> {
  private final SharedMap<K, V> map;
  private final MembershipNotifier membership;

  public SyncSharedMap(SharedMap<K, V> map, MembershipNotifier membership) {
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
    // When a node leaves, Vert.x fails over every entry whose node is not in the node list. Hide
    // the entries of nodes that joined after that event, so that they are not failed over too.
    long eventRevision = membership.currentEventRevision();
    Map<K, V> copy = new HashMap<>();
    await(
        map.scan(entry -> {
          if (entry.createRevision() <= eventRevision) {
            copy.put(map.keyOf(entry), map.valueOf(entry));
          }
        }));
    return Collections.unmodifiableMap(copy).entrySet();
  }
}
