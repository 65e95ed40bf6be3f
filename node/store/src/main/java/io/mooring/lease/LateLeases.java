package io.mooring.lease;

import com.google.protobuf.TextFormat;
import io.mooring.base.Check;
import io.mooring.eventloop.Clock;
import io.mooring.lease.LeaseKeys.Group;
import io.mooring.lease.LeaseKeys.Share;
import io.mooring.lease.LeaseKeys.Summary;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.HoldPolicy;
import io.mooring.outage.HoldPolicy.History;
import io.mooring.outage.HoldPolicy.Kind;
import io.mooring.outage.Loss;
import io.mooring.outage.Outages;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import it.unimi.dsi.fastutil.objects.ObjectArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease side of the expiry guard. It tracks the leases that have missed their renewals, and
 * what {@link HoldPolicy} needs to know about them. It does nothing until it is {@linkplain #enable
 * enabled}. A lease whose expiry is deferred is <i>held</i>, and a late renewal can still save it.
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
 * have less than 15 s left. A {@link Loss} decides whether that is too many, either among all
 * leases or under a {@link GuardedPrefix}.
 *
 * <p>Any lease can be running out, but only regular ones count toward the loss, because some
 * leases, such as those of Kubernetes Events, are meant to expire. A lease's {@link Kind} depends
 * on its keys, which are read when it starts running out and again while it is held. A lease whose
 * keys are unknown is not held.
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop.
 */
final class LateLeases {

  private static final Logger LOG = LoggerFactory.getLogger(LateLeases.class);

