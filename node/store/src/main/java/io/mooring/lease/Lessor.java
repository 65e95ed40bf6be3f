package io.mooring.lease;

import io.mooring.api.etcdserverpb.LeaseCheckpoint;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.base.Check;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.outage.DeferralPolicy.Pause;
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
 * Tracks the deadlines of all leases during one leadership term, like etcd's lessor
 * (server/lease/lessor.go). {@link #promote} loads them, and {@link #renew} extends them. {@link
 * #processDue} proposes the revocation of expired leases, and passes other due leases to the {@link
 * Checkpointer}. This class owns the deadline queue and the flags of the leases in it.
 *
 * <p>Proposals are limited in size and number. Each proposal carries two values that prevent it
 * from revoking the wrong leases:
 *
 * <ul>
 *   <li>the term, because the state machine ignores a proposal that is committed in any other term
 *       (L5);
 *   <li>the log index up to which this member had seen all grants, because the state machine skips
 *       a lease that was granted later under the same ID (P18).
 * </ul>
 *
 * <p>If a proposal fails or is only partly applied, the remaining leases become due again. Confined
 * to the strand of {@link LeaseExpiry}.
 */
final class Lessor {

  // Flags of a lease in the queue.

  /** A revocation has been proposed, so the lease can no longer be renewed. */
  static final int REVOKING = 1;

  /** A checkpoint has been proposed, and may have been committed. */
  static final int CHECKPOINTED = 2;

  /** The lease has been renewed in this term. */
  static final int RENEWED = 4;

  /** {@link ExpiryGuard} has seen the lease renewed regularly, and it is not running out. */
  static final int REGULAR = 8;

  /**
   * {@link ExpiryGuard} tracks the lease as running out, with less than a quarter of its TTL left.
   */
  static final int RUNNING_OUT = 16;

  /** The lease predates this term, and has not been renewed in it. */
  static final int INHERITED = 32;

  private final Loop loop;
  private final Clock clock;
  private final Consensus consensus;
  private final Proposals proposals;
  private final LeaseTiming timing;
  private final LeaseMeter meter;
  private final Runnable detectPauseOrJump;
  private final Checkpointer checkpointer;
  private final BatchSize batchSize;
  private final DeadlineQueue queue = new DeadlineQueue();
  private final ExpiryGuard guard;
  private final Delegations delegations;

  /** The number of renewals waiting for {@link #clearCheckpoints}, by lease ID. */
  private final Long2IntOpenHashMap pinned = new Long2IntOpenHashMap();

  /** The term in which this member is the leader and tracks deadlines, or 0 otherwise. */
  private long term;

  /** A cursor over the leases that remain to be loaded, or null if no load is in progress. */
  private @Nullable TreeCursor<Lease> loadCursor;

  private int revocationsInFlight;

  /** When the latest successful ReadIndex was requested. All earlier renewals have been served. */
  private long confirmedNs;

  private boolean awaitsConfirmation;

  /** Whether a task has been queued to continue processing due leases. */
  private boolean continuationScheduled;

  /** The latest due time assigned to a postponed lease. */
  private long lastPostponedDueNs;

  /** The log index up to which the queue reflects all grants and revocations. */
  private long knownIndex;

  /**
   * Creates a lessor with no leases.
   *
   * @param expiryApplyNs see {@link LeaseExpiry}
   * @param detectPauseOrJump calls {@link #onPause} or {@link #onClockJump} if the process has just
   *     been paused or its clock has just jumped
   */
  Lessor(
      Loop loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      LeaseTiming timing,
      LeaseMeter meter,
      LongSupplier expiryApplyNs,
      Runnable detectPauseOrJump) {
    this.loop = loop;
    this.clock = clock;
    this.detectPauseOrJump = detectPauseOrJump;
    this.consensus = consensus;
    this.proposals = proposals;
    this.timing = timing;
    this.meter = meter;
    this.checkpointer = new Checkpointer(loop, proposals, timing, queue);
    this.batchSize = new BatchSize(expiryApplyNs, timing.maxLeasesPerExpiry());
    this.guard = new ExpiryGuard(clock, queue, meter);
    this.delegations = new Delegations(clock, timing, queue, guard, meter);
  }

  /** See {@link LeaseExpiry#enableGuard}. */
  void enableGuard(ExpiryGuardSettings settings) {
    guard.enable(settings);
  }

