package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * Sheds load for one class of client timeouts, by limiting the writes in flight while those clients
 * are running out of time (O14, O15). A write cannot be withdrawn from the log. If writes queue for
 * longer than the clients' timeout, the member does all its work for calls that have already
 * failed, and their retries keep the queue that long.
 *
 * <p>A write is <i>slow</i> once it has used a quarter of its timeout, and <i>late</i> once it has
 * used half. There is no limit until three conditions hold: most of this class's writes in an
 * interval are slow, the queue is so long that a new write would be late, and either the queue is
 * still growing or deadlines are being missed. A steady queue whose writes finish in time is not
 * overload. But waiting for a growing queue to miss deadlines would be too late, because an
 * overloaded member is also slow to read requests and send responses, which the queue does not
 * show.
 *
 * <p>A timeout runs from when the member read the call. A client that gives up earlier must have
 * lost time in transit, so its write is measured against half of the timeout. A smaller fraction
 * would let clients that cancel arbitrarily set the limit for the others.
 *
 * <p>Under overload, the limit is the number of writes that the member completes in a quarter of
 * the timeout (Little's law). The limit is lifted once no write has been rejected for a while.
 *
 * <p>Rejections do not prove that the overload persists, because a normal workload may need a
 * longer queue than that. The limiter therefore <i>probes</i>: it gradually permits a longer wait,
 * and returns to a quarter of the timeout when deadlines are missed or are about to be.
 *
 * <p>Confined to the Raft event loop, except for {@link #admits}.
 */
final class ConcurrencyLimiter {

  /** The lowest limit, which is enough to fill batches regardless of the clients' timeouts. */
  static final int MIN_WRITES = 64;

  private static final int UNLIMITED = Integer.MAX_VALUE;
  private static final int TARGET_TIMEOUT_DIVISOR = 4;
  private static final long MIN_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long RECOVERY_NS = TimeUnit.SECONDS.toNanos(3);

  /** A probe stops when the permitted wait reaches this fraction of the timeout. */
  private static final double MAX_WAIT_FRACTION = 7.0 / 8;

  /**
   * The duration of a probe. It is long enough that the first missed deadlines stop the probe
   * before many more follow.
   */
  private static final long PROBE_NS = TimeUnit.SECONDS.toNanos(60);

  /** The duration of a probe while the queue contains only writes with other timeouts. */
  private static final long STARVED_PROBE_NS = TimeUnit.SECONDS.toNanos(10);

  /**
   * A probe tolerates one missed deadline in 64 writes, because some clients cancel arbitrarily.
   */
  private static final int WRITES_PER_TOLERATED_MISS = 64;

  private volatile int limit = UNLIMITED;

  /** When the member was last overloaded or last rejected a write. */
  private volatile long overloadedAtNs;

  private long targetWaitNs;

  /** The timeout of the last slow write. */
  private long lastTimeoutNs;

  /** The probe's progress, from 0 to 1. */
  private double probeProgress;

  /** The longest queue since writes became slow, excluding the current interval. */
  private int previousPeakPending;

  // The current measurement interval. While there is no limit, a slow write starts one.
  private boolean measuring;
  private long beganNs;
  private int completedAllTimeouts;
  private int peakPending;
  private int completed;
  private int expired;
  private int slow;
  private boolean anyLate;
  private int missed;
  private long slowTimeoutSumNs;

  /** Returns whether to admit a write that has {@code ahead} writes in front of it. */
  boolean admits(int ahead, long nowNs) {
    if (limit == UNLIMITED || ahead < limit || hasRecovered(nowNs)) {
      return true;
    }
    overloadedAtNs = nowNs;
    return false;
  }

  private boolean hasRecovered(long nowNs) {
    return nowNs - overloadedAtNs > RECOVERY_NS;
  }

  /** Counts a write that was applied, and returns whether it was slow. */
  boolean recordApplied(long tookNs, long timeoutNs, boolean abandoned) {
    long allowedNs = abandoned ? timeoutNs / 2 : timeoutNs;
    boolean isSlow = tookNs > allowedNs / TARGET_TIMEOUT_DIVISOR;
    completed += measuring ? 1 : 0;
    if (isSlow) {
      slow++;
      slowTimeoutSumNs += allowedNs;
      lastTimeoutNs = timeoutNs;
      missed += abandoned ? 1 : 0;
      anyLate |= abandoned || tookNs > timeoutNs / 2;
    }
    return isSlow;
  }

  /** Counts a write whose deadline passed after it was proposed. */
  void recordExpired(long timeoutNs) {
    expired++;
    slow++;
    anyLate = true;
    missed++;
    lastTimeoutNs = timeoutNs;
    slowTimeoutSumNs += timeoutNs;
  }

  /**
   * Updates the limit after a batch has been applied, and returns whether measurement continues.
   *
   * @param batchWrites the number of writes in the batch, across all timeouts
   * @param pending the number of writes still pending, across all timeouts
   * @param batchPeakPending the highest number pending since the previous batch
   */
  boolean adjust(int batchWrites, int pending, int batchPeakPending, long nowNs) {
    long elapsedNs = nowNs - beganNs;
    completedAllTimeouts += batchWrites;
    peakPending = Math.max(peakPending, batchPeakPending);
    if (!measuring) {
      beginInterval(true, nowNs);
    } else if (completedAllTimeouts + expired > 0
        && elapsedNs >= (limit == UNLIMITED ? MIN_INTERVAL_NS : targetWaitNs)) {
      resize(pending, elapsedNs, nowNs);
      beginInterval(limit != UNLIMITED || slow > 0, nowNs);
    }
    return measuring;
  }

  private void resize(int pending, long elapsedNs, long nowNs) {
    if (isOverloaded(pending, elapsedNs)) {
      long newTargetNs =
          Math.max(MIN_INTERVAL_NS, slowTimeoutSumNs / slow / TARGET_TIMEOUT_DIVISOR);
      targetWaitNs = limit == UNLIMITED ? newTargetNs : Math.min(targetWaitNs, newTargetNs);
      overloadedAtNs = nowNs;
    } else if (limit == UNLIMITED || hasRecovered(nowNs)) {
      limit = UNLIMITED;
      return;
    }
    double estimatedLimit = completedAllTimeouts * advanceProbe(elapsedNs) / elapsedNs;
    // Lower throughput with no late writes indicates a lack of CPU time or demand rather than a
    // long queue, so it does not reduce the limit.
    if (limit == UNLIMITED || anyLate || estimatedLimit > limit) {
      limit =
          (int)
              Math.max(
                  MIN_WRITES, limit == UNLIMITED ? estimatedLimit : (limit + estimatedLimit) / 2);
    }
  }

  /** Advances the probe by one interval, and returns the permitted wait in nanoseconds. */
  private double advanceProbe(long elapsedNs) {
    probeProgress += (double) elapsedNs / (completed == 0 ? STARVED_PROBE_NS : PROBE_NS);
    if (limit == UNLIMITED || missed > completed / WRITES_PER_TOLERATED_MISS || probeProgress > 1) {
      probeProgress = 0;
    }
    return targetWaitNs
        + probeProgress * Math.max(0, MAX_WAIT_FRACTION * lastTimeoutNs - targetWaitNs);
  }

  private boolean isOverloaded(int pending, long elapsedNs) {
    long queued = (long) pending + expired; // an expired write stays in the log
    double waitNs = (double) queued * elapsedNs / Math.max(1, completedAllTimeouts);
    return (missed > 0 || peakPending > previousPeakPending + MIN_WRITES)
        && 2 * slow > completed + expired
        && queued > MIN_WRITES
        && waitNs > slowTimeoutSumNs / 2.0 / slow;
  }

  private void beginInterval(boolean measure, long nowNs) {
    measuring = measure;
    beganNs = nowNs;
    previousPeakPending = measure ? Math.max(previousPeakPending, peakPending) : 0;
    peakPending = 0;
    completedAllTimeouts = 0;
    completed = 0;
    expired = 0;
    slow = 0;
    anyLate = false;
    missed = 0;
    slowTimeoutSumNs = 0;
  }
}
