package io.mooring.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A {@link WriteWindow} for each class of timeouts, so that a write is refused only for its own
 * deadline. Impatient clients close their own window, and a patient one is admitted behind them.
 *
 * <p>Confined to the raft loop, except for {@link #admits}.
 */
final class WriteWindows {

  /** Each doubling of a timeout has four classes, so those of one class differ by a quarter. */
  private static final int FRACTION_BITS = 2;

  private static final int FIRST_BIT = 24; // 17 ms
  private static final int LAST_BIT = 37; // 137 s
  private static final int CLASSES = (LAST_BIT - FIRST_BIT + 1) << FRACTION_BITS;

  private final List<WriteWindow> windows =
      Stream.generate(WriteWindow::new).limit(CLASSES).toList();

  /** Those that have seen a slow write, and still measure. */
  private final List<WriteWindow> measuring = new ArrayList<>();

  private volatile int pending;
  private int mostPending;

  // The batch that is being applied.
  private int completed;

  /** Returns whether a further write may follow those that still wait for the raft loop. */
  boolean admits(int waiting, long timeoutNs, long nowNs) {
    return windowOf(timeoutNs).admits(pending + waiting, nowNs);
  }

  private WriteWindow windowOf(long timeoutNs) {
    long boundedNs = Math.min(Math.max(timeoutNs, 1L << FIRST_BIT), 1L << LAST_BIT);
    int bit = Long.SIZE - 1 - Long.numberOfLeadingZeros(boundedNs);
    int fraction = (int) (boundedNs >> (bit - FRACTION_BITS)) - (1 << FRACTION_BITS);
    return windows.get(((bit - FIRST_BIT) << FRACTION_BITS) + fraction);
  }

  /** Takes the number of writes that the raft loop has. */
  void setPending(int writes) {
    pending = writes;
    mostPending = Math.max(mostPending, writes);
  }

  /** Counts a write that was applied. {@link #adjust} follows after the last of a batch. */
  void applied(long tookNs, long timeoutNs, boolean abandoned) {
    completed++;
    WriteWindow window = windowOf(timeoutNs);
    if (window.applied(tookNs, timeoutNs, abandoned)) {
      measure(window);
    }
  }

  /** Counts a write whose deadline has passed in the log. */
  void expired(long timeoutNs) {
    WriteWindow window = windowOf(timeoutNs);
    window.expired(timeoutNs);
    measure(window);
  }

  private void measure(WriteWindow window) {
    if (!measuring.contains(window)) {
      measuring.add(window);
    }
  }

  /** Called only when entries were applied, since an outage is no overload. */
  void adjust(long nowNs) {
    for (int i = measuring.size() - 1; i >= 0; i--) {
      if (!measuring.get(i).adjust(completed, pending, mostPending, nowNs)) {
        measuring.remove(i);
      }
    }
    completed = 0;
    mostPending = 0;
  }
}
