package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * Refuses a write that would miss its own deadline behind those that wait (O14, O15). A write in
 * the log cannot be withdrawn. So a queue that is longer than the clients' timeout does all its
 * work for calls that have ended, and their retries keep it that long.
 *
 * <p>The window measures how long the queue takes for each write, and knows nothing of the
 * deadlines of the writes in it. So impatient clients keep the queue short for themselves, and a
 * patient one is admitted behind them.
 *
 * <p>Confined to the raft loop, except for {@link #admits}.
 */
final class WriteWindow {

  /** Enough to fill batches, whatever the clients' timeouts are. No shorter queue is measured. */
  static final int MIN_WRITES = 64;

  /** The rest of a timeout is for the ways to and from the member, and for the estimate's error. */
  private static final double USABLE_TIMEOUT_FRACTION = 0.75;

  /**
   * While writes take less of a timeout, the estimate does not count: a longer queue makes larger
   * batches, so the member may be much faster than it has had to be so far.
   */
  private static final double SLOW_TIMEOUT_FRACTION = 0.25;

  private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

  // What admits reads. The times are 0 until the queue has been long for two intervals.
  private volatile int awaited;
  private volatile long queued;
  private volatile long writeNs;
  private volatile long latencyNs;

  // The current interval.
  private boolean measuring;
  private long beganNs;
  private long completed;
  private long slowestNs;

  private long previousWriteNs;

  /**
   * Returns whether a further write would end in time.
   *
   * @param arriving writes before it that the raft loop has not taken yet
   */
  boolean admits(int arriving, long timeoutNs) {
    return latencyNs <= SLOW_TIMEOUT_FRACTION * timeoutNs
        || awaited + arriving <= MIN_WRITES
        || (queued + arriving) * writeNs <= USABLE_TIMEOUT_FRACTION * timeoutNs;
  }

  /**
   * Takes the length of the queue.
   *
   * @param awaitedWrites those whose callers wait
   * @param queuedWrites also those that have timed out in the log, or were lost on their way to it
   */
  void setQueue(int awaitedWrites, long queuedWrites) {
    awaited = awaitedWrites;
    queued = queuedWrites;
  }

  /** Takes the time after which a write was applied, or has timed out. */
  void ended(long tookNs) {
    slowestNs = Math.max(slowestNs, tookNs);
  }

  /** Counts writes that have left the queue, after {@link #setQueue}. */
  void completed(long writes, long nowNs) {
    completed += writes;
    if (queued <= MIN_WRITES) {
      measuring = false;
      previousWriteNs = 0;
      writeNs = 0;
      latencyNs = 0;
    } else if (!measuring) {
      beginInterval(nowNs); // only now, since the outage that may have come before is no overload
    } else if (nowNs - beganNs >= INTERVAL_NS) {
      // The better of two intervals, so that one stall does not make the member look slow.
      long measuredNs = (nowNs - beganNs) / completed;
      writeNs = Math.min(measuredNs, previousWriteNs);
      previousWriteNs = measuredNs;
      latencyNs = slowestNs;
      beginInterval(nowNs);
    }
  }

  private void beginInterval(long nowNs) {
    measuring = true;
    beganNs = nowNs;
    completed = 0;
    slowestNs = 0;
  }
}
