package io.mooring.lease;

import com.google.protobuf.TextFormat;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.lease.PrefixShares.Group;
import io.mooring.lease.PrefixShares.Share;
import it.unimi.dsi.fastutil.ints.IntArrayFIFOQueue;
import it.unimi.dsi.fastutil.objects.ObjectArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of {@link ExpiryGuard} that keeps single services from emptying themselves. A service of
 * 40 instances is far below any share of all leases, and its loss is an outage all the same.
 *
 * <p>The leader does not know the keys of its leases. So when a lease begins to run out, a reader
 * thread looks up its keys under the {@link GuardedPrefix guarded prefixes}, and counts all keys
 * there. A quarter of the TTL is left for that, and leases that are renewed in time cost nothing.
 * The leases of a prefix are held when they are at least two, and have more than its share of its
 * keys.
 *
 * <p>Confined to the event loop of {@link ExpiryGuard}.
 */
final class PrefixGuard {

  private static final Logger LOG = LoggerFactory.getLogger(PrefixGuard.class);

  /** A look-up that takes longer leaves the counts of the groups incomplete. */
  private static final long BEHIND_NS = TimeUnit.SECONDS.toNanos(1);

  /** Leases of one look-up. */
  private static final int LOOKUP_LEASES = 1_000;

  private final Loop loop;
  private final PrefixShares lookUps;

  /** The leases that run out, by their slots in the {@link DeadlineQueue}. */
  private final ObjectArrayList<@Nullable RunningOut> leases = new ObjectArrayList<>();

  /** Slots whose keys are unknown; their leases may have been renewed or removed since. */
  private final IntArrayFIFOQueue unknown = new IntArrayFIFOQueue();

  private boolean lookingUp;

  /** The first lease of the last look-up, while that has not succeeded. */
  private @Nullable RunningOut unanswered;

  /** The groups that have a lease which runs out. */
  private final Map<Group, Tally> groups = new HashMap<>();

  private final Set<Tally> holding = new LinkedHashSet<>();

  private static final class RunningOut {
    final int slot;
    final long id;
    final long sinceNs;

    /** Null until the keys have been looked up. */
    @Nullable List<Share> shares;

    RunningOut(int slot, long id, long sinceNs) {
      this.slot = slot;
      this.id = id;
      this.sinceNs = sinceNs;
    }
  }

  /** How much of a group runs out. */
  private static final class Tally {
    final int percent;
    final ExpiryHold hold;

    /** All keys at the last look-up; those that have expired since then are included. */
    long keys;

    int leasesRunningOut;
    long keysRunningOut;

    Tally(Group group) {
      this.percent = group.rule().percent();
      this.hold = new ExpiryHold("keys under " + TextFormat.escapeBytes(group.prefix()));
    }

    long limit() {
      return Math.max(1, keys * percent / 100);
    }
  }

  PrefixGuard(Loop loop, PrefixShares lookUps) {
    this.loop = loop;
    this.lookUps = lookUps;
  }

  /** Forgets all leases, because this member does not lead any more. */
  void reset() {
    leases.clear();
    unknown.clear();
    groups.clear();
    holding.clear();
  }

  // The leases that run out.

  void beginsToRunOut(int slot, long leaseId) {
    if (slot >= leases.size()) {
      leases.size(Math.max(slot + 1, 2 * leases.size()));
    }
    leases.set(slot, new RunningOut(slot, leaseId, loop.nowNs()));
    unknown.enqueue(slot);
  }

  void endsRunningOut(int slot) {
    List<Share> shares = sharesOf(slot);
    leases.set(slot, null);
    for (Share share : shares) {
      Tally tally = tallyOf(share);
      tally.leasesRunningOut--;
      tally.keysRunningOut -= share.keys();
      if (tally.leasesRunningOut == 0) {
        decide(tally, loop.nowNs());
        groups.remove(share.group());
      }
    }
  }

