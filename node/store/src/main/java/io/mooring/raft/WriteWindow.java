package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * Limits the writes under way while their clients run out of time (O14, O15). A write in the log
 * cannot be withdrawn. So a queue that is longer than the clients' timeout does all its work for
 * calls that have ended, and their retries keep it that long.
 *
 * <p>A write is <i>late</i> if it has taken half of its timeout, or its client has left. The window
 * has no limit until most writes of an interval are late, and many more wait. Then it admits as
 * many writes as the member completes in a quarter of that timeout (Little's law). It opens again
 * when it has refused none for a while.
 *
 * <p>Confined to the raft loop, except for {@link #admits}.
 */
final class WriteWindow {

  /** Enough to fill batches, whatever the clients' timeouts are. */
  static final int MIN_WRITES = 64;

  private static final int OPEN = Integer.MAX_VALUE;
  private static final int TARGET_TIMEOUT_PART = 4;
  private static final long MIN_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long CALM_NS = TimeUnit.SECONDS.toNanos(3);

  private volatile int limit = OPEN;
  private volatile int pending;

  /** When writes were last late or refused. */
  private volatile long overloadedNs;

  private long targetNs;

  // The current interval. While the window is open, one begins with a late write.
  private boolean measuring;
  private long beganNs;
  private int completed;
  private int timely;
  private int late;
  private long lateTimeoutsNs;

  /** Returns whether a further write may follow those that still wait for the raft loop. */
  boolean admits(int waiting, long nowNs) {
    if (limit == OPEN || pending + waiting < limit || isCalm(nowNs)) {
      return true;
    }
    overloadedNs = nowNs;
    return false;
  }

  private boolean isCalm(long nowNs) {
    return nowNs - overloadedNs > CALM_NS;
  }

  /** Takes the number of writes that the raft loop has. */
  void setPending(int writes) {
    pending = writes;
  }

  /** Counts a write that was applied. {@link #adjust} follows after the last of a batch. */
  void applied(long tookNs, long timeoutNs, boolean abandoned) {
    completed++;
    // A call that has failed at once counts as abandoned, too.
    if ((abandoned && tookNs > MIN_INTERVAL_NS) || tookNs > timeoutNs / 2) {
      late++;
      lateTimeoutsNs += abandoned ? Math.min(tookNs, timeoutNs) : timeoutNs;
    } else {
      timely++;
    }
  }

  /** Counts a write whose deadline has passed in the log. */
  void expired(long timeoutNs) {
    late++;
    lateTimeoutsNs += timeoutNs;
  }

  /** Called only when entries were applied, since an outage is no overload. */
  void adjust(long nowNs) {
    long elapsedNs = nowNs - beganNs;
    if (!measuring) {
      beginInterval(late > 0, nowNs);
    } else if (elapsedNs >= (limit == OPEN ? MIN_INTERVAL_NS : targetNs)) {
      resize(elapsedNs, nowNs);
      beginInterval(limit != OPEN, nowNs);
    }
  }

  private void resize(long elapsedNs, long nowNs) {
    if (late > timely && pending > MIN_WRITES) {
      long wantedNs = Math.max(MIN_INTERVAL_NS, lateTimeoutsNs / late / TARGET_TIMEOUT_PART);
      // A write whose client has left shows only an upper bound of its timeout.
      targetNs = limit == OPEN ? wantedNs : Math.min(targetNs, wantedNs);
      overloadedNs = nowNs;
    } else if (limit == OPEN || isCalm(nowNs)) {
      limit = OPEN;
      return;
    }
    double fitting = (double) completed * targetNs / elapsedNs;
    // Fewer writes with none late mean a lack of CPU time or of demand, and no long queue.
    if (late > 0 || fitting > limit) {
      limit = (int) Math.max(MIN_WRITES, limit == OPEN ? fitting : (limit + fitting) / 2);
    }
  }

  private void beginInterval(boolean measure, long nowNs) {
    measuring = measure;
    beganNs = nowNs;
    completed = 0;
    timely = 0;
    late = 0;
    lateTimeoutsNs = 0;
  }
}
