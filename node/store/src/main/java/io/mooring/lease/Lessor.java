package io.mooring.lease;

import io.mooring.api.etcdserverpb.LeaseCheckpoint;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.outage.HoldPolicy.Pause;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.vertx.core.Future;
import it.unimi.dsi.fastutil.longs.Long2IntOpenHashMap;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the deadlines of all leases for one term of leadership, like etcd's lessor
 * (server/lease/lessor.go). {@link #promote} loads them, and {@link #renew} extends them. {@link
 * #processDue} proposes to revoke the leases that have expired, and passes the others to the {@link
 * Checkpointer}. This class owns the queue of deadlines and the flags of the leases in it.
 *
 * <p>Proposals are limited in size and number. Each one contains two numbers that keep it from
 * revoking the wrong leases:
 *
 * <ul>
 *   <li>the term: in any other term the machine ignores the proposal (L5);
 *   <li>the log index up to which this member knew all grants: the machine skips a lease that was
 *       granted later under the same id (P18).
 * </ul>
 *
 * <p>If a proposal fails, or is applied only in part, the remaining leases are due again. Confined
 * to the event loop of {@link LeaseExpiry}.
 */
final class Lessor {

  // Flags of a lease in the queue.

  /** A revocation has been proposed, so the lease cannot be renewed any more. */
  private static final int REVOKING = 1;

  /** A remaining TTL has been proposed, and may be replicated. */
  static final int CHECKPOINTED = 2;

  /** The lease has been renewed in this term. */
  static final int RENEWED = 4;

  /** {@link LateLeases} saw the lease renewed regularly, and it does not run out. */
  static final int REGULAR = 8;

  /** {@link LateLeases} counts the lease among those that run out. */
  static final int RUNNING_OUT = 16;

  /** The lease is from before this term, and has not been renewed in it. */
  static final int INHERITED = 32;

  private final Loop loop;
  private final Clock clock;
  private final Consensus consensus;
  private final Proposals proposals;
  private final LeaseTiming timing;
  private final LeaseMeter meter;
  private final Runnable observeTime;
  private final Checkpointer checkpointer;
  private final BatchSize batchSize;
  private final DeadlineQueue queue = new DeadlineQueue();
  private final LateLeases late;

  /** Number of renewals that wait for {@link #clearCheckpoints}, by lease id. */
  private final Long2IntOpenHashMap pinned = new Long2IntOpenHashMap();

  /** The term in which this member leads and keeps deadlines; 0 while it does not. */
  private long term;

  /** The leases of a view that are still to be loaded; null when all of them are. */
  private @Nullable TreeCursor<Lease> loading;

  private int revocationsInFlight;

  /** When the newest proof of leadership was requested. Renewals from before it are served. */
  private long provenNs;

  private boolean awaitsProof;

  /** Whether another task will go on with the leases that are due. */
  private boolean continuing;

  /** Latest due time of a postponed lease. */
  private long lineNs;

  /** Log index up to which all grants and revocations are in the queue. */
  private long knownIndex;

  /**
   * Creates a lessor without leases.
   *
   * @param expiryNs see {@link LeaseExpiry}
   * @param observeTime calls {@link #paused} or {@link #jumped} if either has just happened
   */
  Lessor(
      Loop loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      LeaseTiming timing,
      LeaseMeter meter,
      LongSupplier expiryNs,
      Runnable observeTime) {
    this.loop = loop;
    this.clock = clock;
    this.observeTime = observeTime;
    this.consensus = consensus;
    this.proposals = proposals;
    this.timing = timing;
    this.meter = meter;
    this.checkpointer = new Checkpointer(loop, proposals, timing, queue);
    this.batchSize = new BatchSize(expiryNs, timing.batchLeases());
    this.late = new LateLeases(clock, queue, meter);
  }

  /** See {@link LeaseExpiry#enableGuard}. */
  void enableGuard(GuardSettings settings) {
    late.enable(settings);
  }

  /** Returns the term in which this member keeps deadlines, or 0. */
  long term() {
    return term;
  }

  /** Returns the number of leases in the queue. */
  int size() {
    return queue.size();
  }

  /**
   * Reads the remaining time of as many leases as one task may look at; see {@link
   * DeadlineQueue#remaining}.
   */
  int remaining(int fromSlot, long nowNs, LongArrayList pairs) {
    return queue.remaining(fromSlot, timing.turnLeases(), nowNs, pairs);
  }

  /** Takes note of the current leader, 0 for none; called on every tick. */
  void observeLeader(long currentTerm, long leaderId) {
    checkpointer.observeLeader(currentTerm, leaderId);
  }