  /** Starts to look up the keys of leases, unless a look-up is in progress. */
  void lookUp() {
    if (lookingUp) {
      return;
    }
    Set<RunningOut> batch = new LinkedHashSet<>();
    while (!unknown.isEmpty() && batch.size() < LOOKUP_LEASES) {
      RunningOut lease = leases.get(unknown.dequeueInt());
      if (lease != null && lease.shares == null) {
        batch.add(lease);
      }
    }
    unanswered = batch.isEmpty() ? null : batch.iterator().next();
    if (!batch.isEmpty()) {
      lookingUp = true;
      lookUps
          .of(batch.stream().mapToLong(lease -> lease.id).toArray())
          .onComplete(done -> lookingUp = false)
          .onSuccess(shares -> found(batch, shares.iterator()))
          .onFailure(cause -> retry(batch, cause));
    }
  }

  private void found(Set<RunningOut> batch, Iterator<List<Share>> results) {
    for (RunningOut lease : batch) {
      List<Share> shares = results.next();
      if (stillRunsOut(lease)) {
        lease.shares = shares;
        shares.forEach(this::add);
      }
    }
    lookUp();
  }

  private void add(Share share) {
    Tally tally = groups.computeIfAbsent(share.group(), Tally::new);
    tally.keys = share.groupKeys();
    tally.leasesRunningOut++;
    tally.keysRunningOut += share.keys();
  }

  /** Leaves the leases to the next tick. */
  private void retry(Set<RunningOut> batch, Throwable cause) {
    LOG.warn("cannot look up the keys of leases that run out: {}", cause.toString());
    List<RunningOut> again = batch.stream().filter(this::stillRunsOut).toList();
    for (int i = again.size() - 1; i >= 0; i--) {
      unknown.enqueueFirst(again.get(i).slot);
    }
  }

  private boolean stillRunsOut(RunningOut lease) {
    return lease.slot < leases.size() && leases.get(lease.slot) == lease;
  }

  // Whether leases are held. Each slot is that of a lease which runs out.

  /** Returns whether any group is held. */
  boolean isHolding() {
    return !holding.isEmpty();
  }

  /** Returns whether a look-up that has not finished may still hold a lease. */
  boolean isUndecided(int slot, long nowNs) {
    RunningOut lease = leases.get(slot);
    boolean behind = unanswered != null && nowNs - unanswered.sinceNs > BEHIND_NS;
    return lease != null && (lease.shares == null || (behind && !lease.shares.isEmpty()));
  }

  /** Decides about the groups of a lease, and returns whether any of them is held. */
  boolean holds(int slot, long nowNs) {
    boolean held = false;
    for (Share share : sharesOf(slot)) {
      held |= decide(tallyOf(share), nowNs);
    }
    return held;
  }

  /** Returns whether all groups of a lease let it expire now. */
  boolean allowsExpiry(int slot, long nowNs) {
    return !holds(slot, nowNs)
        || sharesOf(slot).stream().allMatch(share -> tallyOf(share).hold.allowsExpiry(nowNs));
  }

  /** Charges the expiry of a lease to the rates of its groups. */
  void expired(int slot, long nowNs) {
    for (Share share : sharesOf(slot)) {
      Tally tally = tallyOf(share);
      tally.hold.expired(nowNs, share.keys(), tally.limit());
    }
  }

  /** Takes note that a late renewal has saved a lease. */
  void saved(int slot, long nowNs) {
    sharesOf(slot).forEach(share -> tallyOf(share).hold.saved(nowNs));
  }

  /**
   * Finds out which groups can be let go.
   *
   * @return the number of leases in the others; a lease counts once in each of its groups
   */
  int review(long nowNs) {
    int held = 0;
    for (Tally tally : List.copyOf(holding)) {
      held += decide(tally, nowNs) ? tally.leasesRunningOut : 0;
    }
    return held;
  }

  private boolean decide(Tally tally, long nowNs) {
    boolean tooMany = tally.leasesRunningOut > 1 && tally.keysRunningOut > tally.limit();
    tally.hold.decide(nowNs, tally.keysRunningOut, tally.keys, tooMany, !tooMany);
    if (tally.hold.isHolding()) {
      holding.add(tally);
    } else {
      holding.remove(tally);
    }
    return tally.hold.isHolding();
  }

  private List<Share> sharesOf(int slot) {
    RunningOut lease = leases.get(slot);
    return lease == null || lease.shares == null ? List.of() : lease.shares;
  }

  private Tally tallyOf(Share share) {
    return Check.present(groups.get(share.group()), "a lease runs out in an unknown group");
  }
}