  /** Minimum interval between reviews of the deferrals, and between batches of routine lookups. */
  private static final long REVIEW_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A held lease's keys are reread at this age, because its client may have acquired a lock. */
  private static final long KEYS_MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1);

  /**
   * How long a lease that was {@linkplain RunningOut#noticedLate noticed late} may wait for its key
   * lookup.
   */
  private static final long KEYS_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

  private final Clock clock;
  private final DeadlineQueue queue;
  private final LeaseMeter meter;

  /** Null while the guard is disabled, in which case no lease becomes regular. */
  private @Nullable GuardSettings settings;

  private @Nullable KeyLookups<RunningOut> lookups;

  /** When each lease was last renewed, granted or inherited, indexed by slot. */
  private final LongArrayList seenNs = new LongArrayList();

  /** When each lease's current streak of on-time renewals began, indexed by slot. */
  private final LongArrayList seriesStartNs = new LongArrayList();

  /** The leases that have the {@link Lessor#RUNNING_OUT} flag, indexed by slot. */
  private final ObjectArrayList<@Nullable RunningOut> runningOut = new ObjectArrayList<>();

  private Loss all = allLeases(0, 0);

  /** The key groups that have at least one lease that is running out. */
  private final Map<Group, Loss> groups = new LinkedHashMap<>();

  private long reviewedNs;

  /** The number of leases that are {@link RunningOut#inGrace}. */
  private int leasesInGrace;

  private long quietUntilNs;

  /** A lease with less than a quarter of its TTL left. */
  private static final class RunningOut {
    final int slot;
    final long beganNs;

    /** Whether the lease was regular, and therefore counts toward the loss in its groups. */
    boolean counted;

    /**
     * Whether less than an eighth of its TTL was left when it was noticed, as happens after a clock
     * jump.
     */
    boolean noticedLate;

    /** Whether its expiry has been deferred for the grace period after an outage. */
    boolean inGrace;

    long baseline;
    List<Part> parts = List.of();

    /** Null until its keys have been read. */
    @Nullable Kind kind;

    long keysReadNs;

    RunningOut(int slot, long beganNs) {
      this.slot = slot;
      this.beganNs = beganNs;
    }
  }

  /** The contribution of a running-out lease to one key group. */
  private record Part(Group group, Loss loss, int keys, long baseline) {}

  LateLeases(Clock clock, DeadlineQueue queue, LeaseMeter meter) {
    this.clock = clock;
    this.queue = queue;
    this.meter = meter;
  }

  /** Enables the guard. Must be called before any lease is renewed. */
  void enable(GuardSettings enabled) {
    settings = enabled;
    lookups = new KeyLookups<>(enabled.keys(), lease -> queue.id(lease.slot), this::keysFound);
    quietUntilNs = clock.nowNs();
    reset();
  }

  /** Forgets all leases, because this member is no longer the leader. */
  void reset() {
    forgetStates();
    seenNs.clear();
    seenNs.trim();
  }

  /** Resets all leases to the ordinary state. The caller must clear their flags. */
  void forgetStates() {
    if (settings != null) {
      all = allLeases(settings.percent(), settings.minLeases());
      lookups().clear();
      seriesStartNs.clear();
      runningOut.clear();
      groups.clear();
      reviewedNs = clock.nowNs();
      leasesInGrace = 0;
      meter.held = 0;
    }
  }

  private static Loss allLeases(int percent, int minLeases) {
    return Loss.ofLeases("leases", percent == 0 ? 100 : percent, minLeases);
  }

  private Outages outages() {
    return Check.present(settings, "the expiry guard is off").outages();
  }

  private KeyLookups<RunningOut> lookups() {
    return Check.present(lookups, "the expiry guard is off");
  }

  // Lease state transitions.

  /** Records that a lease's TTL starts now. */
  void started(int slot, long nowNs) {
    if (settings != null) {
      if (slot >= seenNs.size()) {
        seenNs.size(Math.max(slot + 1, 2 * seenNs.size()));
      }
      seenNs.set(slot, nowNs);
    }
  }

  /**
   * Records a renewal. Must be called before the deadline is extended and {@link Lessor#RENEWED} is
   * set.
   */
  void renewing(int slot, long nowNs) {
    if (settings == null) {
      return;
    }
    started(slot, nowNs);
    boolean late = queue.has(slot, Lessor.RUNNING_OUT) || runsOutNs(slot) - nowNs <= 0;
    if (late || !queue.has(slot, Lessor.RENEWED)) {
      forget(slot, true);
      ensureSlot(slot);
      seriesStartNs.set(slot, nowNs);
    } else if (!queue.has(slot, Lessor.REGULAR)
        && nowNs - seriesStartNs.getLong(slot) >= ttlNs(slot) / 2) {
      queue.set(slot, Lessor.REGULAR, true);
      all.addHealthy(1);
    }
  }

  private void ensureSlot(int slot) {
    if (slot >= seriesStartNs.size()) {
      seriesStartNs.size(Math.max(slot + 1, 2 * seriesStartNs.size()));
      runningOut.size(seriesStartNs.size());
    }
  }

  /** Records that a lease is about to be removed from the queue. */
  void removing(int slot) {
    forget(slot, false);
  }

  /** Resets a lease to the ordinary state. */
  private void forget(int slot, boolean keepsKeys) {
    if (queue.has(slot, Lessor.RUNNING_OUT)) {
      RunningOut lease = runningOut(slot);
      runningOut.set(slot, null);
      lookups().cancel(lease);
      if (lease.counted) {
        all.remove(1, lease.baseline);
      }
      if (lease.inGrace) {
        leasesInGrace--;
      }
      lease.parts.forEach(part -> leaveGroup(part, keepsKeys));
    } else if (queue.has(slot, Lessor.REGULAR)) {
      all.addHealthy(-1);
    }
    queue.set(slot, Lessor.REGULAR | Lessor.RUNNING_OUT, false);
  }

  /**
   * Returns when a lease must next be checked: when it starts running out, or else at its deadline.
   */
  long lookNs(int slot) {
    return mayRunOut(slot) ? runsOutNs(slot) : queue.deadlineNs(slot);
  }

  private boolean mayRunOut(int slot) {
    return settings != null && !queue.has(slot, Lessor.RUNNING_OUT);
  }

  /**
   * Marks a lease as running out if it has just reached that point, and returns whether it did. The
   * queue is processed in time order, so when the first of many leases reaches its deadline, all
   * leases that are running out by then have been counted.
   */
  boolean beginsToRunOut(int slot, long nowNs) {
    if (!mayRunOut(slot) || runsOutNs(slot) - nowNs > 0) {
      return false;
    }
    RunningOut lease = new RunningOut(slot, nowNs);
    lease.noticedLate = queue.deadlineNs(slot) - nowNs < ttlNs(slot) / 8;
    lease.counted = queue.has(slot, Lessor.REGULAR);
    if (lease.counted) {
      lease.baseline = all.add(1);
    }
    queue.set(slot, Lessor.REGULAR, false);
    queue.set(slot, Lessor.RUNNING_OUT, true);
    ensureSlot(slot);
    runningOut.set(slot, lease);
    lookups().addUrgent(lease);
    return true;
  }

  private RunningOut runningOut(int slot) {
    return Check.present(runningOut.get(slot), "the lease does not run out");
  }

  private long runsOutNs(int slot) {
    return queue.deadlineNs(slot) - ttlNs(slot) / 4;
  }

  private long ttlNs(int slot) {
    return TimeUnit.SECONDS.toNanos(queue.ttlSeconds(slot));
  }

  // Keys of leases that are running out.

  private void keysFound(RunningOut lease, Summary keys) {
    if (lease.kind != null) {
      keys.shares().forEach(this::resizeGroup); // instances may have been replaced
    } else if (lease.counted && !keys.shares().isEmpty()) {
      lease.parts = keys.shares().stream().map(this::joinGroup).toList();
    }
    lease.kind = keys.kind();
    lease.keysReadNs = clock.nowNs();
    if (keys.kind() == Kind.LOCK) {
      queue.dueBy(lease.slot, queue.deadlineNs(lease.slot));
    }
  }

  private Part joinGroup(Share share) {
    Loss loss = groups.computeIfAbsent(share.group(), LateLeases::keysUnder);
    loss.resize(share.groupKeys());
    return new Part(share.group(), loss, share.keys(), loss.add(share.keys()));
  }

  private void resizeGroup(Share share) {
    Loss loss = groups.get(share.group());
    if (loss != null) {
      loss.resize(share.groupKeys());
    }
  }

  private static Loss keysUnder(Group group) {
    String what = "keys under " + TextFormat.escapeBytes(group.prefix());
    return Loss.ofLeases(what, group.rule().percent(), 1);
  }

  private void leaveGroup(Part part, boolean keepsKeys) {
    part.loss.remove(part.keys, part.baseline);
    part.loss.addHealthy(keepsKeys ? part.keys : 0);
    if (part.loss.silentCount() == 0) {
      part.loss.decide(clock.nowNs()); // logs the end of a deferral
      groups.remove(part.group);
    }
  }

  // Deferral decisions.

  /**
   * Returns how much longer to defer the expiry of a lease that is past its deadline, or 0 not to
   * defer it.
   */
  long holdNs(int slot, long nowNs) {
    RunningOut lease = queue.has(slot, Lessor.RUNNING_OUT) ? runningOut(slot) : null;
    if (lease == null || lease.kind == null) {
      return 0;
    }
    Kind kind = lease.kind;
    boolean groupIsLost = lease.counted && isInLostGroup(lease, nowNs);
    long holdNs = askPolicy(lease, kind, groupIsLost, nowNs);
    if (holdNs > 0 && !groupIsLost && !lease.inGrace) {
      beginGrace(lease, nowNs);
    }
    if (holdNs > 0 && nowNs - lease.keysReadNs >= KEYS_MAX_AGE_NS) {
      lookups().addRoutine(lease);
    }
    return holdNs;
  }

  private boolean isInLostGroup(RunningOut lease, long nowNs) {
    boolean lost = all.decide(nowNs);
    for (Part part : lease.parts) {
      lost |= part.loss.decide(nowNs);
    }
    return lost;
  }

  private long askPolicy(RunningOut lease, Kind kind, boolean groupIsLost, long nowNs) {
    int slot = lease.slot;
    History history = lease.counted ? History.REGULAR : History.IRREGULAR;
    HoldPolicy.Overdue overdue =
        new HoldPolicy.Overdue(
            kind,
            queue.has(slot, Lessor.INHERITED) ? History.INHERITED : history,
            ttlNs(slot),
            seenNs.getLong(slot),
            nowNs - queue.deadlineNs(slot),
            groupIsLost);
    return HoldPolicy.holdNs(overdue, outages().recent(), nowNs);
  }

  private void beginGrace(RunningOut lease, long nowNs) {
    lease.inGrace = true;
    leasesInGrace++;
    if (nowNs - quietUntilNs >= 0) {
      quietUntilNs = nowNs + HoldPolicy.MAX_HOLD_NS;
      LOG.warn(
          "some instances have sent no heartbeat since a member became unresponsive or the leader"
              + " was lost; deferring their expiry for up to 5 minutes plus one TTL");
    }
  }

  /**
   * Returns whether expiry must wait for a key lookup, because the lease may qualify for a grace
   * period and there has been no time to read its keys. A lease that was noticed on time never
   * waits.
   */
  boolean awaitsKeys(int slot, long nowNs) {
    if (!queue.has(slot, Lessor.RUNNING_OUT)) {
      return false;
    }
    RunningOut lease = runningOut(slot);
    return lease.noticedLate
        && lease.kind == null
        && nowNs - lease.beganNs < KEYS_WAIT_NS
        && askPolicy(lease, Kind.RELAYED_LEASE, false, nowNs) > 0;
  }

  /** Returns the slots of all leases that are running out, or none if no lease is held. */
  IntStream mayBeHeld() {
    return IntStream.range(0, meter.held == 0 ? 0 : runningOut.size())
        .filter(slot -> runningOut.get(slot) != null);
  }

  /** Records that a held lease is about to be renewed. */
  void saved(int slot, long nowNs) {
    meter.saved.increment();
    RunningOut lease = runningOut(slot);
    if (lease.counted) {
      all.saved(nowNs);
      lease.parts.forEach(part -> part.loss.saved(nowNs));
    }
  }

  /**
   * Starts key lookups, and ends deferrals that are over. Called after the due leases have been
   * processed.
   */
  void review(long nowNs) {
    if (settings == null || nowNs - reviewedNs < REVIEW_NS) {
      return;
    }
    reviewedNs = nowNs;
    lookups().start();
    int heldInGroups = 0; // a lease counts once in each of its groups
    for (Loss loss : groups.values()) {
      heldInGroups += loss.isHolding() && loss.decide(nowNs) ? loss.silentCount() : 0;
    }
    boolean holdsAll = all.isHolding() && all.decide(nowNs);
    int leases = all.silentCount();
    int heldWithGroups = holdsAll ? leases : Math.min(leases, heldInGroups);
    meter.held = Math.max(heldWithGroups, leasesInGrace); // a lease may be in both counts
  }
}
