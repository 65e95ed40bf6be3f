package io.mooring.storage.rocksdb;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * A reference count for a native resource. The owner is the first user, and the thread that
 * releases the last reference frees the resource. Thread-safe.
 */
final class RefCount {

  private final AtomicInteger count = new AtomicInteger(1);
  private final Runnable onLastRelease;

  RefCount(Runnable onLastRelease) {
    this.onLastRelease = onLastRelease;
  }

  /**
   * Adds a user.
   *
   * @return false if the resource has already been released
   */
  boolean tryRetain() {
    int current = count.get();
    while (current > 0) {
      if (count.compareAndSet(current, current + 1)) {
        return true;
      }
      current = count.get();
    }
    return false;
  }

  /** Removes a user: called once by the owner, and once for each successful {@link #tryRetain}. */
  void releaseReference() {
    int remaining = count.decrementAndGet();
    if (remaining < 0) {
      throw new IllegalStateException("reference count is negative");
    }
    if (remaining == 0) {
      onLastRelease.run();
    }
  }
}
