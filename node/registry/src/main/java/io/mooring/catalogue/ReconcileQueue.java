package io.mooring.catalogue;

import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The instances whose keys may not yet reflect their overrides or expired TTL checks. Each instance
 * is queued at most once, so the catalog's memory limit bounds the queue. Thread-safe.
 */
public final class ReconcileQueue {

  private final Queue<InstanceName> order = new ConcurrentLinkedQueue<>();
  private final Set<InstanceName> queued = ConcurrentHashMap.newKeySet();
  private volatile Runnable listener = () -> {};

  /** Sets the listener that runs after an instance is added. It must return immediately. */
  public void setListener(Runnable listener) {
    this.listener = listener;
  }

  /** Appends an instance, unless it is already queued. */
  public void add(InstanceName instance) {
    if (queued.add(instance)) {
      order.add(instance);
      listener.run();
    }
  }

  /**
   * Removes and returns the first instance, or null if the queue is empty. The caller must read the
   * instance's keys after this call.
   */
  public @Nullable InstanceName poll() {
    InstanceName first = order.poll();
    if (first != null) {
      queued.remove(first);
    }
    return first;
  }
}
