package io.mooring.catalogue;

import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * The instances whose keys may not yet be as their control keys want. Each is in it at most once,
 * so the catalogue's limit bounds it. Any thread.
 */
public final class ControlQueue {

  private final Queue<ControlTarget> order = new ConcurrentLinkedQueue<>();
  private final Set<ControlTarget> queued = ConcurrentHashMap.newKeySet();
  private volatile Runnable listener = () -> {};

  /** Sets what runs after an instance was added. It must return at once. */
  public void setListener(Runnable listener) {
    this.listener = listener;
  }

  /** Adds an instance at the end, unless it is in the queue. */
  public void add(ControlTarget target) {
    if (queued.add(target)) {
      order.add(target);
      listener.run();
    }
  }

  /** Removes the first instance; null if there is none. The caller reads its keys afterwards. */
  public @Nullable ControlTarget poll() {
    ControlTarget first = order.poll();
    if (first != null) {
      queued.remove(first);
    }
    return first;
  }
}