  /**
   * Begins a term as leader. Each lease gets its replicated remaining TTL, or else its whole TTL,
   * and an election timeout on top, because it could not be renewed during the election (L4).
   *
   * @param startupNs replaces that election timeout if it is longer
   */
  void promote(long newTerm, long startupNs) {
    Check.that(term == 0 && newTerm != 0, "promoted twice", term, newTerm);
    term = newTerm;
    revocationsInFlight = 0;
    checkpointer.promote(newTerm);
    provenNs = clock.nowNs();
    awaitsProof = false;
    lineNs = clock.nowNs();
    batchSize.begin();
    load(Math.max(timing.electionTimeoutNs(), startupNs));
  }

  /** Ends the term. All deadlines are forgotten: only a leader may end leases. */
  void demote() {
    term = 0;
    checkpointer.demote();
    loading = null;
    queue.clear();
    pinned.clear();
    late.reset();
  }

  // Which leases exist.

  /** Returns whether the leases of a view are still being loaded. */
  boolean isLoading() {
    return loading != null;
  }

  /** Loads the leases that are missing in the queue, after changes have been lost. */
  void reload() {
    load(0);
  }

  private void load(long extraNs) {
    View view = consensus.view();
    knownUpTo(view.appliedIndex());
    loading = view.leases().cursor();
    loadSome(loading, extraNs);
  }

  /** Loads a few leases, and the next ones in another task, so that the event loop stays free. */
  private void loadSome(TreeCursor<Lease> from, long extraNs) {
    if (loading != from) {
      return; // another term has begun, or another load
    }
    View view = consensus.view();
    for (int i = 0; i < timing.turnLeases(); i++) {
      if (!from.next()) {
        loading = null;
        return;
      }
      // The lease may have been revoked since the load began, or already be in the queue.
      Lease lease = view.leases().get(from.value().id());
      if (lease != null && queue.find(lease) == DeadlineQueue.NOT_FOUND) {
        add(lease, extraNs);
      }
    }
    loop.execute(() -> loadSome(from, extraNs));
  }

  /** Adds a lease; {@code extraNs} is above 0 exactly for those of a new term. */
  private int add(Lease lease, long extraNs) {
    remove(lease.id());
    int slot = queue.schedule(lease, clock.nowNs() + seconds(lease.effectiveSeconds()) + extraNs);
    queue.set(slot, CHECKPOINTED, lease.remainingSeconds() > 0);
    queue.set(slot, INHERITED, extraNs > 0);
    late.started(slot, clock.nowNs());
    scheduleNextLook(slot, extraNs);
    return slot;
  }

  private void remove(long leaseId) {
    int slot = queue.find(leaseId);
    if (slot != DeadlineQueue.NOT_FOUND) {
      late.removing(slot);
      queue.cancel(leaseId);
    }
  }

  /**
   * Adds a lease that has been granted.
   *
   * @param current the lease that has the granted id now; null if it has been revoked. It may be a
   *     later lease than the granted one.
   */
  void granted(@Nullable Lease current) {
    if (term != 0 && current != null && queue.find(current) == DeadlineQueue.NOT_FOUND) {
      add(current, 0);
    }
  }

  /** Removes a lease that has been revoked, unless the queue has a later one with the same id. */
  void revoked(long leaseId, @Nullable Lease current) {
    batchSize.countRevoked();
    if (current == null || queue.find(current) == DeadlineQueue.NOT_FOUND) {
      remove(leaseId);
    }
  }

  /** Takes note that the queue has all grants and revocations up to a log index. */
  void knownUpTo(long appliedIndex) {
    knownIndex = Math.max(knownIndex, appliedIndex);
  }

  /**
   * Returns the slot of a lease, or {@link DeadlineQueue#NOT_FOUND} if it does not exist. A lease
   * that is not in the queue yet is added: the view is ahead of the changes, and those may be lost.
   * For the same reason an id alone does not identify a lease.
   */
  private int slot(LeaseTable table, long leaseId) {
    Lease lease = table.get(leaseId);
    if (lease == null) {
      return DeadlineQueue.NOT_FOUND;
    }
    int slot = queue.find(lease);
    return slot != DeadlineQueue.NOT_FOUND
        ? slot
        : add(lease, loading == null ? 0 : timing.electionTimeoutNs());
  }

  // Requests of clients.

