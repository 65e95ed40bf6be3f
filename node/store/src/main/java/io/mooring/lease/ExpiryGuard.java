package io.mooring.lease;

import com.google.protobuf.TextFormat;
import io.mooring.base.Check;
import io.mooring.eventloop.Clock;
import io.mooring.lease.LeaseKeys.Group;
import io.mooring.lease.LeaseKeys.Share;
import io.mooring.lease.LeaseKeys.Summary;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.DeferralPolicy.History;
import io.mooring.outage.DeferralPolicy.Kind;
import io.mooring.outage.DeferralPolicy.Location;
import io.mooring.outage.DeferralPolicy.Overdue;
import io.mooring.outage.FailureRatio;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.OutageHistory;
import io.mooring.raft.RegionView;
import io.mooring.raft.RegionView.Region;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import it.unimi.dsi.fastutil.objects.ObjectArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease side of the expiry guard. It tracks the leases that have missed their renewals, and
 * what {@link DeferralPolicy} needs to know about them. It does nothing until it is {@linkplain
 * #enable enabled}. A lease whose expiry is deferred is <i>held</i>, and a late renewal can still
 * save it.
 *
 * <pre>
 *             renewed on time             a quarter of                deadline passes, and
 *             for half a TTL              the TTL is left             the policy defers expiry
 *   ordinary ────────────────► regular ───────────────► running out ─────────────────► held
 *      ▲                                                      │                          │
 *      └────────────────────────── renewed ───────────────────┴──────────────────────────┘
 * </pre>
 *
 * <p>Clients renew after a third of the TTL, so a healthy lease never starts running out, and an
 * outage is detected before its first lease expires. For example, suppose that 3,000 of 10,000
 * instances with a 60 s TTL lose their network. When the first lease reaches its deadline, 2,250
 * have less than 15 s left. A {@link FailureRatio} decides whether that is too many, either among
 * all leases or under a {@link GuardedPrefix}.
 *
 * <p>Any lease can be running out, but only regular ones count toward the failure ratios, because
 * some leases, such as those of Kubernetes Events, are meant to expire. A lease's {@link Kind}
 * depends on its keys, which are read when it starts running out and again while it is held. A
 * lease whose keys are unknown is not held.
 *
 * <p>An instance's lease is also held while its region is lost, however it was renewed. It belongs
 * to the region that its instances state, and to that of the process that last renewed it. If
 * neither is known, as after a leader change, it may be in any region.
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop.
 */
final class ExpiryGuard {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryGuard.class);

  /** Minimum interval between reviews of the deferrals, and between batches of routine lookups. */
  private static final long REVIEW_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** How often a held lease's keys are reread, because its client may have acquired a lock. */
  private static final long KEYS_MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long a lease that was {@linkplain RunningOutLease#noticedLate noticed late} may wait for
   * its key lookup.
   */
  private static final long MAX_KEYS_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

  private final Clock clock;
  private final DeadlineQueue queue;
  private final LeaseMeter meter;

  /** Null while the guard is disabled, in which case no lease becomes regular. */
  private @Nullable ExpiryGuardSettings settings;

  private @Nullable LeaseKeyLookups<RunningOutLease, Summary> lookups;

  /** When each lease was last renewed, granted or inherited, indexed by slot. */
  private final LongArrayList lastSeenNs = new LongArrayList();

  /** When each lease's current streak of on-time renewals began, indexed by slot. */
  private final LongArrayList streakStartNs = new LongArrayList();

  /**
   * The region of the process that received each lease's last renewal, indexed by slot. It is ""
   * for no region, and null if unknown. The list stays empty in a cluster without regions.
   */
  private final ObjectArrayList<@Nullable String> renewedIn = new ObjectArrayList<>();

  /** The leases that have the {@link Lessor#RUNNING_OUT} flag, indexed by slot. */
  private final ObjectArrayList<@Nullable RunningOutLease> runningOut = new ObjectArrayList<>();

  private FailureRatio overallRatio = newOverallRatio(0, 0);

  /** The key groups that have at least one lease that is running out. */
  private final Map<Group, FailureRatio> groups = new LinkedHashMap<>();

  private long lastReviewNs;

  /** The number of leases that are {@link RunningOutLease#inGracePeriod}. */
  private int leasesInGracePeriod;

  private long nextWarningNs;

  /** A lease with less than a quarter of its TTL left. */
  private static final class RunningOutLease {
    final int slot;
    final long beganNs;

    /**
     * Whether the lease was regular, and therefore counts as unresponsive in the failure ratios.
     */
    boolean wasRegular;

    /**
     * Whether less than an eighth of its TTL was left when it was noticed, as happens after a clock
     * jump.
     */
    boolean noticedLate;

    /** Whether its expiry has been deferred for an outage's grace period, or for its region. */
    boolean inGracePeriod;

    /** Whether its deadline passed while a delegate might have had a renewal to report. */
    boolean isUnreported;

    long baseline;
    List<GroupContribution> contributions = List.of();

    /** Null until its keys have been read. */
    @Nullable Kind kind;

    /** See {@link Summary#regions}. */
    @Nullable Set<String> regions;

    long keysReadNs;

    RunningOutLease(int slot, long beganNs) {
      this.slot = slot;
      this.beganNs = beganNs;
    }
  }

  /** The contribution of a running-out lease to one key group. */
  private record GroupContribution(Group group, FailureRatio ratio, int keys, long baseline) {}

  ExpiryGuard(Clock clock, DeadlineQueue queue, LeaseMeter meter) {
    this.clock = clock;
    this.queue = queue;
    this.meter = meter;
  }

  /** Enables the guard. Must be called before any lease is renewed. */
  void enable(ExpiryGuardSettings newSettings) {
    settings = newSettings;
    lookups =
        new LeaseKeyLookups<>(
            ids -> newSettings.keys().lookUp(ids).onFailure(ExpiryGuard::logFailedLookup),
            lease -> queue.id(lease.slot),
            this::onKeysRead);
    nextWarningNs = clock.nowNs();
    reset();
  }

  private static void logFailedLookup(Throwable cause) {
    LOG.warn("failed to read the keys of expiring leases: {}", cause.toString());
  }

  /** Forgets all leases, because this member is no longer the leader. */
  void reset() {
    resetStates();
    lastSeenNs.clear();
    lastSeenNs.trim();
    renewedIn.clear();
    renewedIn.trim();
  }

  /** Resets all leases to the ordinary state. The caller must clear their flags. */
  void resetStates() {
    if (settings != null) {
      overallRatio = newOverallRatio(settings.percent(), settings.minLeases());
      lookups().clear();
      streakStartNs.clear();
      runningOut.clear();
      groups.clear();
      lastReviewNs = clock.nowNs();
      leasesInGracePeriod = 0;
      meter.held = 0;
    }
  }

  private static FailureRatio newOverallRatio(int percent, int minLeases) {
    return FailureRatio.ofLeases("leases", percent == 0 ? 100 : percent, minLeases);
  }

  private OutageHistory outages() {
    return Check.present(settings, "the expiry guard is off").outages();
  }

  private LeaseKeyLookups<RunningOutLease, Summary> lookups() {
    return Check.present(lookups, "the expiry guard is off");
  }

  // Lease state transitions.

  /** Records that a lease's TTL starts now. */
  void onTtlStarted(int slot, long nowNs) {
    if (settings != null) {
      if (slot >= lastSeenNs.size()) {
        lastSeenNs.size(Math.max(slot + 1, 2 * lastSeenNs.size()));
      }
      lastSeenNs.set(slot, nowNs);
    }
  }

  /**
   * Records a renewal. Must be called before the deadline is extended and {@link Lessor#RENEWED} is
   * set.
   */
  void onRenewal(int slot, long nowNs) {
    if (settings == null) {
      return;
    }
    onTtlStarted(slot, nowNs);
    boolean late = queue.hasFlag(slot, Lessor.RUNNING_OUT) || runningOutAtNs(slot) - nowNs <= 0;
    if (late || !queue.hasFlag(slot, Lessor.RENEWED)) {
      resetState(slot, true);
      ensureSlot(slot);
      streakStartNs.set(slot, nowNs);
    } else if (!queue.hasFlag(slot, Lessor.REGULAR)
        && nowNs - streakStartNs.getLong(slot) >= ttlNs(slot) / 2) {
      queue.setFlag(slot, Lessor.REGULAR, true);
      overallRatio.addHealthy(1);
    }
  }

  /**
   * Like {@link #onRenewal}, for one that a delegate served earlier. A delayed report must not make
   * the lease seem irregular, or it would lose its deferral just as a partition heals.
   */
  void onReportedRenewal(int slot, long renewedNs, long nowNs) {
    if (queue.hasFlag(slot, Lessor.RUNNING_OUT)) {
      if (nowNs - renewedNs >= ttlNs(slot) / 4 * 3) {
        onTtlStarted(slot, renewedNs);
        return; // it is still running out
      }
      if (runningOutAtNs(slot) - renewedNs > 0) {
        resetState(slot, true);
      }
    }
    onRenewal(slot, renewedNs);
  }

  /** Records that a lease is past its deadline, but a delegate may have renewed it. */
  void onUnreported(int slot) {
    if (queue.hasFlag(slot, Lessor.RUNNING_OUT)) {
      runningOut(slot).isUnreported = true;
    }
  }

  /** Records which process received the renewals of these leases. */
  void onRenewedThrough(long processId, int[] slots) {
    if (settings == null) {
      return;
    }
    // A process that is shutting down still completes its requests. Such a renewal doesn't show
    // that the client has found a working member, so it must not forfeit the grace period.
    Long unavailableSinceNs = outages().unavailableSinceNs(processId);
    for (int i = 0; unavailableSinceNs != null && i < slots.length; i++) {
      if (slots[i] != DeadlineQueue.NOT_FOUND) {
        lastSeenNs.set(slots[i], Math.min(lastSeenNs.getLong(slots[i]), unavailableSinceNs));
      }
    }
    RegionView view = outages().regions();
    if (view.regions().isEmpty() && renewedIn.isEmpty()) {
      return;
    }
    String region = view.regionByProcess().getOrDefault(processId, "");
    for (int slot : slots) {
      if (slot >= renewedIn.size()) {
        renewedIn.size(Math.max(slot + 1, 2 * renewedIn.size()));
      }
      if (slot != DeadlineQueue.NOT_FOUND) {
        renewedIn.set(slot, region);
      }
    }
  }

  private void ensureSlot(int slot) {
    if (slot >= streakStartNs.size()) {
      streakStartNs.size(Math.max(slot + 1, 2 * streakStartNs.size()));
      runningOut.size(streakStartNs.size());
    }
  }

  /** Records that a lease is about to be removed from the queue. */
  void onRemoval(int slot) {
    resetState(slot, false);
    if (slot < renewedIn.size()) {
      renewedIn.set(slot, null);
    }
  }

  /** Resets a lease to the ordinary state. */
  private void resetState(int slot, boolean keepsKeys) {
    if (queue.hasFlag(slot, Lessor.RUNNING_OUT)) {
      RunningOutLease lease = runningOut(slot);
      runningOut.set(slot, null);
      lookups().cancel(lease);
      if (lease.inGracePeriod) {
        leasesInGracePeriod--;
      }
      leaveRatios(lease, keepsKeys);
    } else if (queue.hasFlag(slot, Lessor.REGULAR)) {
      overallRatio.addHealthy(-1);
    }
    queue.setFlag(slot, Lessor.REGULAR | Lessor.RUNNING_OUT, false);
  }

  private void leaveRatios(RunningOutLease lease, boolean keepsKeys) {
    if (lease.wasRegular) {
      overallRatio.removeUnresponsive(1, lease.baseline);
    }
    lease.contributions.forEach(contribution -> leaveGroup(contribution, keepsKeys));
    lease.wasRegular = false;
    lease.contributions = List.of();
  }

  /**
   * Returns when a lease must next be checked: when it starts running out, or else at its deadline.
   */
  long nextCheckNs(int slot) {
    return mayRunOut(slot) ? runningOutAtNs(slot) : queue.deadlineNs(slot);
  }

  private boolean mayRunOut(int slot) {
    return settings != null && !queue.hasFlag(slot, Lessor.RUNNING_OUT);
  }

  /**
   * Marks a lease as running out if it has just reached that point, and returns whether it did. The
   * queue is processed in time order, so when the first of many leases reaches its deadline, all
   * leases that are running out by then have been counted.
   */
  boolean tryMarkRunningOut(int slot, long nowNs) {
    if (!mayRunOut(slot) || runningOutAtNs(slot) - nowNs > 0) {
      return false;
    }
    RunningOutLease lease = new RunningOutLease(slot, nowNs);
    lease.noticedLate = queue.deadlineNs(slot) - nowNs < ttlNs(slot) / 8;
    lease.wasRegular = queue.hasFlag(slot, Lessor.REGULAR);
    if (lease.wasRegular) {
      lease.baseline = overallRatio.addUnresponsive(1);
    }
    queue.setFlag(slot, Lessor.REGULAR, false);
    queue.setFlag(slot, Lessor.RUNNING_OUT, true);
    ensureSlot(slot);
    runningOut.set(slot, lease);
    lookups().addUrgent(lease);
    return true;
  }

  private RunningOutLease runningOut(int slot) {
    return Check.present(runningOut.get(slot), "the lease is not tracked as running out");
  }

  private long runningOutAtNs(int slot) {
    return queue.deadlineNs(slot) - ttlNs(slot) / 4;
  }

  private long ttlNs(int slot) {
    return TimeUnit.SECONDS.toNanos(queue.ttlSeconds(slot));
  }

  // Keys of leases that are running out.

  private void onKeysRead(RunningOutLease lease, Summary keys) {
    if (lease.kind != null) {
      keys.shares().forEach(this::resizeGroup); // instances may have been replaced
    } else if (lease.wasRegular && !keys.shares().isEmpty()) {
      lease.contributions = keys.shares().stream().map(this::joinGroup).toList();
    }
    lease.kind = keys.kind();
    lease.regions = keys.regions();
    lease.keysReadNs = clock.nowNs();
    if (keys.kind() == Kind.LOCK) {
      queue.ensureDueBy(lease.slot, queue.deadlineNs(lease.slot));
    }
  }

  private GroupContribution joinGroup(Share share) {
    FailureRatio ratio = groups.computeIfAbsent(share.group(), ExpiryGuard::newGroupRatio);
    ratio.resize(share.groupKeys());
    return new GroupContribution(
        share.group(), ratio, share.keys(), ratio.addUnresponsive(share.keys()));
  }

  private void resizeGroup(Share share) {
    FailureRatio ratio = groups.get(share.group());
    if (ratio != null) {
      ratio.resize(share.groupKeys());
    }
  }

  private static FailureRatio newGroupRatio(Group group) {
    String description = "keys under " + TextFormat.escapeBytes(group.prefix());
    return FailureRatio.ofLeases(description, group.rule().percent(), 1);
  }

  private void leaveGroup(GroupContribution contribution, boolean keepsKeys) {
    contribution.ratio.removeUnresponsive(contribution.keys, contribution.baseline);
    contribution.ratio.addHealthy(keepsKeys ? contribution.keys : 0);
    if (contribution.ratio.unresponsiveCount() == 0) {
      contribution.ratio.updateDeferral(clock.nowNs()); // logs the end of a deferral
      groups.remove(contribution.group);
    }
  }

  // Deferral decisions.

  /**
   * Returns how much longer to defer the expiry of a lease that is past its deadline, or 0 not to
   * defer it.
   */
  long deferralNs(int slot, long nowNs) {
    RunningOutLease lease = queue.hasFlag(slot, Lessor.RUNNING_OUT) ? runningOut(slot) : null;
    if (lease == null || lease.kind == null) {
      return 0;
    }
    Kind kind = lease.kind;
    long deferralNs = regionDeferralNs(lease, kind, nowNs);
    if (deferralNs == 0) {
      boolean groupIsLost = lease.wasRegular && isInLostGroup(lease, nowNs);
      deferralNs = policyDeferralNs(lease, kind, groupIsLost, nowNs);
      if (deferralNs > 0 && !groupIsLost && !lease.inGracePeriod) {
        startGracePeriod(lease, nowNs);
      }
    }
    if (deferralNs > 0 && nowNs - lease.keysReadNs >= KEYS_MAX_AGE_NS) {
      lookups().addRoutine(lease);
    }
    return deferralNs;
  }

  private long regionDeferralNs(RunningOutLease lease, Kind kind, long nowNs) {
    Location location = locate(lease.slot, lease.regions);
    Overdue overdue = overdue(lease, kind, false, nowNs);
    long deferralNs = DeferralPolicy.regionDeferralNs(overdue, location, nowNs);
    if (deferralNs == 0) {
      boolean waits = DeferralPolicy.awaitsContact(overdue, location, clock);
      return waits ? DeferralPolicy.CONTACT_POLL_NS : 0;
    }
    // The cut explains this lease, so it must not make its service look lost in other regions.
    leaveRatios(lease, true);
    countAsHeld(lease);
    return deferralNs;
  }

  /** See {@link Summary#regions} for {@code stated}. */
  private Location locate(int slot, @Nullable Set<String> stated) {
    RegionView view = outages().regions();
    if (stated == null || view.regions().isEmpty()) {
      return Location.NOWHERE;
    }
    String renewed = slot < renewedIn.size() ? renewedIn.get(slot) : null;
    Set<String> names = new HashSet<>(stated);
    if (renewed != null) {
      names.add(renewed);
    }
    List<Region> regions = view.named(names);
    boolean isGuess = regions.isEmpty() && renewed == null;
    return new Location(isGuess ? view.regions() : regions, isGuess);
  }

  private boolean isInLostGroup(RunningOutLease lease, long nowNs) {
    boolean lost = overallRatio.updateDeferral(nowNs);
    for (GroupContribution contribution : lease.contributions) {
      lost |= contribution.ratio.updateDeferral(nowNs);
    }
    return lost;
  }

  private long policyDeferralNs(RunningOutLease lease, Kind kind, boolean groupIsLost, long nowNs) {
    Overdue overdue = overdue(lease, kind, groupIsLost, nowNs);
    long deferralNs = DeferralPolicy.deferralNs(overdue, outages().recent(), nowNs);
    if (deferralNs == 0 && lease.isUnreported) {
      // The delegate's outage may have been noticed more than a TTL after the last known heartbeat.
      Overdue renewed = overdue.seenLaterBy(ttlNs(lease.slot));
      return DeferralPolicy.deferralNs(renewed, outages().recent(), nowNs);
    }
    return deferralNs;
  }

  private Overdue overdue(RunningOutLease lease, Kind kind, boolean groupIsLost, long nowNs) {
    int slot = lease.slot;
    History history = lease.wasRegular ? History.REGULAR : History.IRREGULAR;
    return new Overdue(
        kind,
        queue.hasFlag(slot, Lessor.INHERITED) ? History.INHERITED : history,
        ttlNs(slot),
        lastSeenNs.getLong(slot),
        nowNs - queue.deadlineNs(slot),
        groupIsLost);
  }

  private void countAsHeld(RunningOutLease lease) {
    if (!lease.inGracePeriod) {
      lease.inGracePeriod = true;
      leasesInGracePeriod++;
    }
  }

  private void startGracePeriod(RunningOutLease lease, long nowNs) {
    countAsHeld(lease);
    if (nowNs - nextWarningNs >= 0) {
      nextWarningNs = nowNs + DeferralPolicy.MAX_DEFERRAL_NS;
      LOG.warn(
          "some instances have sent no heartbeat since a member became unresponsive or the leader"
              + " was lost; deferring their expiry for up to 5 minutes plus one TTL");
    }
  }

  /**
   * Returns whether expiry must wait for a key lookup, because the lease may qualify for a grace
   * period or be in a lost region, and there has been no time to read its keys. A lease that was
   * noticed on time never waits.
   */
  boolean awaitsKeys(int slot, long nowNs) {
    if (!queue.hasFlag(slot, Lessor.RUNNING_OUT)) {
      return false;
    }
    RunningOutLease lease = runningOut(slot);
    return lease.noticedLate
        && lease.kind == null
        && nowNs - lease.beganNs < MAX_KEYS_WAIT_NS
        && (policyDeferralNs(lease, Kind.RELAYED_LEASE, false, nowNs) > 0
            || outages().regions().regions().stream().anyMatch(region -> region.cut() != null));
  }

  /** Returns the slots of all leases that are running out, or none if no lease is held. */
  IntStream deferralCandidates() {
    return IntStream.range(0, meter.held == 0 ? 0 : runningOut.size())
        .filter(slot -> runningOut.get(slot) != null);
  }

  /** Records that a held lease is about to be renewed. */
  void onLateRenewal(int slot, long nowNs) {
    meter.renewedWhileDeferred.increment();
    RunningOutLease lease = runningOut(slot);
    if (lease.wasRegular) {
      overallRatio.recordLateRenewal(nowNs);
      lease.contributions.forEach(contribution -> contribution.ratio.recordLateRenewal(nowNs));
    }
  }

  /**
   * Starts key lookups, and ends deferrals that are over. Called after the due leases have been
   * processed.
   */
  void review(long nowNs) {
    if (settings == null || nowNs - lastReviewNs < REVIEW_INTERVAL_NS) {
      return;
    }
    lastReviewNs = nowNs;
    lookups().startNextBatch();
    int heldInGroups = 0; // a lease counts once in each of its groups
    for (FailureRatio ratio : groups.values()) {
      heldInGroups +=
          ratio.isDeferring() && ratio.updateDeferral(nowNs) ? ratio.unresponsiveCount() : 0;
    }
    boolean defersAll = overallRatio.isDeferring() && overallRatio.updateDeferral(nowNs);
    int leases = overallRatio.unresponsiveCount();
    int heldWithGroups = defersAll ? leases : Math.min(leases, heldInGroups);
    meter.held = Math.max(heldWithGroups, leasesInGracePeriod); // a lease may be in both counts
  }
}