  /** Returns the term in which this member tracks deadlines, or 0. */
  long term() {
    return term;
  }

  /** Returns the number of leases in the queue. */
  int size() {
    return queue.size();
  }

  /**
   * Reads the remaining time of as many leases as one task may process. See {@link
   * DeadlineQueue#readRemaining}.
   */
  int readRemaining(int fromSlot, long nowNs, LongArrayList pairs) {
    return queue.readRemaining(fromSlot, timing.leasesPerTask(), nowNs, pairs);
  }

  /** Records the current leader, or 0 if there is none. Called on every tick. */
  void observeLeader(long currentTerm, long leaderId) {
    checkpointer.observeLeader(currentTerm, leaderId);
  }

  /**
   * Starts a term as the leader. Each lease gets its checkpointed TTL, or its full TTL if it has no
   * checkpoint, plus the {@link LeaseTiming#promotionExtensionNs}.
   *
   * @param startupNs added instead of that extension if it is longer
   */
  void promote(long newTerm, long startupNs) {
    Check.that(term == 0 && newTerm != 0, "promoted twice", term, newTerm);
    term = newTerm;
    revocationsInFlight = 0;
    checkpointer.promote(newTerm);
    confirmedNs = clock.nowNs();
    awaitsConfirmation = false;
    lastPostponedDueNs = clock.nowNs();
    batchSize.reset();
    load(Math.max(timing.promotionExtensionNs(), startupNs));
  }

  /** Ends the term and discards all deadlines, because only the leader may expire leases. */
  void demote() {
    term = 0;
    checkpointer.demote();
    loadCursor = null;
    queue.clear();
    pinned.clear();
    guard.reset();
    delegations.clear();
  }

  // Tracking the set of leases.

  boolean isLoading() {
    return loadCursor != null;
  }

  /** Loads any leases that are missing from the queue because deltas were lost. */
  void reload() {
    load(0);
  }

  private void load(long extraNs) {
    View view = consensus.view();
    advanceKnownIndex(view.appliedIndex());
    loadCursor = view.leases().cursor();
    loadSlice(loadCursor, extraNs);
  }

  /** Loads the leases in several tasks, so that the event loop stays responsive. */
  private void loadSlice(TreeCursor<Lease> from, long extraNs) {
    if (loadCursor != from) {
      return; // superseded by another term or another load
    }
    View view = consensus.view();
    for (int i = 0; i < timing.leasesPerTask(); i++) {
      if (!from.next()) {
        loadCursor = null;
        return;
      }
      // The lease may have been revoked since the load began, or may already be in the queue.
      Lease lease = view.leases().get(from.value().id());
      if (lease != null && queue.find(lease) == DeadlineQueue.NOT_FOUND) {
        add(lease, extraNs);
      }
    }
    loop.execute(() -> loadSlice(from, extraNs));
  }

  /**
   * Adds a lease. {@code extraNs} is positive if and only if the lease is inherited from an earlier
   * term.
   */
  private int add(Lease lease, long extraNs) {
    remove(lease.id());
    int slot =
        queue.schedule(lease, clock.nowNs() + secondsToNanos(lease.effectiveSeconds()) + extraNs);
    queue.setFlag(slot, CHECKPOINTED, lease.remainingSeconds() > 0);
    queue.setFlag(slot, INHERITED, extraNs > 0);
    guard.onTtlStarted(slot, clock.nowNs());
    scheduleNextCheck(slot, extraNs);
    return slot;
  }

  private void remove(long leaseId) {
    int slot = queue.find(leaseId);
    if (slot != DeadlineQueue.NOT_FOUND) {
      guard.onRemoval(slot);
      queue.cancel(leaseId);
    }
  }

  /**
   * Adds a newly granted lease.
   *
   * @param current the lease that currently has the granted ID, which may come from a later grant;
   *     null if it has been revoked
   */
  void onGranted(@Nullable Lease current) {
    if (term != 0 && current != null && queue.find(current) == DeadlineQueue.NOT_FOUND) {
      // During a load, this may be a late delta from the previous term, whose delegates may still
      // renew the lease.
      add(current, isLoading() ? timing.promotionExtensionNs() : 0);
    }
  }

  /** Removes a revoked lease, unless the queue already has a later lease with the same ID. */
  void onRevoked(long leaseId, @Nullable Lease current) {
    batchSize.countRevoked();
    if (current == null || queue.find(current) == DeadlineQueue.NOT_FOUND) {
      remove(leaseId);
    }
  }