  /**
   * Looks up leases for the following methods. The slots are valid until the next look-up or task.
   */
  int[] slots(long[] leaseIds) {
    LeaseTable table = consensus.view().leases();
    int[] slots = new int[leaseIds.length];
    for (int i = 0; i < slots.length; i++) {
      slots[i] = slot(table, leaseIds[i]);
    }
    return slots;
  }

  /**
   * Renews a lease. The caller has proven that this member leads.
   *
   * @param requestedNs when the renewal was requested; the proof may have taken longer than the
   *     lease had left
   * @return the granted TTL in seconds, 0 if the lease does not exist, or {@link
   *     LeaseExpiry#EXPIRING}
   */
  long renew(int slot, long requestedNs) {
    long ttlSeconds = extend(slot, requestedNs);
    if (ttlSeconds > 0) {
      meter.renewed.increment();
    }
    return ttlSeconds;
  }

  /**
   * Moves the deadline of a lease like {@link #renew}. This alone needs no proof of leadership,
   * since it guarantees nothing to a client.
   */
  long extend(int slot, long requestedNs) {
    if (slot == DeadlineQueue.NOT_FOUND) {
      return 0;
    }
    if (queue.has(slot, REVOKING)) {
      return LeaseExpiry.EXPIRING;
    }
    long nowNs = clock.nowNs();
    if (queue.deadlineNs(slot) - requestedNs <= 0) {
      if (!isHeld(slot, nowNs)) {
        return LeaseExpiry.EXPIRING;
      }
      late.saved(slot, nowNs);
    }
    late.renewing(slot, nowNs);
    queue.set(slot, RENEWED, true);
    queue.set(slot, INHERITED, false);
    long ttlSeconds = queue.ttlSeconds(slot);
    long deadlineNs = nowNs + seconds(ttlSeconds);
    if (deadlineNs - queue.deadlineNs(slot) >= 0) { // what promote() added may reach further
      queue.extend(slot, deadlineNs);
    }
    queue.dueBy(slot, late.lookNs(slot));
    return ttlSeconds;
  }

  /** Returns a lease's remaining nanoseconds, or {@link LeaseExpiry#UNKNOWN}. */
  long remainingNs(int slot) {
    if (slot == DeadlineQueue.NOT_FOUND) {
      return LeaseExpiry.UNKNOWN;
    }
    long nowNs = clock.nowNs();
    long remainingNs = queue.deadlineNs(slot) - nowNs;
    return remainingNs < 0 && isHeld(slot, nowNs) ? 0 : remainingNs;
  }

  /** Returns the ids of leases that the guard keeps past their deadline, up to a limit. */
  long[] held(int limit) {
    long nowNs = clock.nowNs();
    return late.mayBeHeld()
        .filter(slot -> queue.deadlineNs(slot) - nowNs < 0 && isHeld(slot, nowNs))
        .limit(limit)
        .mapToLong(queue::id)
        .toArray();
  }

  /** Returns whether a lease that is past its deadline is kept by the guard. */
  private boolean isHeld(int slot, long nowNs) {
    return !queue.has(slot, REVOKING) && late.holdNs(slot, nowNs) > 0;
  }

  /** Returns whether a lease that can still be renewed may have a replicated remaining TTL. */
  boolean hasCheckpoint(int slot) {
    return slot != DeadlineQueue.NOT_FOUND
        && queue.has(slot, CHECKPOINTED)
        && !queue.has(slot, REVOKING);
  }

  /** Gives the leases back what a pause of this process has taken from them, see {@link Pause}. */
  void paused(long pauseNs) {
    if (term != 0) {
      queue.paused(pauseNs, clock.nowNs(), timing.requestTimeoutNs());
    }
  }

  /**
   * Forgets which leases were renewed regularly, since a jump of the clock is no loss of clients.
   * Only the grace after an outage of the cluster goes on.
   */
  void jumped() {
    late.forgetStates();
    queue.clearFlags(RENEWED | REGULAR | RUNNING_OUT);
  }

  /**
   * Returns a test of whether the leases that have run out by now are revoked or held, and the
   * checkpoints that are due by now are replicated.
   */
  BooleanSupplier settlement() {
    long nowNs = clock.nowNs();
    LongArrayList over = new LongArrayList();
    LeaseTable table = consensus.view().leases();
    for (TreeCursor<Lease> all = table.cursor(); all.next(); ) {
      long id = all.value().id();
      slot(table, id); // the news of a grant may still be on its way
      if (queue.endsBy(id, nowNs)) {
        over.add(id);
      }
    }
    return () -> {
      over.removeIf(id -> !queue.endsBy(id, nowNs) || isHeld(queue.find(id), clock.nowNs()));
      return over.isEmpty() && !checkpointer.isInFlight() && !queue.isDue(nowNs);
    };
  }

