package io.mooring.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * One {@link ConcurrencyLimiter} per class of timeouts, so that a write is rejected only on account
 * of its own deadline. Clients with short timeouts are throttled by their own limit, while a client
 * with a long timeout is still admitted behind them.
 *
 * <p>Confined to the Raft event loop, except for {@link #admits}.
 */
final class ConcurrencyLimiters {

  /**
   * Each doubling of the timeout is split into four classes, so timeouts in one class differ by at
   * most 25%.
   */
  private static final int FRACTION_BITS = 2;

  private static final int FIRST_BIT = 24; // 17 ms
  private static final int LAST_BIT = 37; // 137 s
  private static final int CLASSES = (LAST_BIT - FIRST_BIT + 1) << FRACTION_BITS;

  private final List<ConcurrencyLimiter> limiters =
      Stream.generate(ConcurrencyLimiter::new).limit(CLASSES).toList();

  /** The limiters that have seen a slow write and are still measuring. */
  private final List<ConcurrencyLimiter> measuring = new ArrayList<>();

  private volatile int pending;
  private int peakPending;

  // Writes completed in the current batch.
  private int completed;

  /**
   * Returns whether to admit a write, given the number of writes still queued for the Raft event
   * loop.
   */
  boolean admits(int waiting, long timeoutNs, long nowNs) {
    return limiterFor(timeoutNs).admits(pending + waiting, nowNs);
  }

  private ConcurrencyLimiter limiterFor(long timeoutNs) {
    long boundedNs = Math.clamp(timeoutNs, 1L << FIRST_BIT, 1L << LAST_BIT);
    int bit = Long.SIZE - 1 - Long.numberOfLeadingZeros(boundedNs);
    int fraction = (int) (boundedNs >> (bit - FRACTION_BITS)) - (1 << FRACTION_BITS);
    return limiters.get(((bit - FIRST_BIT) << FRACTION_BITS) + fraction);
  }

  /** Records the number of writes pending on the Raft event loop. */
  void setPending(int writes) {
    pending = writes;
    peakPending = Math.max(peakPending, writes);
  }

  /** Counts a write that was applied. Call {@link #adjust} after the last write of a batch. */
  void recordApplied(long tookNs, long timeoutNs, boolean abandoned) {
    completed++;
    ConcurrencyLimiter limiter = limiterFor(timeoutNs);
    if (limiter.recordApplied(tookNs, timeoutNs, abandoned)) {
      startMeasuring(limiter);
    }
  }

  /** Counts a write whose deadline passed after it was proposed. */
  void recordExpired(long timeoutNs) {
    ConcurrencyLimiter limiter = limiterFor(timeoutNs);
    limiter.recordExpired(timeoutNs);
    startMeasuring(limiter);
  }

  private void startMeasuring(ConcurrencyLimiter limiter) {
    if (!measuring.contains(limiter)) {
      measuring.add(limiter);
    }
  }

  /**
   * Updates the limits. Called only after entries were applied, because an outage is not overload.
   */
  void adjust(long nowNs) {
    for (int i = measuring.size() - 1; i >= 0; i--) {
      if (!measuring.get(i).adjust(completed, pending, peakPending, nowNs)) {
        measuring.remove(i);
      }
    }
    completed = 0;
    peakPending = 0;
  }
}
