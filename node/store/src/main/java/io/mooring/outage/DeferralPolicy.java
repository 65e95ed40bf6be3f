package io.mooring.outage;

import io.mooring.base.Limits;
import io.mooring.eventloop.Clock;
import io.mooring.raft.RegionView.Contact;
import io.mooring.raft.RegionView.Cut;
import io.mooring.raft.RegionView.Region;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long to defer expiry: how long a lease, a TTL check, or the probe of an instance or
 * node outlives its deadline. Metrics call such a lease or check <i>held</i>. All methods are pure
 * functions.
 *
 * <pre>
 *   kind           its group is lost, and this leader  the cluster has had an outage
 *                  has seen it alive
 *   LOCK           not deferred                        not deferred
 *   LEASE          5 TTLs, up to MAX_DEFERRAL_NS       not deferred
 *   INSTANCE       5 TTLs, up to MAX_DEFERRAL_NS       not deferred
 *   RELAYED_LEASE  5 TTLs, up to MAX_DEFERRAL_NS       grace period
 *   PROBE          MAX_DEFERRAL_NS                     grace period, if its group is lost and
 *                                                      this leader has not seen it alive
 * </pre>
 *
 * <p>While a region is lost, everything in it except a {@code LOCK} is also deferred, for up to
 * {@link #MAX_REGION_DEFERRAL_NS}; see {@link #regionDeferralNs}.
 *
 * <p>A leader change never restarts a deferral (L11). A deferral for a lost group depends on what
 * only this leader has seen, so it lapses with the term. A deferral for an outage is measured from
 * the outage, which every member has recorded, and so is a deferral for a lost region.
 *
 * <p>The <i>grace period</i> treats the moment at which clients are expected back after the outage
 * as a heartbeat:
 *
 * <pre>
 *   last heartbeat  outage            deadline      clients are back      grace period is over
 *   ─────┬───────────┬═══════════┬───────┬───────────────┬─────────────────────────┬────►
 *        └──────────── TTL ──────────────┘               └────────── TTL ──────────┘
 * </pre>
 *
 * <p>A leader {@link Pause} is not a deferral. It moves the deadlines themselves, including those
 * of locks, because heartbeats that arrived in time may be waiting unread.
 */
public final class DeferralPolicy {

  /**
   * The longest deferral. It covers the three minutes that Spring's Eureka client waits for a
   * response.
   */
  public static final long MAX_DEFERRAL_NS = TimeUnit.MINUTES.toNanos(5);

  /** The longest deferral for a lost region. */
  public static final long MAX_REGION_DEFERRAL_NS =
      TimeUnit.SECONDS.toNanos(Limits.LOST_REGION_SECONDS);

  /** The expiry of a lease in a lost group is deferred by this many TTLs. */
  static final int DEFERRAL_TTLS = 5;

  /** How often to ask again while something {@link #awaitsContact}. */
  public static final long CONTACT_POLL_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The kind of thing that has missed its deadline. */
  public enum Kind {
    /** A lease or check that a lock, election or session depends on. */
    LOCK,
    /**
     * A lease that its client renews through the etcd API, and can therefore renew through any
     * member.
     */
    LEASE,
    /** Like {@link #LEASE}, but all of its keys are instances in the registry's own layout. */
    INSTANCE,
    /**
     * A lease that a member renews on each heartbeat received through another API, such as a TTL
     * check's.
     */
    RELAYED_LEASE,
    /** A probe of an instance or node that has received no response. */
    PROBE
  }

  /** What this leader has seen of a lease or a probe. */
  public enum History {
    /** No heartbeat or response yet; the lease or probe predates this term. */
    INHERITED,
    /** Only its grant, or heartbeats that were too few or too late. */
    IRREGULAR,
    /** Heartbeats that arrived in time, or a response to a probe. */
    REGULAR
  }

  /**
   * A lease or probe that has missed its deadline.
   *
   * @param ttlNs the lease's TTL, or the probe's interval
   * @param lastSeenNs when it was last considered alive, such as at a heartbeat or at the start of
   *     a term
   * @param lateNs the time since its deadline
   * @param groupIsLost whether the {@link FailureRatio} in one of its groups exceeds the threshold
   */
  public record Overdue(
      Kind kind, History history, long ttlNs, long lastSeenNs, long lateNs, boolean groupIsLost) {

    /** Returns a copy with a later {@link #lastSeenNs}. */
    public Overdue seenLaterBy(long ns) {
      return new Overdue(kind, history, ttlNs, lastSeenNs + ns, lateNs, groupIsLost);
    }
  }

  /**
   * The regions in which an instance may run.
   *
   * @param isGuess whether nothing says where it runs, so that these are all of the candidates
   */
  public record Location(List<Region> regions, boolean isGuess) {

    public static final Location NOWHERE = new Location(List.of(), false);
  }

  /**
   * A period during which the cluster left clients without responses.
   *
   * @param beganNs when this member noticed the outage
   * @param lengthNs its duration so far
   * @param clientsBackAtNs when its clients are expected back, which may move while the outage
   *     lasts
   */
  public record Outage(long beganNs, long lengthNs, long clientsBackAtNs) {

    // Clients of other registries do not return as soon as an outage is over. They stick to one
    // member, wait minutes for its response, and double their backoff after each request that
    // hangs. The expected delay therefore equals the outage's duration: after a 20 s outage,
    // clients are expected back 20 s after its end.

    /**
     * Returns the outage of one unresponsive member. Its clients are expected back at most {@link
     * #MAX_DEFERRAL_NS} after the outage began, because they can switch to other members.
     */
    static Outage ofMember(long beganNs, long untilNs) {
      long lengthNs = untilNs - beganNs;
      return new Outage(beganNs, lengthNs, beganNs + Math.min(2 * lengthNs, MAX_DEFERRAL_NS));
    }

    /**
     * Returns an outage in which there is no leader or this process is paused. Clients are expected
     * back at most {@link #MAX_DEFERRAL_NS} after it ended.
     */
    static Outage ofCluster(long beganNs, long untilNs) {
      long lengthNs = untilNs - beganNs;
      return new Outage(beganNs, lengthNs, untilNs + Math.min(lengthNs, MAX_DEFERRAL_NS));
    }

    /**
     * Returns an outage in which all members may have been down until now, for any length of time.
     */
    static Outage ofUnknownLength(long nowNs) {
      return new Outage(nowNs, 0, nowNs + MAX_DEFERRAL_NS);
    }
  }

  /**
   * The leader's most recent pause.
   *
   * @param lengthNs 0 if there has been no pause
   * @param previousLengthNs the length of the previous pause, if this one began within that pause's
   *     renewal window. Older pauses do not count, so leases expire even if the process is paused
   *     repeatedly
   * @param resumedNs when the process resumed
   * @param renewalWindowNs the renewal window: how long a renewal may take to arrive after the
   *     process resumed
   */
  public record Pause(long lengthNs, long previousLengthNs, long resumedNs, long renewalWindowNs) {

    public static final Pause NONE = new Pause(0, 0, 0, 0);

    /** Returns the next pause, which ended at {@code nowNs}. */
    public Pause next(long nextLengthNs, long nowNs, long nextRenewalWindowNs) {
      boolean interrupted = nowNs - nextLengthNs - resumedNs < renewalWindowNs;
      return new Pause(nextLengthNs, interrupted ? lengthNs : 0, nowNs, nextRenewalWindowNs);
    }
  }

  private DeferralPolicy() {}

  /**
   * Returns how much longer to defer expiry, or 0 not to defer it.
   *
   * @param outages the {@link OutageHistory#recent recent} outages
   */
  public static long deferralNs(Overdue overdue, List<Outage> outages, long nowNs) {
    if (overdue.kind == Kind.LOCK) {
      return 0;
    }
    long deferralNs = 0;
    if (overdue.groupIsLost && overdue.history == History.REGULAR) {
      deferralNs = Math.max(deferralNs, groupDeferralNs(overdue) - overdue.lateNs);
    }
    if (getsGracePeriod(overdue)) {
      for (Outage outage : outages) {
        deferralNs = Math.max(deferralNs, remainingGraceNs(overdue, outage, nowNs));
      }
    }
    return deferralNs;
  }

  private static long groupDeferralNs(Overdue overdue) {
    return overdue.kind == Kind.PROBE
        ? MAX_DEFERRAL_NS
        : DEFERRAL_TTLS * Math.min(overdue.ttlNs, MAX_DEFERRAL_NS / DEFERRAL_TTLS);
  }

  /**
   * Whether an outage grants a grace period. Probes can qualify too, because the fault that blocks
   * a service's probes may also have partitioned the previous leader.
   */
  private static boolean getsGracePeriod(Overdue overdue) {
    return overdue.kind == Kind.PROBE
        ? overdue.groupIsLost && overdue.history == History.INHERITED
        : overdue.kind == Kind.RELAYED_LEASE;
  }

  /**
   * Returns the remaining grace period for one outage. Only an outage that began between the last
   * heartbeat and the deadline counts. A heartbeat after the outage began shows that the client
   * uses a working member. An outage after the deadline cannot be the cause, so a flapping link
   * cannot extend a grace period.
   */
  private static long remainingGraceNs(Overdue overdue, Outage outage, long nowNs) {
    long lastSeenToOutageNs = outage.beganNs - overdue.lastSeenNs;
    boolean seenAfterOutageBegan = lastSeenToOutageNs < 0 && overdue.history != History.INHERITED;
    if (seenAfterOutageBegan || lastSeenToOutageNs > overdue.ttlNs) {
      return 0;
    }
    return outage.clientsBackAtNs - nowNs + Math.min(overdue.ttlNs, MAX_DEFERRAL_NS);
  }

  /**
   * Returns how much longer to defer an instance's expiry because its region is lost or has just
   * returned, or 0 not to defer it. The return counts as a heartbeat, with enough time for clients
   * to reconnect. An instance whose location is a guess is cleared by any sign of life during the
   * cut.
   */
  public static long regionDeferralNs(Overdue overdue, Location location, long nowNs) {
    long graceNs = Math.clamp(overdue.ttlNs, FailureRatio.RECONNECT_NS, MAX_REGION_DEFERRAL_NS);
    long deferralNs = 0;
    for (Region region : location.regions) {
      Cut cut = region.cut();
      if (cut == null || (location.isGuess && wasSeenAfter(overdue, cut.beganNs()))) {
        continue;
      }
      Long healedNs = cut.healedNs();
      if (healedNs == null) {
        deferralNs = Math.max(deferralNs, cut.beganNs() + MAX_REGION_DEFERRAL_NS - nowNs);
      } else if (!wasSeenAfter(overdue, healedNs)) {
        deferralNs = Math.max(deferralNs, healedNs + graceNs - nowNs);
      }
    }
    // A link that keeps flapping must not keep a dead instance listed forever.
    long remainingNs = MAX_REGION_DEFERRAL_NS + graceNs - overdue.lateNs;
    return overdue.kind == Kind.LOCK ? 0 : Math.max(0, Math.min(deferralNs, remainingNs));
  }

  private static boolean wasSeenAfter(Overdue overdue, long timeNs) {
    return overdue.history != History.INHERITED && overdue.lastSeenNs - timeNs > 0;
  }

  /**
   * Returns whether it is too early to tell if an instance or its region has failed. Noticing a cut
   * takes longer than a short TTL, so the region must have been heard from around the deadline.
   *
   * <p>For a lease, a ping from the preceding interval suffices, because clients renew earlier than
   * that. Expiry in a connected region therefore doesn't wait. A probe can fail the moment that a
   * cut begins, so it needs a later ping.
   */
  public static boolean awaitsContact(Overdue overdue, Location location, Clock clock) {
    if (overdue.kind == Kind.LOCK || overdue.lateNs >= MAX_DEFERRAL_NS) {
      return false;
    }
    for (Region region : location.regions) {
      Contact contact = region.contact();
      if (contact != null && !region.isLost()) {
        long marginNs = overdue.kind == Kind.PROBE ? 0 : contact.pingIntervalNs();
        if (contact.silenceNs(clock) > overdue.lateNs + marginNs) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Returns a lease's deadline after a pause. The lease gets back the time that it lost, but only
   * as much as a renewal needs to arrive. A later deadline is unchanged.
   */
  public static long deadlineAfter(Pause pause, long deadlineNs, long ttlNs) {
    if (pause.lengthNs == 0) {
      return deadlineNs;
    }
    long latestNs = pause.resumedNs + Math.min(pause.renewalWindowNs, ttlNs);
    long lostNs = pause.previousLengthNs + pause.lengthNs;
    return deadlineNs + Math.max(0, Math.min(lostNs, latestNs - deadlineNs));
  }
}