  /** Records that the queue reflects all grants and revocations up to a log index. */
  void advanceKnownIndex(long appliedIndex) {
    knownIndex = Math.max(knownIndex, appliedIndex);
  }

  /**
   * Returns a lease's slot, or {@link DeadlineQueue#NOT_FOUND} if the lease does not exist. Adds
   * the lease if it is not in the queue yet, which can happen because the view is published before
   * its deltas, and deltas may be lost. For the same reason, the queue may contain an older lease
   * with the same ID.
   */
  private int findOrAddSlot(LeaseTable table, long leaseId) {
    Lease lease = table.get(leaseId);
    if (lease == null) {
      return DeadlineQueue.NOT_FOUND;
    }
    int slot = queue.find(lease);
    return slot != DeadlineQueue.NOT_FOUND
        ? slot
        : add(lease, loadCursor == null ? 0 : timing.promotionExtensionNs());
  }

  // Client requests.

  /**
   * Looks up the slots to pass to the methods below. They are valid until the next lookup or event
   * loop task.
   */
  int[] findOrAddSlots(long[] leaseIds) {
    LeaseTable table = consensus.view().leases();
    int[] slots = new int[leaseIds.length];
    for (int i = 0; i < slots.length; i++) {
      slots[i] = findOrAddSlot(table, leaseIds[i]);
    }
    return slots;
  }

  /**
   * Renews a lease. The caller must have confirmed that this member is the leader.
   *
   * @param requestedNs when the renewal was requested. This decides whether it was in time, because
   *     the confirmation may have taken longer than the lease had left
   * @return the granted TTL in seconds, 0 if the lease does not exist, or {@link Renewals#EXPIRING}
   */
  long renew(int slot, long requestedNs) {
    long ttlSeconds = extend(slot, requestedNs);
    if (ttlSeconds > 0) {
      meter.renewed.increment();
    }
    return ttlSeconds;
  }

  /**
   * Extends a lease's deadline like {@link #renew}. Unlike a renewal, this needs no leadership
   * confirmation, because it promises nothing to a client.
   */
  long extend(int slot, long requestedNs) {
    if (slot == DeadlineQueue.NOT_FOUND) {
      return 0;
    }
    if (queue.hasFlag(slot, REVOKING)) {
      return Renewals.EXPIRING;
    }
    long nowNs = clock.nowNs();
    if (queue.deadlineNs(slot) - requestedNs <= 0) {
      if (isExpiryDeferred(slot, nowNs)) {
        guard.onLateRenewal(slot, nowNs);
      } else if (delegations.latestDeadlineNs(slot) - requestedNs <= 0) {
        return Renewals.EXPIRING;
      }
    }
    guard.onRenewal(slot, nowNs);
    queue.setFlag(slot, RENEWED, true);
    queue.setFlag(slot, INHERITED, false);
    long ttlSeconds = queue.ttlSeconds(slot);
    long deadlineNs = nowNs + secondsToNanos(ttlSeconds);
    if (deadlineNs - queue.deadlineNs(slot) >= 0) { // promote() may have set a later deadline
      queue.extend(slot, deadlineNs);
    }
    queue.ensureDueBy(slot, guard.nextCheckNs(slot));
    return ttlSeconds;
  }

  /** See {@link ExpiryGuard#onRenewedThrough}. */
  void onRenewedThrough(long processId, int[] slots) {
    guard.onRenewedThrough(processId, slots);
  }

  /** See {@link Delegations#onReport}. */
  long onReport(long processId, DelegateReport report) {
    return delegations.onReport(processId, report);
  }

  /** Returns a lease's remaining nanoseconds, or {@link Renewals#UNKNOWN}. */
  long remainingNs(int slot) {
    if (slot == DeadlineQueue.NOT_FOUND) {
      return Renewals.UNKNOWN;
    }
    long nowNs = clock.nowNs();
    long remainingNs = queue.deadlineNs(slot) - nowNs;
    return remainingNs < 0 && outlivesDeadline(slot, nowNs) ? 0 : remainingNs;
  }

  /** Returns whether a lease that is past its deadline is waiting for a delegate or the guard. */
  private boolean outlivesDeadline(int slot, long nowNs) {
    return delegations.latestDeadlineNs(slot) - nowNs > 0 || isExpiryDeferred(slot, nowNs);
  }

