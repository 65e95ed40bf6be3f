package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * Limits the writes under way while their clients run out of time (O14, O15). A write in the log
 * cannot be withdrawn. So a queue that is longer than the clients' timeout does all its work for
 * calls that have ended, and their retries keep it that long.
 *
 * <p>A write is <i>slow</i> after a quarter of its timeout, and <i>late</i> after half of it or
 * when its client has left. The window has no limit until most writes of an interval are slow, and
 * so many wait that a new one would be late. Then it admits as many writes as the member completes
 * in a quarter of that timeout (Little's law). It opens again when it has refused none for a while.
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

  // The current interval. While the window is open, one begins with a slow write.
  private boolean measuring;
  private long beganNs;
  private int completed;
  private int expired;
  private int slow;
  private boolean anyLate;
  private long slowTimeoutsNs;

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
    boolean left = abandoned && tookNs > MIN_INTERVAL_NS;
    anyLate |= left || tookNs > timeoutNs / 2;
    if (left || tookNs > timeoutNs / TARGET_TIMEOUT_PART) {
      slow++;
      slowTimeoutsNs += left ? Math.min(tookNs, timeoutNs) : timeoutNs;
    }
  }

  /** Counts a write whose deadline has passed in the log. */
  void expired(long timeoutNs) {
    expired++;
    slow++;
    anyLate = true;
    slowTimeoutsNs += timeoutNs;
  }

  /** Called only when entries were applied, since an outage is no overload. */
  void adjust(long nowNs) {
    long elapsedNs = nowNs - beganNs;
    if (!measuring) {
      beginInterval(slow > 0, nowNs);
    } else if (completed + expired > 0
        && elapsedNs >= (limit == OPEN ? MIN_INTERVAL_NS : targetNs)) {
      resize(elapsedNs, nowNs);
      beginInterval(limit != OPEN, nowNs);
    }
  }

  private void resize(long elapsedNs, long nowNs) {
    if (isOverloaded(elapsedNs)) {
      long wantedNs = Math.max(MIN_INTERVAL_NS, slowTimeoutsNs / slow / TARGET_TIMEOUT_PART);
      // A write whose client has left shows only an upper bound of its timeout.
      targetNs = limit == OPEN ? wantedNs : Math.min(targetNs, wantedNs);
      overloadedNs = nowNs;
    } else if (limit == OPEN || isCalm(nowNs)) {
      limit = OPEN;
      return;
    }
    double fitting = (double) completed * targetNs / elapsedNs;
    // Fewer writes with none late mean a lack of CPU time or of demand, and no long queue.
    if (limit == OPEN || anyLate || fitting > limit) {
      limit = (int) Math.max(MIN_WRITES, limit == OPEN ? fitting : (limit + fitting) / 2);
    }
  }

  private boolean isOverloaded(long elapsedNs) {
    long queued = (long) pending + expired; // an expired write stays in the log
    double waitNs = (double) queued * elapsedNs / Math.max(1, completed);
    return 2 * slow > completed + expired
        && queued > MIN_WRITES
        && waitNs > slowTimeoutsNs / 2.0 / slow;
  }

  private void beginInterval(boolean measure, long nowNs) {
    measuring = measure;
    beganNs = nowNs;
    completed = 0;
    expired = 0;
    slow = 0;
    anyLate = false;
    slowTimeoutsNs = 0;
  }
}
