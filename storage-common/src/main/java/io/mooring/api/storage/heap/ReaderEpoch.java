package io.mooring.api.storage.heap;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the readers of a run of consecutive heap states that depend on the same memory. While an
 * epoch has readers, the engine does not reuse or remove anything that its states refer to.
 *
 * <p>Readers enter without a lock. A reader fetches the newest state, enters that state's epoch,
 * and then checks that the state is still the newest. If it is not, the reader leaves the epoch and
 * retries. The apply thread works in the opposite order: it publishes a state with a new epoch
 * first, and then checks the old epoch's count. A reader that this check misses is therefore
 * guaranteed to see the new state in its own check.
 */
public final class ReaderEpoch {
  /** Increases with each epoch. Its exact meaning is up to the engine. */
  public final long number;

  private final AtomicInteger readers = new AtomicInteger();

  public ReaderEpoch(long number) {
    this.number = number;
  }

  /** Adds a reader. Thread-safe. */
  public void enter() {
    readers.incrementAndGet();
  }

  /** Removes a reader. Thread-safe. */
  public void leave() {
    if (readers.decrementAndGet() < 0) {
      throw new IllegalStateException("more readers left an epoch than entered it");
    }
  }

  public boolean hasReaders() {
    return readers.get() > 0;
  }
}