  /** Returns up to {@code limit} IDs of leases whose expiry the guard is deferring. */
  long[] heldLeases(int limit) {
    long nowNs = clock.nowNs();
    return guard
        .deferralCandidates()
        .filter(slot -> queue.deadlineNs(slot) - nowNs < 0 && isExpiryDeferred(slot, nowNs))
        .limit(limit)
        .mapToLong(queue::id)
        .toArray();
  }

  /** Returns whether the guard is deferring the expiry of a lease that is past its deadline. */
  private boolean isExpiryDeferred(int slot, long nowNs) {
    return !queue.hasFlag(slot, REVOKING) && guard.deferralNs(slot, nowNs) > 0;
  }

  /** Returns whether a lease can still be renewed and may have a checkpoint. */
  boolean hasCheckpoint(int slot) {
    return slot != DeadlineQueue.NOT_FOUND
        && queue.hasFlag(slot, CHECKPOINTED)
        && !queue.hasFlag(slot, REVOKING);
  }

  /** Compensates the leases for time lost while this process was paused. See {@link Pause}. */
  void onPause(long pauseNs) {
    if (term != 0) {
      queue.onPause(pauseNs, clock.nowNs(), timing.requestTimeoutNs());
    }
  }

  /**
   * Forgets which leases were renewed regularly, because renewals that seem overdue after a clock
   * jump do not mean that their clients are unreachable. Only the grace period after a cluster
   * outage continues to apply.
   */
  void onClockJump() {
    guard.resetStates();
    queue.clearFlags(RENEWED | REGULAR | RUNNING_OUT);
  }

  /**
   * Returns a condition that becomes true once every lease that is now past its deadline has been
   * revoked or had its expiry deferred, and every checkpoint that is now due has been replicated.
   */
  BooleanSupplier settledCondition() {
    long nowNs = clock.nowNs();
    LongArrayList overdue = new LongArrayList();
    LeaseTable table = consensus.view().leases();
    for (TreeCursor<Lease> all = table.cursor(); all.next(); ) {
      long id = all.value().id();
      findOrAddSlot(table, id); // adds the lease if its grant delta has not arrived yet
      if (queue.expiresBy(id, nowNs)) {
        overdue.add(id);
      }
    }
    return () -> {
      overdue.removeIf(
          id -> !queue.expiresBy(id, nowNs) || outlivesDeadline(queue.find(id), clock.nowNs()));
      return overdue.isEmpty() && !checkpointer.isInFlight() && !queue.isDue(nowNs);
    };
  }

  // Processing due leases.

  /**
   * Records a successful ReadIndex, which shows that this member is the leader and that its state
   * machine has caught up.
   *
   * @param requestedNs when the ReadIndex was requested. All earlier renewals must have been served
   */
  void onLeadershipConfirmed(long requestedNs) {
    confirmedNs = requestedNs - confirmedNs > 0 ? requestedNs : confirmedNs;
    // If no expiry was waiting for this ReadIndex, leave the due leases to the next tick, which
    // revokes them in one proposal instead of one per ReadIndex.
    if (awaitsConfirmation) {
      scheduleContinuation();
    }
  }

  /**
   * Returns whether a lease is past its deadline but cannot expire until a newer ReadIndex
   * succeeds. A leader that cannot confirm its leadership, because its disk hangs or the other
   * members are unreachable, cannot serve renewals either. It must not expire a lease whose renewal
   * arrived in time.
   */
  boolean awaitsConfirmation() {
    return awaitsConfirmation;
  }

  /**
   * Schedules a lease for whichever comes first: its next checkpoint, the time when the expiry
   * guard treats it as running out, or its deadline.
   */
  private void scheduleNextCheck(int slot, long extraNs) {
    queue.setDueTime(slot, guard.nextCheckNs(slot));
    checkpointer.schedule(slot, clock.nowNs() + extraNs);
  }

