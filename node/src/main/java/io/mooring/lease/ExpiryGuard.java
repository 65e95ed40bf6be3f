package io.mooring.lease;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a service registry from emptying itself. When a network splits or a leader stalls,
 * thousands of healthy instances miss their renewals. If all of their leases expired, nobody would
 * find them any more. So when too many leases run out together, the guard holds them: they stay,
 * and a renewal that comes late still saves its lease. Those without a renewal after {@link
 * #HOLD_NS} are taken for dead, and expire at a limited rate.
 *
 * <p>A lease runs out when less than a quarter of its TTL is left. Clients renew after a third of
 * the TTL, so healthy leases never get there, and a failure is seen before the first lease of it
 * expires. These are too many:
 *
 * <ul>
 *   <li>more than a share of all leases, at any time;
 *   <li>more than {@link #FEW} leases that have not been renewed since renewals were impossible: at
 *       a change of leader, in a pause of this process, or while its disk hung.
 * </ul>
 *
 * <p>For example, 3,000 of 10,000 instances with a TTL of 60 s lose their network. Forty seconds
 * later the first of their leases run out. When the first one should expire, 2,250 have less than
 * 15 s left, which is more than 15%.
 *
 * <p>{@link #FEW} leases or less never begin a hold, and end it once no client has come back for
 * {@link #RETURN_NS}. So dead instances disappear in time, and small clusters behave like etcd. A
 * lease that has never been renewed is not held: its user wants it to end. A new leader cannot know
 * this, and takes all older leases for renewed ones.
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop.
 */
final class ExpiryGuard {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryGuard.class);

  /** Number of leases that may always expire together. */
  static final int FEW = 1_000;

  /** How long leases are held, and how long the effects of a disturbance may last. */
  static final long HOLD_NS = TimeUnit.MINUTES.toNanos(5);

  /** When most clients are back, the others may be on their way; gRPC's first retries take this. */
  static final long RETURN_NS = TimeUnit.SECONDS.toNanos(10);

  /** Between two decisions. In the meantime all leases that are due expire, or none of them. */
  private static final long DECISION_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final DeadlineQueue queue;
  private final LeaseMeter meter;
  private final int percent;

  /** Number of leases that run out, which have the flag {@link Lessor#RUNNING_OUT}. */
  private int runningOut;

  /** Those of them that have been renewed since renewals were impossible. */
  private int renewedSince;

  /** When renewals became possible again after they had not been. */
  private long disturbedNs;

  private long decidedNs;
  private boolean holding;

  /** While holding: until when no lease expires. */
  private long holdUntilNs;

  /** While holding: when too many leases ran out last, or a late renewal came. */
  private long returningNs;

  private long saved;

  /** While holding: when the next lease may expire. */
  private long nextExpiryNs;

  /**
   * Creates the guard of a queue.
   *
   * @param percent share of the leases that may run out together; 0 to hold none
   */
  ExpiryGuard(DeadlineQueue queue, LeaseMeter meter, int percent) {
    this.queue = queue;
    this.meter = meter;
    this.percent = percent;
  }

  /** Takes note that leases could not be renewed until now. */
  void disturbed(long nowNs) {
    disturbedNs = nowNs;
    renewedSince = 0; // a lease that runs out was renewed long ago
    decidedNs = nowNs - DECISION_INTERVAL_NS; // the last decision is out of date
  }

  /** Lets go of all leases, because this member does not lead any more. */
  void reset() {
    runningOut = 0;
    renewedSince = 0;
    holding = false;
    meter.held = 0;
  }

  // The leases that run out.

  /** Returns when a lease has to be looked at: when it begins to run out, or at its deadline. */
  long lookNs(int slot) {
    return willRunOut(slot) ? runsOutNs(slot) : queue.deadlineNs(slot);
  }

  /**
   * Counts a lease if it runs out from now on. The queue is in the order of time. So when the first
   * of many leases comes to its deadline, all those that run out by then have been counted.
   */
  boolean beginsToRunOut(int slot, long nowNs) {
    if (!willRunOut(slot) || runsOutNs(slot) - nowNs > 0) {
      return false;
    }
    queue.set(slot, Lessor.RUNNING_OUT, true);
    runningOut++;
    renewedSince += renewedSinceDisturbance(slot) ? 1 : 0;
    return true;
  }

  /** Takes note that a lease is about to be renewed or removed. */
  void endsRunningOut(int slot) {
    if (queue.has(slot, Lessor.RUNNING_OUT)) {
      queue.set(slot, Lessor.RUNNING_OUT, false);
      runningOut--;
      renewedSince -= renewedSinceDisturbance(slot) ? 1 : 0;
    }
  }

  /** Returns the number of leases with less than a quarter of their TTL left. */
  int runningOut() {
    return runningOut;
  }

  /** Returns how many of them have not been renewed since renewals were impossible. */
  int missing() {
    return runningOut - renewedSince;
  }

  private boolean willRunOut(int slot) {
    return percent > 0
        && queue.has(slot, Lessor.HAS_CLIENT)
        && !queue.has(slot, Lessor.RUNNING_OUT);
  }

  private long runsOutNs(int slot) {
    return queue.deadlineNs(slot) - TimeUnit.SECONDS.toNanos(queue.ttlSeconds(slot)) / 4;
  }

  private boolean renewedSinceDisturbance(int slot) {
    long renewedNs = queue.deadlineNs(slot) - TimeUnit.SECONDS.toNanos(queue.ttlSeconds(slot));
    return queue.has(slot, Lessor.RENEWED) && renewedNs - disturbedNs > 0;
  }

  // Whether leases are held.

  /**
   * Returns whether a lease that is past its deadline, and that this member may revoke, expires.
   */
  boolean mayExpire(int slot, long nowNs) {
    if (!queue.has(slot, Lessor.HAS_CLIENT) || !isHolding(nowNs)) {
      return true;
    }
    if (nowNs - nextExpiryNs < 0) {
      return false;
    }
    // Time in which no lease was due is not made up for.
    long fromNs = nowNs - nextExpiryNs > DECISION_INTERVAL_NS ? nowNs : nextExpiryNs;
    nextExpiryNs = fromNs + TimeUnit.MINUTES.toNanos(1) / limit();
    return true;
  }

  /** Returns whether leases are held now, so that late renewals are welcome. */
  boolean isHolding(long nowNs) {
    if (percent > 0 && nowNs - decidedNs >= DECISION_INTERVAL_NS) {
      decidedNs = nowNs;
      decide(nowNs);
    }
    return holding;
  }

  /** Finds out whether the leases can be let go. Called on every tick. */
  void review(long nowNs) {
    if (holding) {
      isHolding(nowNs);
    }
  }

  private int limit() {
    return (int) Math.max(FEW, (long) queue.size() * percent / 100);
  }

  private void decide(long nowNs) {
    long savedNow = meter.saved();
    returningNs = runningOut > FEW || savedNow != saved ? nowNs : returningNs;
    saved = savedNow;
    boolean tooMany;
    if (holding && nowNs - holdUntilNs < 0) {
      tooMany = runningOut > 0 && nowNs - returningNs < RETURN_NS;
    } else {
      boolean settled = nowNs - disturbedNs >= HOLD_NS;
      tooMany = runningOut > limit() || (!settled && missing() > FEW);
    }
    if (tooMany && !holding) {
      holdUntilNs = nowNs + HOLD_NS;
      nextExpiryNs = holdUntilNs;
      LOG.warn(
          "{} of {} leases are not renewed in time: none of them expires in the next 5 minutes",
          runningOut,
          queue.size());
    } else if (!tooMany && holding) {
      LOG.info("leases expire again: {} are left that are not renewed in time", runningOut);
    }
    holding = tooMany;
    meter.held = holding ? runningOut : 0;
  }
}
