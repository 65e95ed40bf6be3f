package io.mooring.catalogue;

import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The instances whose keys may not yet agree with their control keys or TTL checks. Each is in it
 * at most once, so the catalogue's limit bounds it. Any thread.
 */
public final class ReconcileQueue {

  private final Queue<InstanceName> order = new ConcurrentLinkedQueue<>();
  private final Set<InstanceName> queued = ConcurrentHashMap.newKeySet();
  private volatile Runnable listener = () -> {};

  /** Sets what runs after an instance was added. It must return at once. */
  public void setListener(Runnable listener) {
    this.listener = listener;
  }

  /** Adds an instance at the end, unless it is in the queue. */
  public void add(InstanceName instance) {
    if (queued.add(instance)) {
      order.add(instance);
      listener.run();
    }
  }

  /** Removes the first instance; null if there is none. The caller reads its keys afterwards. */
  public @Nullable InstanceName poll() {
    InstanceName first = order.poll();
    if (first != null) {
      queued.remove(first);
    }
    return first;
  }
}
