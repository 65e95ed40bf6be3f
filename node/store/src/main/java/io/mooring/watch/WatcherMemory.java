package io.mooring.watch;

import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap that all watchers of a member use together. There is no limit on their number,
 * because some clients create a hundred thousand watchers on one stream. Any thread.
 */
public final class WatcherMemory {

  /** Heap of a watcher without its keys: the object and its entries in session and tree. */
  private static final int WATCHER_BYTES = 450;

  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  /** Creates a limit in bytes. */
  public WatcherMemory(long maxBytes) {
    Check.that(maxBytes >= WATCHER_BYTES, "no watcher would be allowed", maxBytes);
    this.maxBytes = maxBytes;
  }

  /** Creates a limit of a quarter of the heap: a million watchers in 2 GB. */
  public static WatcherMemory ofHeap(Resources resources) {
    return new WatcherMemory(resources.ofHeap(Limits.WATCHERS_HEAP_PART));
  }

  /** Reserves the memory of a watcher; false when it exceeds the limit. */
  boolean tryReserve(WatchSpec spec) {
    long bytes = bytes(spec);
    long now;
    do {
      now = usedBytes.get();
      if (bytes > maxBytes - now) {
        return false;
      }
    } while (!usedBytes.compareAndSet(now, now + bytes));
    return true;
  }

  /** Releases the memory of a watcher. */
  void release(WatchSpec spec) {
    long left = usedBytes.addAndGet(-bytes(spec));
    Check.that(left >= 0, "the memory of a watcher was released twice", left);
  }

  private static long bytes(WatchSpec spec) {
    byte[] to = spec.range().to();
    return WATCHER_BYTES + (long) spec.range().from().length + (to == null ? 0 : to.length);
  }
}
