package io.mooring.raft;

import java.util.concurrent.TimeUnit;

/**
 * Limits the writes under way while the clients with some timeout run out of time (O14, O15). A
 * write in the log cannot be withdrawn. So a queue that is longer than the clients' timeout does
 * all its work for calls that have ended, and their retries keep it that long.
 *
 * <p>A write is <i>slow</i> after a quarter of its timeout, and <i>late</i> after half of it. The
 * window has no limit until most of its writes in an interval are slow, so many wait that a new one
 * would be late, and either the queue still grows or deadlines are missed. A steady queue whose
 * writes end in time is no overload. Waiting for a growing one to miss deadlines would be too late:
 * an overloaded member is also slow to read and to reply, which the queue does not show.
 *
 * <p>A timeout runs from when the member has read the call. A client that leaves before it has
 * passed has lost time on the way, so its write counts with half of it. It never counts with less,
 * or clients that cancel at will would decide for the others.
 *
 * <p>The window then admits as many writes as the member completes in a quarter of the timeout
 * (Little's law). It opens again when it has refused none for a while.
 *
 * <p>Refusals do not prove that the overload lasts: an ordinary load may need a longer queue than
 * that. So the window <i>probes</i>: it slowly permits a longer wait, and returns to the quarter
 * when deadlines are missed, or just before they would be.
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

  /** A probe ends at this fraction of the timeout. */
  private static final double MAX_WAIT_FRACTION = 7.0 / 8;

  /** The length of a probe: so long that the first missed deadlines end it before many follow. */
  private static final long PROBE_NS = TimeUnit.SECONDS.toNanos(60);

  /** Its length while writes with other timeouts make up the whole queue. */
  private static final long STARVED_PROBE_NS = TimeUnit.SECONDS.toNanos(10);

  /** A probe outlasts the loss of this part of the writes, since some clients cancel at will. */
  private static final int TOLERATED_MISSES_PART = 64;

  private volatile int limit = OPEN;

  /** When the member was last overloaded, or a write was refused. */
  private volatile long overloadedNs;

  private long targetNs;

  /** The timeout of the last slow write. */
  private long lastTimeoutNs;

  /** How far the probe has come, from 0 to 1. */
  private double probeProgress;

  /** The longest queue since writes have begun to be slow, before the current interval. */
  private int formerMostPending;

  // The current interval. While the window is open, one begins with a slow write.
  private boolean measuring;
  private long beganNs;
  private int completedOfAll;
  private int mostPending;
  private int completed;
  private int expired;
  private int slow;
  private boolean anyLate;
  private int missed;
  private long slowTimeoutsNs;

  /** Returns whether a further write may follow so many. */
  boolean admits(int ahead, long nowNs) {
    if (limit == OPEN || ahead < limit || isCalm(nowNs)) {
      return true;
    }
    overloadedNs = nowNs;
    return false;
  }

  private boolean isCalm(long nowNs) {
    return nowNs - overloadedNs > CALM_NS;
  }

  /** Counts a write that was applied, and returns whether it was slow. */
  boolean applied(long tookNs, long timeoutNs, boolean abandoned) {
    long allowedNs = abandoned ? timeoutNs / 2 : timeoutNs;
    boolean isSlow = tookNs > allowedNs / TARGET_TIMEOUT_PART;
    completed += measuring ? 1 : 0;
    if (isSlow) {
      slow++;
      slowTimeoutsNs += allowedNs;
      lastTimeoutNs = timeoutNs;
      missed += abandoned ? 1 : 0;
      anyLate |= abandoned || tookNs > timeoutNs / 2;
    }
    return isSlow;
  }

  /** Counts a write whose deadline has passed in the log. */
  void expired(long timeoutNs) {
    expired++;
    slow++;
    anyLate = true;
    missed++;
    lastTimeoutNs = timeoutNs;
    slowTimeoutsNs += timeoutNs;
  }

  /**
   * Follows a batch that was applied, and returns whether the window still measures.
   *
   * @param batchWrites how many writes it had, of all timeouts
   * @param pending the writes that are left, of all timeouts
   * @param batchMostPending the most that were pending since the batch before
   */
  boolean adjust(int batchWrites, int pending, int batchMostPending, long nowNs) {
    long elapsedNs = nowNs - beganNs;
    completedOfAll += batchWrites;
    mostPending = Math.max(mostPending, batchMostPending);
    if (!measuring) {
      beginInterval(true, nowNs);
    } else if (completedOfAll + expired > 0
        && elapsedNs >= (limit == OPEN ? MIN_INTERVAL_NS : targetNs)) {
      resize(pending, elapsedNs, nowNs);
      beginInterval(limit != OPEN || slow > 0, nowNs);
    }
    return measuring;
  }

  private void resize(int pending, long elapsedNs, long nowNs) {
    if (isOverloaded(pending, elapsedNs)) {
      long wantedNs = Math.max(MIN_INTERVAL_NS, slowTimeoutsNs / slow / TARGET_TIMEOUT_PART);
      targetNs = limit == OPEN ? wantedNs : Math.min(targetNs, wantedNs);
      overloadedNs = nowNs;
    } else if (limit == OPEN || isCalm(nowNs)) {
      limit = OPEN;
      return;
    }
    double fitting = completedOfAll * probe(elapsedNs) / elapsedNs;
    // Fewer writes with none late mean a lack of CPU time or of demand, and no long queue.
    if (limit == OPEN || anyLate || fitting > limit) {
      limit = (int) Math.max(MIN_WRITES, limit == OPEN ? fitting : (limit + fitting) / 2);
    }
  }

  /** Advances the probe by an interval, and returns the wait that it permits, in nanoseconds. */
  private double probe(long elapsedNs) {
    probeProgress += (double) elapsedNs / (completed == 0 ? STARVED_PROBE_NS : PROBE_NS);
    if (limit == OPEN || missed > completed / TOLERATED_MISSES_PART || probeProgress > 1) {
      probeProgress = 0;
    }
    return targetNs + probeProgress * Math.max(0, MAX_WAIT_FRACTION * lastTimeoutNs - targetNs);
  }

  private boolean isOverloaded(int pending, long elapsedNs) {
    long queued = (long) pending + expired; // an expired write stays in the log
    double waitNs = (double) queued * elapsedNs / Math.max(1, completedOfAll);
    return (missed > 0 || mostPending > formerMostPending + MIN_WRITES)
        && 2 * slow > completed + expired
        && queued > MIN_WRITES
        && waitNs > slowTimeoutsNs / 2.0 / slow;
  }

  private void beginInterval(boolean measure, long nowNs) {
    measuring = measure;
    beganNs = nowNs;
    formerMostPending = measure ? Math.max(formerMostPending, mostPending) : 0;
    mostPending = 0;
    completedOfAll = 0;
    completed = 0;
    expired = 0;
    slow = 0;
    anyLate = false;
    missed = 0;
    slowTimeoutsNs = 0;
  }
}
