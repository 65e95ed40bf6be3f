package io.mooring.outage;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides every <i>hold</i>: for how long a lease, a TTL check, or the probe of an instance or a
 * node outlives its deadline. All methods are pure functions.
 *
 * <pre>
 *   kind            its group is lost, and this leader   the cluster has had an outage
 *                   has seen it alive
 *   LOCK            no hold                              no hold
 *   LEASE           5 TTLs, at most the longest hold     no hold
 *   RELAYED_LEASE   5 TTLs, at most the longest hold     the grace
 *   PROBE           the longest hold                     the grace, if its group is lost and this
 *                                                        leader has not seen it alive
 * </pre>
 *
 * <p>No leader begins a hold again (L11). The first column needs what only this leader has seen, so
 * it ends with the term. The second counts from the outage, which every member has recorded.
 *
 * <p>The <i>grace</i> lasts as if there had been a heartbeat when the outage's clients are back:
 *
 * <pre>
 *   last heartbeat  outage            deadline      clients are back          grace ends
 *   ─────┬───────────┬═══════════┬───────┬───────────────┬─────────────────────────┬────►
 *        └──────────── TTL ──────────────┘               └────────── TTL ──────────┘
 * </pre>
 *
 * <p>A {@link Pause} of the leader is no hold. It moves the deadlines themselves, those of locks
 * too, since heartbeats that came in time may be waiting unread.
 */
public final class HoldPolicy {

  /**
   * The longest hold. It covers the three minutes that Spring's Eureka client waits for a reply.
   */
  public static final long MAX_HOLD_NS = TimeUnit.MINUTES.toNanos(5);

  /** A lease is held with its group for this multiple of its TTL. */
  static final int HOLD_TTLS = 5;

  /** What has missed its deadline. */
  public enum Kind {
    /** A lease or a check on which a lock, an election or a session depends. */
    LOCK,
    /** A lease that its client renews through etcd's API, and so at any member. */
    LEASE,
    /** A lease that a member renews for each heartbeat in another protocol, as of a TTL check. */
    RELAYED_LEASE,
    /** The probe of an instance or a node, to which nothing has come back. */
    PROBE
  }

  /** What this leader has seen of a lease or a probe. */
  public enum History {
    /** No heartbeat or answer: it is from before this term. */
    INHERITED,
    /** Its grant, or heartbeats that were few or late. */
    IRREGULAR,
    /** Heartbeats that came in time, or an answer to a probe. */
    REGULAR
  }

  /**
   * A lease or a probe that has missed its deadline.
   *
   * @param ttlNs the TTL of a lease, or the interval of a probe
   * @param seenNs when it was last taken for alive, as by a heartbeat or by the start of a term
   * @param lateNs the time since its deadline
   * @param groupIsLost whether the {@link Loss} of one of its groups exceeds the share
   */
  public record Overdue(
      Kind kind, History history, long ttlNs, long seenNs, long lateNs, boolean groupIsLost) {}

  /**
   * A time in which the cluster has left clients without answers.
   *
   * @param beganNs when this member noticed it
   * @param lengthNs so far
   * @param returnNs when its clients are back; it may move while the outage lasts
   */
  public record Outage(long beganNs, long lengthNs, long returnNs) {

    // The clients of other registries do not return the moment an outage ends. They stay with one
    // member, wait minutes for its answer, and double their delay after each request that hangs.
    // So they are back when as much time has passed again as the outage lasted.

    /** One member is silent. The limit counts from the beginning: clients can turn to others. */
    static Outage ofMember(long beganNs, long untilNs) {
      long lengthNs = untilNs - beganNs;
      return new Outage(beganNs, lengthNs, beganNs + Math.min(2 * lengthNs, MAX_HOLD_NS));
    }

    /** There is no leader, or this process is paused. The limit counts from the end. */
    static Outage ofCluster(long beganNs, long untilNs) {
      long lengthNs = untilNs - beganNs;
      return new Outage(beganNs, lengthNs, untilNs + Math.min(lengthNs, MAX_HOLD_NS));
    }

    /** All members may have been down until now, for any length of time. */
    static Outage ofUnknownLength(long nowNs) {
      return new Outage(nowNs, 0, nowNs + MAX_HOLD_NS);
    }
  }

  /**
   * The last pause of a leader.
   *
   * @param lengthNs 0 if there was none
   * @param earlierNs length of the pause before, if the time that it gave was not over. Older
   *     pauses do not count, so leases end even if the process is paused again and again.
   * @param resumedNs when it ended
   * @param arrivalNs how long a renewal may take to arrive after that
   */
  public record Pause(long lengthNs, long earlierNs, long resumedNs, long arrivalNs) {

    public static final Pause NONE = new Pause(0, 0, 0, 0);

    /** Returns the pause that follows this one, and has ended now. */
    public Pause next(long nextLengthNs, long nowNs, long nextArrivalNs) {
      boolean interrupted = nowNs - nextLengthNs - resumedNs < arrivalNs;
      return new Pause(nextLengthNs, interrupted ? lengthNs : 0, nowNs, nextArrivalNs);
    }
  }

  private HoldPolicy() {}

  /**
   * Returns for how much longer something is held; 0 if it is not.
   *
   * @param outages the {@link Outages#recent recent} ones
   */
  public static long holdNs(Overdue overdue, List<Outage> outages, long nowNs) {
    if (overdue.kind == Kind.LOCK) {
      return 0;
    }
    long holdNs = 0;
    if (overdue.groupIsLost && overdue.history == History.REGULAR) {
      holdNs = Math.max(holdNs, groupHoldNs(overdue) - overdue.lateNs);
    }
    if (getsGrace(overdue)) {
      for (Outage outage : outages) {
        holdNs = Math.max(holdNs, graceNs(overdue, outage, nowNs));
      }
    }
    return holdNs;
  }

  private static long groupHoldNs(Overdue overdue) {
    return overdue.kind == Kind.PROBE
        ? MAX_HOLD_NS
        : HOLD_TTLS * Math.min(overdue.ttlNs, MAX_HOLD_NS / HOLD_TTLS);
  }

  /** The fault that silences the probes of a service may also have cut off the last leader. */
  private static boolean getsGrace(Overdue overdue) {
    return overdue.kind == Kind.PROBE
        ? overdue.groupIsLost && overdue.history == History.INHERITED
        : overdue.kind == Kind.RELAYED_LEASE;
  }

  /**
   * Only an outage that began between the last heartbeat and the deadline counts. A heartbeat after
   * its beginning shows that the client uses a member that works. An outage after the deadline is
   * not the cause, so a link that flaps cannot prolong a grace.
   */
  private static long graceNs(Overdue overdue, Outage outage, long nowNs) {
    long afterSeenNs = outage.beganNs - overdue.seenNs;
    boolean seenSince = afterSeenNs < 0 && overdue.history != History.INHERITED;
    if (seenSince || afterSeenNs > overdue.ttlNs) {
      return 0;
    }
    return outage.returnNs - nowNs + Math.min(overdue.ttlNs, MAX_HOLD_NS);
  }

  /**
   * Returns the deadline of a lease after a pause. It gets back what the pause took from it, but
   * only as far as a renewal needs to arrive. A deadline that is further away stays.
   */
  public static long deadlineAfter(Pause pause, long deadlineNs, long ttlNs) {
    if (pause.lengthNs == 0) {
      return deadlineNs;
    }
    long latestNs = pause.resumedNs + Math.min(pause.arrivalNs, ttlNs);
    long lostNs = pause.earlierNs + pause.lengthNs;
    return deadlineNs + Math.max(0, Math.min(lostNs, latestNs - deadlineNs));
  }
}
