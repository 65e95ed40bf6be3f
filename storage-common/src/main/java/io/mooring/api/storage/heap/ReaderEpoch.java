package io.mooring.api.storage.heap;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the readers of consecutive heap states that need the same memory. As long as an epoch has
 * readers, an engine reuses or removes nothing that the states of this epoch refer to.
 *
 * <p>How a reader enters without a lock: it reads the newest state, enters the epoch of that state,
 * and then checks that the state is still the newest. If not, it leaves and tries again. The apply
 * thread does the opposite: it first publishes a state of a new epoch and then checks the count of
 * the old epoch. So a reader that the apply thread does not see in the old epoch will find the new
 * state in its own check.
 */
public final class ReaderEpoch {
  /** Rises from epoch to epoch; the engine decides what it counts. */
  public final long number;

  private final AtomicInteger readers = new AtomicInteger();

  /** An epoch without readers. */
  public ReaderEpoch(long number) {
    this.number = number;
  }

  /** Adds a reader. Any thread. */
  public void enter() {
    readers.incrementAndGet();
  }

  /** Removes a reader. Any thread. */
  public void leave() {
    if (readers.decrementAndGet() < 0) {
      throw new IllegalStateException("more readers left an epoch than entered it");
    }
  }

  /** Whether any reader has entered and not left yet. */
  public boolean hasReaders() {
    return readers.get() > 0;
  }
}
