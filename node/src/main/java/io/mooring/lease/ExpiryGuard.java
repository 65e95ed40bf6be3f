package io.mooring.lease;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a service registry from emptying itself. When a network splits or a leader stalls,
 * thousands of healthy instances miss their renewals. If all of their leases expired, nobody would
 * find them any more. So when too many leases run out together, the guard holds them: they stay,
 * and a renewal that comes late still saves its lease. Those without a renewal after {@link
 * ExpiryHold#HOLD_NS} are taken for dead, and expire at a limited rate.
 *
 * <p>A lease runs out when less than a quarter of its TTL is left. Clients renew after a third of
 * the TTL, so healthy leases never get there, and a failure is seen before the first lease of it
 * expires. These are too many:
 *
 * <ul>
 *   <li>more than a share of all leases, at any time;
 *   <li>more than {@link #FEW} leases that have not been renewed since renewals were impossible: at
 *       a change of leader, in a pause of this process, or while its disk hung;
 *   <li>more than a share of the keys under a prefix, see {@link PrefixGuard}.
 * </ul>
 *
 * <p>For example, 3,000 of 10,000 instances with a TTL of 60 s lose their network. Forty seconds
 * later the first of their leases run out. When the first one should expire, 2,250 have less than
 * 15 s left, which is more than 15%.
 *
 * <p>{@link #FEW} leases or less never begin a hold of all leases, and end it once no client has
 * come back for {@link ExpiryHold#RETURN_NS}. So dead instances disappear in time, and small
 * clusters behave like etcd. A lease that has never been renewed is not held: its user wants it to
 * end. A new leader cannot know this, and takes all older leases for renewed ones.
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop.
 */
final class ExpiryGuard {

  /** Number of leases that may always expire together. */
  static final int FEW = 1_000;

  /** How long the effects of a disturbance may last. */
  private static final long SETTLE_NS = TimeUnit.MINUTES.toNanos(5);

  /** How long after its deadline a lease may wait for the look-ups of {@link PrefixGuard}. */
  private static final long LOOKUP_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

  /** Between two decisions. In the meantime all leases that are due expire, or none of them. */
  private static final long DECISION_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final DeadlineQueue queue;
  private final LeaseMeter meter;
  private final int percent;
  private final ExpiryHold all = new ExpiryHold("leases");

  /** Null unless prefixes are guarded. */
  private @Nullable PrefixGuard prefixes;

  /** Number of leases that run out, which have the flag {@link Lessor#RUNNING_OUT}. */
  private int runningOut;

  /** Those of them that have been renewed since renewals were impossible. */
  private int renewedSince;

  /** When renewals became possible again after they had not been. */
  private long disturbedNs;

  private long decidedNs;

  /**
   * Creates the guard of a queue.
   *
   * @param percent share of the leases that may run out together; 0 for no limit
   */
  ExpiryGuard(DeadlineQueue queue, LeaseMeter meter, int percent) {
    this.queue = queue;
    this.meter = meter;
    this.percent = percent;
  }

  /** Adds the shares of prefixes, before any lease runs out. */
  void add(PrefixGuard guard) {
    prefixes = guard;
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
    all.reset();
    meter.held = 0;
    if (prefixes != null) {
      prefixes.reset();
    }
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
    if (prefixes != null) {
      prefixes.beginsToRunOut(slot, queue.id(slot));
    }
    return true;
  }

  /** Takes note that a lease is about to be renewed or removed. */
  void endsRunningOut(int slot) {
    if (queue.has(slot, Lessor.RUNNING_OUT)) {
      queue.set(slot, Lessor.RUNNING_OUT, false);
      runningOut--;
      renewedSince -= renewedSinceDisturbance(slot) ? 1 : 0;
      if (prefixes != null) {
        prefixes.endsRunningOut(slot);
      }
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
    return (percent > 0 || prefixes != null)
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
    if (!queue.has(slot, Lessor.RUNNING_OUT)) {
      return true; // it has never been renewed, or the guard is off
    }
    decideIfDue(nowNs);
    PrefixGuard guard = prefixes;
    boolean allowed =
        guard == null || (!awaitsKeys(guard, slot, nowNs) && guard.allowsExpiry(slot, nowNs));
    if (!allowed || !all.allowsExpiry(nowNs)) {
      return false;
    }
    all.expired(nowNs, 1, limit());
    if (guard != null) {
      guard.expired(slot, nowNs);
    }
    return true;
  }

  /** Returns whether a lease that is past its deadline is held, so that a renewal is welcome. */
  boolean holds(int slot, long nowNs) {
    decideIfDue(nowNs);
    PrefixGuard guard = prefixesOf(slot);
    return all.isHolding()
        || (guard != null && (awaitsKeys(guard, slot, nowNs) || guard.holds(slot, nowNs)));
  }

  /** Takes note that a lease which is held is about to be renewed. */
  void saved(int slot, long nowNs) {
    meter.saved.increment();
    all.saved(nowNs);
    PrefixGuard guard = prefixesOf(slot);
    if (guard != null) {
      guard.saved(slot, nowNs);
    }
  }

  /** Goes on with what no single lease causes. Called after the due leases, on every tick. */
  void review(long nowNs) {
    if (all.isHolding() || (prefixes != null && (prefixes.isHolding() || meter.held > 0))) {
      decideIfDue(nowNs);
    }
    if (prefixes != null) {
      prefixes.lookUp();
    }
  }

  private @Nullable PrefixGuard prefixesOf(int slot) {
    return queue.has(slot, Lessor.RUNNING_OUT) ? prefixes : null;
  }

  /** A lease that runs out alone need not wait for its keys: no prefix would hold it. */
  private boolean awaitsKeys(PrefixGuard guard, int slot, long nowNs) {
    return runningOut > 1
        && nowNs - queue.deadlineNs(slot) < LOOKUP_WAIT_NS
        && guard.isUndecided(slot, nowNs);
  }

  private int limit() {
    return (int) Math.max(FEW, (long) queue.size() * percent / 100);
  }

  private void decideIfDue(long nowNs) {
    if (nowNs - decidedNs < DECISION_INTERVAL_NS) {
      return;
    }
    decidedNs = nowNs;
    if (percent > 0) {
      boolean settled = nowNs - disturbedNs >= SETTLE_NS;
      boolean tooMany = runningOut > limit() || (!settled && missing() > FEW);
      all.decide(nowNs, runningOut, queue.size(), tooMany, runningOut <= FEW);
    }
    int heldByPrefixes = prefixes == null ? 0 : prefixes.review(nowNs);
    meter.held = all.isHolding() ? runningOut : Math.min(runningOut, heldByPrefixes);
  }
}
