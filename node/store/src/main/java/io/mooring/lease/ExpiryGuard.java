package io.mooring.lease;

import com.google.protobuf.TextFormat;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseKeys.Group;
import io.mooring.lease.LeaseKeys.Share;
import io.mooring.lease.LeaseKeys.Summary;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import it.unimi.dsi.fastutil.objects.ObjectArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a service registry from emptying itself; off until it is {@link #enable enabled}. When a
 * network splits, thousands of healthy instances miss their renewals. The guard holds their leases
 * past the deadline, and a renewal that comes late still saves its lease.
 *
 * <pre>
 *             renewed in time             a quarter of                deadline, and
 *             for half a TTL              the TTL is left             its group is held
 *   ordinary ────────────────► regular ─────────────────► runs out ──────────────────► held
 *      ▲                                                      │                          │
 *      └────────────────────────── renewed ───────────────────┴──────────────────────────┘
 * </pre>
 *
 * <p>Clients renew after a third of the TTL, so healthy leases never run out, and an outage is seen
 * before its first lease expires. For example, 3,000 of 10,000 instances with a TTL of 60 s lose
 * their network. When the first lease should expire, 2,250 have less than 15 s left. {@link
 * ExpiryHold} decides whether that is too many, among all leases or under a {@link GuardedPrefix}.
 *
 * <p>When the cluster itself is the cause, the share does not matter. A {@link Summary#relayed
 * relayed} lease, such as that of an Eureka instance, is then held for its {@link OutageGrace}
 * (G2), regular or not. To know its keys by the deadline, the guard lets every lease run out while
 * the grace is on, but counts only the regular ones.
 *
 * <p>A hold breaks the guarantee that a lease ends on time, so it has narrow limits (L11):
 *
 * <ul>
 *   <li>Only a lease that this leader saw renewed regularly is counted, or held with its group.
 *       Such a hold therefore ends with the term, and the next leader cannot begin it again.
 *   <li>It lasts at most {@link #HOLD_TTLS} times the lease's TTL, and {@link #MAX_HOLD_NS}.
 *   <li>A lease with any key of a client of etcd's API is not relayed, and gets no grace.
 *   <li>A lease with the key of a lock or an election is never held, nor one whose keys are
 *       unknown. They are read when the lease begins to run out, and again while it is held.
 * </ul>
 *
 * <p>Owned by {@link Lessor}, and confined to its event loop.
 */
final class ExpiryGuard {

  static final int HOLD_TTLS = 5;
  static final long MAX_HOLD_NS = TimeUnit.MINUTES.toNanos(5);

  /** Least time between two reviews of the holds, and two batches of routine look-ups. */
  private static final long REVIEW_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Age at which the keys of a held lease are read again: its client may have taken a lock. */
  private static final long KEYS_MAX_AGE_NS = TimeUnit.SECONDS.toNanos(1);

  /** The longest that an {@link RunningOut#overdue overdue} lease waits for its keys. */
  private static final long OVERDUE_WAIT_NS = TimeUnit.SECONDS.toNanos(5);

  private final Loop loop;
  private final DeadlineQueue queue;
  private final LeaseMeter meter;

  /** Null while the guard is off. No lease becomes regular then. */
  private @Nullable GuardSettings settings;

  private @Nullable KeyLookups<RunningOut> lookups;

  /** Null if there is no grace after outages. */
  private @Nullable OutageGrace grace;

  /** By slot: the first of the renewals of a lease that have followed each other in time. */
  private final LongArrayList seriesStartNs = new LongArrayList();

  /** The leases with the flag {@link Lessor#RUNNING_OUT}, by slot. */
  private final ObjectArrayList<@Nullable RunningOut> runningOut = new ObjectArrayList<>();

  private ExpiryHold all = allLeases(0, 0);

  /** The groups of keys that have a lease which runs out. */
  private final Map<Group, ExpiryHold> groups = new LinkedHashMap<>();

  private long reviewedNs;

  /** The number of leases that are {@link RunningOut#inGrace}. */
  private int leasesInGrace;

  /** A lease with less than a quarter of its TTL left. */
  private static final class RunningOut {
    final int slot;
    final long beganNs;

    /** Whether it was regular, and therefore counts in its groups. */
    boolean counted;

    /** Whether it was past its deadline when it began to run out, as after a {@link TimeSkip}. */
    boolean overdue;

    /** Whether it has been held for its grace. */
    boolean inGrace;

    long baseline;
    List<Part> parts = List.of();
    boolean keysKnown;
    boolean hasLock;
    boolean relayed;
    long keysReadNs;

    RunningOut(int slot, long beganNs) {
      this.slot = slot;
      this.beganNs = beganNs;
    }
  }

  /** What a lease that runs out contributes to a group of keys. */
  private record Part(Group group, ExpiryHold hold, int keys, long baseline) {}

  ExpiryGuard(Loop loop, DeadlineQueue queue, LeaseMeter meter) {
    this.loop = loop;
    this.queue = queue;
    this.meter = meter;
  }

  /** Turns the guard on, before any lease is renewed. */
  void enable(GuardSettings enabled) {
    settings = enabled;
    lookups = new KeyLookups<>(enabled.keys(), lease -> queue.id(lease.slot), this::keysFound);
    Outages outages = enabled.outages();
    grace = outages == null ? null : new OutageGrace(outages, queue);
    reset();
  }

  /** Forgets all leases, because this member does not lead any more. */
  void reset() {
    forgetStates();
    if (grace != null) {
      grace.clear();
    }
  }

  /** Makes all leases ordinary ones. The caller clears their flags. */
  void forgetStates() {
    if (settings != null) {
      all = allLeases(settings.percent(), settings.minLeases());
      lookups().clear();
      seriesStartNs.clear();
      runningOut.clear();
      groups.clear();
      reviewedNs = loop.nowNs();
      leasesInGrace = 0;
      meter.held = 0;
    }
  }

  /** See {@link Outages#observe}. */
  void observeOutages() {
    if (settings != null && settings.outages() != null) {
      settings.outages().observe();
    }
  }

  /** See {@link Outages#skip}. */
  void skipOutages(long ns) {
    if (settings != null && settings.outages() != null) {
      settings.outages().skip(ns);
    }
  }

  private static ExpiryHold allLeases(int percent, int minLeases) {
    return new ExpiryHold("leases", percent == 0 ? 100 : percent, minLeases);
  }

  private KeyLookups<RunningOut> lookups() {
    return Check.present(lookups, "the expiry guard is off");
  }

  // The states of a lease.

  /** Records that a lease has been added to the queue. */
  void added(int slot) {
    if (grace != null) {
      grace.started(slot);
    }
  }

  /** Records a renewal, before the deadline moves and {@link Lessor#RENEWED} is set. */
  void renewing(int slot, long nowNs) {
    if (settings == null) {
      return;
    }
    if (grace != null) {
      grace.started(slot);
    }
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

  /** Makes a lease an ordinary one again. */
  private void forget(int slot, boolean keepsKeys) {
    if (queue.has(slot, Lessor.RUNNING_OUT)) {
      RunningOut lease = runningOut(slot);
      runningOut.set(slot, null);
      lookups().cancel(lease);
      if (lease.counted) {
        all.endRunningOut(1, lease.baseline);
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

  /** Returns when a lease has to be looked at: when it begins to run out, or at its deadline. */
  long lookNs(int slot) {
    return mayRunOut(slot) ? runsOutNs(slot) : queue.deadlineNs(slot);
  }

  private boolean mayRunOut(int slot) {
    return queue.has(slot, Lessor.REGULAR)
        || (grace != null && !queue.has(slot, Lessor.RUNNING_OUT));
  }

  /**
   * Counts a lease if it runs out from now on. The queue is in the order of time. So when the first
   * of many leases comes to its deadline, all those that run out by then have been counted.
   */
  boolean beginsToRunOut(int slot, long nowNs) {
    if (!mayRunOut(slot) || runsOutNs(slot) - nowNs > 0) {
      return false;
    }
    RunningOut lease = new RunningOut(slot, nowNs);
    lease.overdue = queue.deadlineNs(slot) - nowNs <= 0;
    lease.counted = queue.has(slot, Lessor.REGULAR);
    if (lease.counted) {
      lease.baseline = all.beginRunningOut(1);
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

  // The keys of leases that run out.

  private void keysFound(RunningOut lease, Summary keys) {
    if (lease.keysKnown) {
      keys.shares().forEach(this::resizeGroup); // instances may have been replaced
    } else if (lease.counted && !keys.shares().isEmpty()) {
      lease.parts = keys.shares().stream().map(this::joinGroup).toList();
    }
    lease.keysKnown = true;
    lease.keysReadNs = loop.nowNs();
    lease.hasLock = keys.hasLock();
    lease.relayed = keys.relayed();
    if (lease.hasLock) {
      queue.dueBy(lease.slot, queue.deadlineNs(lease.slot));
    }
  }

  private Part joinGroup(Share share) {
    ExpiryHold hold = groups.computeIfAbsent(share.group(), ExpiryGuard::keysUnder);
    hold.resize(share.groupKeys());
    return new Part(share.group(), hold, share.keys(), hold.beginRunningOut(share.keys()));
  }

  private void resizeGroup(Share share) {
    ExpiryHold hold = groups.get(share.group());
    if (hold != null) {
      hold.resize(share.groupKeys());
    }
  }

  private static ExpiryHold keysUnder(Group group) {
    String what = "keys under " + TextFormat.escapeBytes(group.prefix());
    return new ExpiryHold(what, group.rule().percent(), 1);
  }

  private void leaveGroup(Part part, boolean keepsKeys) {
    part.hold.endRunningOut(part.keys, part.baseline);
    part.hold.addHealthy(keepsKeys ? part.keys : 0);
    if (part.hold.leasesRunningOut() == 0) {
      part.hold.decide(loop.nowNs()); // logs the end of a hold
      groups.remove(part.group);
    }
  }

  // Whether leases are held.

  /** Returns whether a lease that is past its deadline is held, so that a renewal is welcome. */
  boolean holds(int slot, long nowNs) {
    if (!queue.has(slot, Lessor.RUNNING_OUT)) {
      return false;
    }
    RunningOut lease = runningOut(slot);
    if (!lease.keysKnown || lease.hasLock) {
      return false;
    }
    boolean held = holdsWithGroup(lease, nowNs) || holdsForGrace(lease);
    if (held && nowNs - lease.keysReadNs >= KEYS_MAX_AGE_NS) {
      lookups().addRoutine(lease);
    }
    return held;
  }

  private boolean holdsWithGroup(RunningOut lease, long nowNs) {
    if (!lease.counted || nowNs - groupHoldEndNs(lease.slot) >= 0) {
      return false;
    }
    boolean held = all.decide(nowNs);
    for (Part part : lease.parts) {
      held |= part.hold.decide(nowNs);
    }
    return held;
  }

  private boolean holdsForGrace(RunningOut lease) {
    if (grace == null || !lease.relayed || grace.remainingNs(lease.slot) == 0) {
      return false;
    }
    if (!lease.inGrace) {
      lease.inGrace = true;
      leasesInGrace++;
      grace.warn();
    }
    return true;
  }

  /**
   * Returns whether a lease that may have a grace must not expire yet, because there was no time to
   * read its keys. A lease that ran out in the usual way never waits.
   */
  boolean awaitsKeys(int slot, long nowNs) {
    if (grace == null || !queue.has(slot, Lessor.RUNNING_OUT)) {
      return false;
    }
    RunningOut lease = runningOut(slot);
    return lease.overdue
        && !lease.keysKnown
        && nowNs - lease.beganNs < OVERDUE_WAIT_NS
        && grace.remainingNs(slot) > 0;
  }

  /** Returns the slots of the leases that run out; none unless some are held. */
  IntStream mayBeHeld() {
    return IntStream.range(0, meter.held == 0 ? 0 : runningOut.size())
        .filter(slot -> runningOut.get(slot) != null);
  }

  /** Returns when a lease that is held now expires, at the latest by what is known now. */
  long holdEndNs(int slot, long nowNs) {
    RunningOut lease = runningOut(slot);
    long graceNs = grace != null && lease.relayed ? grace.remainingNs(slot) : 0;
    long groupHoldNs = lease.counted ? groupHoldEndNs(slot) - nowNs : 0;
    return nowNs + Math.max(graceNs, groupHoldNs);
  }

  /** Returns when a lease expires even if its group is held. */
  private long groupHoldEndNs(int slot) {
    return queue.deadlineNs(slot) + HOLD_TTLS * Math.min(ttlNs(slot), MAX_HOLD_NS / HOLD_TTLS);
  }

  /** Records that a lease which is held is about to be renewed. */
  void saved(int slot, long nowNs) {
    meter.saved.increment();
    RunningOut lease = runningOut(slot);
    if (lease.counted) {
      all.saved(nowNs);
      lease.parts.forEach(part -> part.hold.saved(nowNs));
    }
  }

  /** Starts look-ups, and ends holds that are over. Called after the due leases. */
  void review(long nowNs) {
    if (settings == null || nowNs - reviewedNs < REVIEW_NS) {
      return;
    }
    reviewedNs = nowNs;
    lookups().start();
    int heldInGroups = 0; // a lease counts once in each of its groups
    for (ExpiryHold hold : groups.values()) {
      heldInGroups += hold.isHolding() && hold.decide(nowNs) ? hold.leasesRunningOut() : 0;
    }
    boolean holdsAll = all.isHolding() && all.decide(nowNs);
    int leases = all.leasesRunningOut();
    int heldWithGroups = holdsAll ? leases : Math.min(leases, heldInGroups);
    meter.held = Math.max(heldWithGroups, leasesInGrace); // a lease may be among both
  }
}