  /** Proposes revocations and checkpoints for the due leases, as far as the limits allow. */
  void processDue() {
    Check.that(term != 0, "only the leader may expire leases (P21)", term);
    detectPauseOrJump.run();
    if (consensus.status().term() != term) {
      return; // the next tick will demote this member
    }
    awaitsConfirmation = false;
    DueLeases due = new DueLeases();
    queue.poll(clock.nowNs(), timing.leasesPerTask(), due);
    guard.review(clock.nowNs());
    delegations.removeTimedOut(clock.nowNs());
    if (!due.expired.isEmpty()) {
      proposeExpiry(due.expired);
    }
    if (!due.checkpoints.isEmpty()) {
      checkpointer.propose(due.checkpoints, knownIndex);
    }
    if (!due.mustWait && queue.isDue(clock.nowNs())) {
      scheduleContinuation();
    }
  }

  private void scheduleContinuation() {
    if (!continuationScheduled) {
      continuationScheduled = true;
      loop.execute(this::continueDue); // lets queued renewals run first
    }
  }

  private void continueDue() {
    continuationScheduled = false;
    if (term != 0) {
      processDue();
    }
  }

  /** Decides what to do with each due lease, and collects the proposals for one task. */
  private final class DueLeases implements DeadlineQueue.Handler {

    final LeaseTable table = consensus.view().leases();
    final List<Long> expired = new ArrayList<>();
    final List<LeaseCheckpoint> checkpoints = new ArrayList<>();

    /**
     * Whether the lease at the head of the queue has to wait, which also blocks all leases behind
     * it.
     */
    boolean mustWait;

    @Override
    public boolean onDue(int slot, long nowNs) {
      meter.checked.increment();
      long id = queue.id(slot);
      Lease lease = table.get(id);
      if (lease == null) {
        remove(id); // revoked by a client, but the delta has not arrived yet
      } else if (queue.find(lease) != slot) {
        // The ID was revoked and granted again, so this deadline belongs to the older lease (P18).
        add(lease, 0);
      } else if (guard.tryMarkRunningOut(slot, nowNs)) {
        scheduleNextCheck(slot, 0);
      } else if (queue.deadlineNs(slot) - nowNs > 0) {
        queue.setDueTime(slot, guard.nextCheckNs(slot));
        if (!checkpointer.collect(slot, lease, nowNs, pinned.containsKey(id), checkpoints)) {
          queue.ensureDueBy(slot, nextPostponedDueNs(nowNs));
        }
      } else if (pinned.containsKey(id)) {
        queue.setDueTime(
            slot, nowNs + timing.tickNs()); // a renewal that arrived in time is in progress
      } else {
        mustWait = !tryExpire(slot, nowNs);
      }
      return !mustWait
          && expired.size() < batchSize.leases()
          && checkpoints.size() < timing.maxLeasesPerCheckpoint();
    }

    /**
     * Collects a lease for revocation, or postpones it for a delegate or the expiry guard. Returns
     * false if the whole queue has to wait.
     */
    private boolean tryExpire(int slot, long nowNs) {
      long latestDeadlineNs = delegations.latestDeadlineNs(slot);
      long delegatedNs = latestDeadlineNs - nowNs;
      if (delegatedNs > 0) {
        guard.onUnreported(slot);
      } else if (latestDeadlineNs - confirmedNs > 0) {
        awaitsConfirmation = true;
        return false;
      }
      if (revocationsInFlight >= timing.maxProposalsInFlight()) {
        return false; // resumes when a proposal completes
      }
      if (!queue.hasFlag(slot, REVOKING)) {
        long deferralNs = Math.max(delegatedNs, guard.deferralNs(slot, nowNs));
        if (deferralNs > 0 || guard.awaitsKeys(slot, nowNs)) {
          queue.setDueTime(slot, nextPostponedDueNs(nowNs));
          if (deferralNs > 0) {
            queue.ensureDueBy(slot, nowNs + deferralNs);
          }
          return true;
        }
      }
      expired.add(queue.id(slot));
      queue.setFlag(slot, REVOKING, true);
      queue.setDueTime(
          slot, nowNs + timing.requestTimeoutNs()); // in case the proposal never completes
      return true;
    }
  }

  private void proposeExpiry(List<Long> ids) {
    revocationsInFlight++;
    long proposalTerm = term;
    ExpireLeases expire =
        ExpireLeases.newBuilder().setTerm(term).setAsOf(knownIndex).addAllIds(ids).build();
    Command command = Command.newBuilder().setExpireLeases(expire).build();
    proposals
        .propose(loop, command, loop.nowNs() + timing.requestTimeoutNs())
        .onComplete(done -> {
          if (proposalTerm != term) {
            return;
          }
          revocationsInFlight--;
          boolean applied = done.succeeded() && done.result().rejection() == null;
          onExpiryCompleted(ids, applied);
          if (applied) {
            processDue();
          }
        });
  }