  // Leases that are due.

  /**
   * Takes note that this member has proven that it leads, and that its machine keeps up.
   *
   * @param requestedNs when it requested the proof; all renewals from before have been served
   */
  void proven(long requestedNs) {
    provenNs = requestedNs - provenNs > 0 ? requestedNs : provenNs;
  }

  /**
   * Returns whether a lease is past its deadline, but is kept until there is a newer proof of
   * leadership. A leader that cannot prove it, because its disk hangs or the other members are out
   * of reach, cannot serve renewals either. It must not end a lease whose renewal came in time.
   */
  boolean awaitsProof() {
    return awaitsProof;
  }

  /** Schedules a lease for its next checkpoint, unless something else comes first. */
  private void scheduleNextLook(int slot, long extraNs) {
    queue.dueAt(slot, late.lookNs(slot));
    checkpointer.schedule(slot, clock.nowNs() + extraNs);
  }

  /** Proposes revocations and checkpoints for the leases that are due, as far as limits allow. */
  void processDue() {
    Check.that(term != 0, "expiry without leading (P21)", term);
    observeTime.run();
    if (consensus.status().term() != term) {
      return; // the next tick will demote this member
    }
    awaitsProof = false;
    DueLeases due = new DueLeases();
    queue.poll(clock.nowNs(), timing.turnLeases(), due);
    late.review(clock.nowNs());
    if (!due.expired.isEmpty()) {
      proposeExpiry(due.expired);
    }
    if (!due.checkpoints.isEmpty()) {
      checkpointer.propose(due.checkpoints, knownIndex);
    }
    if (!due.mustWait && !continuing && queue.isDue(clock.nowNs())) {
      continuing = true;
      loop.execute(this::continueDue); // after the renewals that have arrived
    }
  }

  private void continueDue() {
    continuing = false;
    if (term != 0) {
      processDue();
    }
  }

  /** Decides about the leases that are due, and collects what one task proposes. */
  private final class DueLeases implements DeadlineQueue.Handler {

    final LeaseTable table = consensus.view().leases();
    final List<Long> expired = new ArrayList<>();
    final List<LeaseCheckpoint> checkpoints = new ArrayList<>();

    /** Whether the first lease has to wait, and the whole queue behind it. */
    boolean mustWait;

    @Override
    public boolean onDue(int slot, long nowNs) {
      meter.checked.increment();
      long id = queue.id(slot);
      Lease lease = table.get(id);
      if (lease == null) {
        remove(id); // revoked by a client; the change has not arrived here yet
      } else if (queue.find(lease) != slot) {
        // The id was revoked and granted again: this deadline belongs to the older lease (P18).
        add(lease, 0);
      } else if (late.beginsToRunOut(slot, nowNs)) {
        scheduleNextLook(slot, 0);
      } else if (queue.deadlineNs(slot) - nowNs > 0) {
        queue.dueAt(slot, late.lookNs(slot));
        if (!checkpointer.collect(slot, lease, nowNs, pinned.containsKey(id), checkpoints)) {
          queue.dueBy(slot, endOfLine(nowNs));
        }
      } else if (pinned.containsKey(id)) {
        queue.dueAt(slot, nowNs + timing.tickNs()); // a renewal that came in time is in progress
      } else {
        mustWait = !expire(slot, nowNs);
      }
      return !mustWait
          && expired.size() < batchSize.leases()
          && checkpoints.size() < timing.checkpointLeases();
    }

    /** Collects a lease for revocation, unless it has to wait. */
    private boolean expire(int slot, long nowNs) {
      if (queue.deadlineNs(slot) - provenNs > 0) {
        awaitsProof = true;
        return false;
      }
      if (revocationsInFlight >= timing.proposalsInFlight()) {
        return false; // continues when a proposal completes
      }
      if (!queue.has(slot, REVOKING)) {
        long holdNs = late.holdNs(slot, nowNs);
        if (holdNs > 0 || late.awaitsKeys(slot, nowNs)) {
          queue.dueAt(slot, endOfLine(nowNs));
          if (holdNs > 0) {
            queue.dueBy(slot, nowNs + holdNs);
          }
          return true;
        }
      }
      expired.add(queue.id(slot));
      queue.set(slot, REVOKING, true);
      queue.dueAt(slot, nowNs + timing.requestTimeoutNs()); // in case the proposal never completes
      return true;
    }
  }

