package io.mooring.registry;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The instances whose keys may not yet be as their control keys want. Each is in it at most once,
 * so the catalogue's limit bounds it. Any thread.
 */
public final class ControlQueue {

  private final Set<ControlTarget> targets = new LinkedHashSet<>();
  private volatile Runnable listener = () -> {};

  /** Sets what runs when the queue stops being empty. It must return at once. */
  public void setListener(Runnable listener) {
    this.listener = listener;
  }

  /** Adds an instance at the end, unless it is in the queue. */
  public void add(ControlTarget target) {
    boolean first;
    synchronized (targets) {
      first = targets.add(target) && targets.size() == 1;
    }
    if (first) {
      listener.run();
    }
  }

  /** Removes the first instance; null if there is none. */
  public @Nullable ControlTarget poll() {
    synchronized (targets) {
      Iterator<ControlTarget> all = targets.iterator();
      if (!all.hasNext()) {
        return null;
      }
      ControlTarget first = all.next();
      all.remove();
      return first;
    }
  }
}