  private void onExpiryCompleted(List<Long> ids, boolean applied) {
    // The state machine may stop early to limit the work per command. The leases that it did not
    // revoke are due again immediately. After a failure, all are due again one tick later.
    long retryNs = clock.nowNs() + (applied ? 0 : timing.tickNs());
    LeaseTable table = consensus.view().leases();
    int revoked = 0;
    for (long id : ids) {
      int slot = queue.find(id);
      boolean gone = slot == DeadlineQueue.NOT_FOUND || !table.contains(id);
      if (applied && gone) {
        revoked++;
      }
      if (slot != DeadlineQueue.NOT_FOUND && queue.hasFlag(slot, REVOKING)) {
        if (gone) {
          remove(id);
        } else {
          queue.setDueTime(slot, retryNs);
        }
      }
    }
    meter.expired.add(revoked);
    if (applied) {
      batchSize.onApplied(ids.size());
    }
  }

  /**
   * Returns the next due time for a postponed lease. Each lease gets its own time, after that of
   * the previous one. Even if a million leases are postponed, each task then checks only a few of
   * them.
   */
  private long nextPostponedDueNs(long nowNs) {
    long soonNs = nowNs + timing.tickNs();
    long nextNs = lastPostponedDueNs + timing.tickNs() / timing.maxLeasesPerCheckpoint();
    lastPostponedDueNs = nextNs - soonNs > 0 ? nextNs : soonNs;
    return lastPostponedDueNs;
  }

  /**
   * Prevents leases from expiring or being checkpointed until {@link #unpin}, because their renewal
   * has to wait. A checkpoint would record the remaining time from before the renewal (P18).
   */
  void pin(long[] leaseIds) {
    for (long id : leaseIds) {
      pinned.addTo(id, 1);
    }
  }

  /** Undoes one {@link #pin} from this term. */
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

  static long secondsToNanos(long seconds) {
    Check.that(seconds > 0, "a TTL must be positive", seconds);
    return TimeUnit.SECONDS.toNanos(seconds); // the longest TTL, 9e9 s, just fits in a long
  }

  /**
   * Adapts the number of leases that one proposal revokes. Later writes and renewals wait while a
   * proposal is applied, so it should take about {@link #BUDGET_NS}. Some leases have one key and
   * others have thousands, so the batch size starts small and then follows the measured time per
   * lease. For example, it settles at 500 leases if each takes 10 µs, or at 5 if each takes 1 ms.
   */
  private static final class BatchSize {

    /**
     * A trade-off: a smaller budget slows down the expiry of 100,000 leases, and a larger one
     * delays renewals.
     */
    private static final long BUDGET_NS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final int INITIAL_LEASES = 32;

    private final LongSupplier expiryApplyNs;
    private final int maxLeases;
    private int leases;
    private long lastExpiryApplyNs;

    /** Leases revoked since {@link #lastExpiryApplyNs} was read. */
    private long revoked;

    BatchSize(LongSupplier expiryApplyNs, int maxLeases) {
      this.expiryApplyNs = expiryApplyNs;
      this.maxLeases = maxLeases;
    }

    /**
     * Resets the measurements for a new term, so that revocations by other leaders do not count.
     */
    void reset() {
      leases = Math.min(INITIAL_LEASES, maxLeases);
      lastExpiryApplyNs = expiryApplyNs.getAsLong();
      revoked = 0;
    }

    int leases() {
      return leases;
    }

    void countRevoked() {
      revoked++;
    }

    /**
     * Adjusts the batch size after a proposal for {@code proposed} leases has been applied. The
     * measurement may also cover other proposals.
     */
    void onApplied(int proposed) {
      if (revoked == 0) {
        return;
      }
      long totalApplyNs = expiryApplyNs.getAsLong();
      long leasesWithinBudget = revoked * BUDGET_NS / Math.max(1, totalApplyNs - lastExpiryApplyNs);
      int growthLimit = proposed < leases ? leases : Math.min(2 * leases, maxLeases);
      leases = (int) Math.max(1, Math.min(growthLimit, leasesWithinBudget));
      lastExpiryApplyNs = totalApplyNs;
      revoked = 0;
    }
  }
}