  private void proposeExpiry(List<Long> ids) {
    revocationsInFlight++;
    long proposedIn = term;
    ExpireLeases expire =
        ExpireLeases.newBuilder().setTerm(term).setAsOf(knownIndex).addAllIds(ids).build();
    Command command = Command.newBuilder().setExpireLeases(expire).build();
    proposals
        .propose(loop, command, loop.nowNs() + timing.requestTimeoutNs())
        .onComplete(
            done -> {
              if (proposedIn != term) {
                return;
              }
              revocationsInFlight--;
              boolean applied = done.succeeded() && done.result().refusal() == null;
              expiryCompleted(ids, applied);
              if (applied) {
                processDue();
              }
            });
  }

  private void expiryCompleted(List<Long> ids, boolean applied) {
    // The machine revokes as many leases as fit into one command: the others are due at once.
    // After a failure all of them are due a little later.
    long retryNs = clock.nowNs() + (applied ? 0 : timing.tickNs());
    LeaseTable table = consensus.view().leases();
    int revoked = 0;
    for (long id : ids) {
      int slot = queue.find(id);
      boolean gone = slot == DeadlineQueue.NOT_FOUND || !table.contains(id);
      if (applied && gone) {
        revoked++;
      }
      if (slot != DeadlineQueue.NOT_FOUND && queue.has(slot, REVOKING)) {
        if (gone) {
          remove(id);
        } else {
          queue.dueAt(slot, retryNs);
        }
      }
    }
    meter.expired.add(revoked);
    if (applied) {
      batchSize.applied(ids.size());
    }
  }

  /**
   * Returns when a lease that has to wait is due again. Each gets a time of its own, no earlier
   * than that of the lease before. So a million leases may wait, and each task looks at a few of
   * them.
   */
  private long endOfLine(long nowNs) {
    long soonNs = nowNs + timing.tickNs();
    long nextNs = lineNs + timing.tickNs() / timing.checkpointLeases();
    lineNs = nextNs - soonNs > 0 ? nextNs : soonNs;
    return lineNs;
  }

  /**
   * Keeps leases from expiring and from getting a checkpoint until {@link #unpin}, because their
   * renewal has to wait. A checkpoint would have the time from before the renewal (P18).
   */
  void pin(long[] leaseIds) {
    for (long id : leaseIds) {
      pinned.addTo(id, 1);
    }
  }

  /** Reverts one {@link #pin} of this term. */
  void unpin(long[] leaseIds) {
    for (long id : leaseIds) {
      if (pinned.addTo(id, -1) == 1) {
        pinned.remove(id);
      }
    }
  }

  /** See {@link Checkpointer#clear}. The leases must be {@link #pin pinned}. */
  Future<Void> clearCheckpoints(List<Long> ids) {
    return checkpointer.clear(ids, knownIndex);
  }

  static long seconds(long count) {
    Check.that(count > 0, "a TTL is positive", count);
    return TimeUnit.SECONDS.toNanos(count); // the longest TTL, 9e9 s, saturates
  }

  /**
   * How many leases one proposal revokes. All later writes and renewals wait while it is applied,
   * so it should take about {@link #BUDGET_NS}. Some leases have one key, and others thousands.
   * Therefore the size begins small, and follows from the time that the last proposals took for
   * each lease. This leads to 500 leases of 10 µs, or to 5 leases of 1 ms.
   */
  private static final class BatchSize {

    /** With less, 100,000 leases take longer to expire; with more, renewals wait longer. */
    private static final long BUDGET_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int FIRST = 32;

    private final LongSupplier expiryNs;
    private final int largest;
    private int leases;
    private long seenNs;

    /** Leases revoked since {@link #seenNs} was read. */
    private long revoked;

    BatchSize(LongSupplier expiryNs, int largest) {
      this.expiryNs = expiryNs;
      this.largest = largest;
    }

    /** Begins a term. What other leaders have revoked does not count. */
    void begin() {
      leases = Math.min(FIRST, largest);
      seenNs = expiryNs.getAsLong();
      revoked = 0;
    }

    int leases() {
      return leases;
    }

    void countRevoked() {
      revoked++;
    }

    /** Takes note that a proposal with some leases has been applied, perhaps with others. */
    void applied(int proposed) {
      if (revoked == 0) {
        return;
      }
      long nowNs = expiryNs.getAsLong();
      long fitting = revoked * BUDGET_NS / Math.max(1, nowNs - seenNs);
      int most = proposed < leases ? leases : Math.min(2 * leases, largest);
      leases = (int) Math.max(1, Math.min(most, fitting));
      seenNs = nowNs;
      revoked = 0;
    }
  }
}
