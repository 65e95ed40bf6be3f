package io.mooring.lease;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.apply.LeaseDelta;
import io.mooring.apply.LeaseSink;
import io.mooring.base.Limits;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.eventloop.Strand;
import io.mooring.machine.View;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.outage.DeferralPolicy;
import io.mooring.outage.OutageHistory;
import io.mooring.outage.PauseDetector;
import io.mooring.raft.Consensus;
import io.mooring.raft.Proposals;
import io.mooring.raft.RaftStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Revokes the leases that were not renewed in time, while this member is the leader. Other members
 * track no deadlines. This class promotes and demotes the {@link Lessor} that holds the deadlines,
 * keeps it in step with grants and revocations, and drives it with a periodic tick. {@link
 * Renewals} extends the deadlines.
 *
 * <p>Runs on one {@link Strand}. The public methods may be called on any thread.
 */
public final class LeaseExpiry implements LeaseSink {

  private static final long SETTLE_POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long MAX_STARTUP_EXTENSION_NS = TimeUnit.SECONDS.toNanos(30);

  private final Loop loop;
  private final Clock clock;
  private final Consensus consensus;
  private final long memberId;
  private final LeaseTiming timing;
  private final Mailbox<LeaseDelta> deltas;

  /** Set when {@link #deltas} overflows, which makes the next tick reload the leases. */
  private final AtomicBoolean deltasLost = new AtomicBoolean();

  /**
   * Whether the lessor needs lease deltas. This is set before the lessor loads a view, and a view
   * is published before its deltas are offered, so the lessor misses none.
   */
  private volatile boolean wantsDeltas;

  private volatile @Nullable OutageHistory outages;
  private volatile BooleanSupplier clientsCanRenew = () -> true;

  // The last term in which this member, as the leader, waited for any member to open its client
  // ports, and when that wait began.
  private long portWaitTerm;
  private long portWaitSinceNs;

  private final ReplyBatch replies = new ReplyBatch();
  private final LeaseMeter meter = new LeaseMeter();
  private final Lessor lessor;
  private final PauseDetector pauses;
  private final RevocationWaiters revocationWaiters;
  private final Renewals renewals;

  // The total process pause time and total clock offset that detectPauseOrJump has already handled.
  private long pausedNs;
  private long offsetNs;

  private boolean stopped;

  /**
   * Creates the lease expiry task. Nothing runs until {@link #start} is called.
   *
   * @param loop the strand on which everything runs
   * @param clock the clock for lease deadlines
   * @param proposals used to propose expiries and checkpoints
   * @param memberId this member's ID
   * @param expiryApplyNs returns the total time that this member has spent applying expiries
   */
  public LeaseExpiry(
      Strand loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      long memberId,
      LeaseTiming timing,
      LongSupplier expiryApplyNs) {
    this.loop = loop;
    this.clock = clock;
    this.consensus = consensus;
    this.memberId = memberId;
    this.timing = timing;
    this.deltas = new Mailbox<>(loop, timing.maxWaiting(), this::onDeltas);
    this.lessor =
        new Lessor(
            loop,
            clock,
            consensus,
            proposals,
            timing,
            meter,
            expiryApplyNs,
            this::detectPauseOrJump);
    this.pauses = new PauseDetector(loop, timing.tickNs());
    this.revocationWaiters = new RevocationWaiters(replies, timing.maxWaiting());
    this.renewals =
        new Renewals(loop, clock, consensus, memberId, timing, lessor, this::detectPauseOrJump);
  }

  public Renewals renewals() {
    return renewals;
  }

  /**
   * Enables the expiry guard, which lets {@link DeferralPolicy} defer expiry. Must be called before
   * the first tick.
   */
  public void enableGuard(ExpiryGuardSettings settings) {
    lessor.enableGuard(settings);
    outages = settings.outages();
  }

  /** Returns {@link OutageHistory#disconnectedMembers}, or 0 if the expiry guard is disabled. */
  public int disconnectedMembers() {
    OutageHistory observed = outages;
    return observed == null ? 0 : observed.disconnectedMembers();
  }

  /**
   * Makes a new leader wait until clients can renew before it starts the leases' TTLs. Must be
   * called before the first tick.
   *
   * @param anyMemberServes whether any member has its client ports open; must not block
   */
  public void startTtlsWhen(BooleanSupplier anyMemberServes) {
    clientsCanRenew = anyMemberServes;
  }

  /**
   * If this member is the leader, starts the TTLs without waiting for the next tick. Must be called
   * after {@link #start}.
   */
  public void onClientPortsOpened() {
    loop.execute(() -> {
      if (!stopped) {
        tick();
      }
    });
  }

  /** Starts the periodic tick. */
  public void start() {
    loop.execute(() -> {
      if (!stopped) {
        pauses.start(this::tick);
        tick();
      }
    });
  }

  /** Stops the periodic tick, and fails all waiting requests. */
  public void stop() {
    loop.execute(() -> {
      stopped = true;
      pauses.stop();
      demote(EtcdError.STOPPED);
      renewals.stop();
      replies.flush();
    });
  }

  /** Returns the renewal and expiry counters. */
  public LeaseMeter meter() {
    return meter;
  }

  /** Returns the election timeout, which is how long it may take for an election to begin. */
  public long electionTimeoutNs() {
    return timing.electionTimeoutNs();
  }

  @Override
  public void offer(LeaseDelta delta, View view) {
    if (wantsDeltas && !onlyAttachesKeys(delta) && !deltas.offer(delta)) {
      deltasLost.set(true);
    }
  }

  /** Such a delta is not worth a wakeup. */
  private static boolean onlyAttachesKeys(LeaseDelta delta) {
    return !delta.changes().isEmpty()
        && delta.changes().stream().allMatch(it -> it.kind() == LeaseDelta.Kind.KEY_ATTACHED);
  }

  /**
   * Reads the remaining time of all leases, without confirming leadership.
   *
   * @param caller the event loop on which the future completes
   * @return pairs of lease ID and remaining nanoseconds, in no particular order; empty unless this
   *     member is the leader
   */
  public Future<long[]> remainingTimes(Loop caller) {
    Reply<long[]> reply = Reply.on(caller);
    loop.execute(() -> new RemainingTimes(reply, null).readSlice(0));
    return reply.promise().future();
  }

  /**
   * Finds the leases that expire next, without confirming leadership.
   *
   * @param caller the event loop on which the future completes
   * @param candidateIds the IDs to consider, in ascending order, or empty for all leases. Must not
   *     be modified after this call
   * @return up to {@code limit} pairs of lease ID and remaining nanoseconds, soonest first; empty
   *     unless this member is the leader
   */
  public Future<long[]> nextExpiries(Loop caller, long[] candidateIds, int limit) {
    Reply<long[]> reply = Reply.on(caller);
    loop.execute(
        () -> new RemainingTimes(reply, new NextExpiries(candidateIds, limit)).readSlice(0));
    return reply.promise().future();
  }

  /** Reads the remaining time of all leases, a limited number per event loop task. */
  private final class RemainingTimes {
    private final Reply<long[]> reply;
    private final @Nullable NextExpiries selection;
    private final long term = lessor.term();
    private final long nowNs = clock.nowNs();
    private final LongArrayList pairs;

    RemainingTimes(Reply<long[]> reply, @Nullable NextExpiries selection) {
      this.reply = reply;
      this.selection = selection;
      this.pairs = new LongArrayList(selection == null ? 2 * lessor.size() : 0);
    }

    void readSlice(int fromSlot) {
      if (term == 0 || term != lessor.term()) {
        replies.succeed(reply, new long[0]);
        replies.flush();
        return;
      }
      int next = lessor.readRemaining(fromSlot, nowNs, pairs);
      if (selection != null) {
        selection.drain(pairs);
      }
      if (next == DeadlineQueue.NOT_FOUND) {
        replies.succeed(reply, selection == null ? pairs.toLongArray() : selection.pairs());
        replies.flush();
      } else {
        loop.execute(() -> readSlice(next));
      }
    }
  }

  /**
   * Finds the leases whose expiry the guard is deferring, without confirming leadership.
   *
   * @param caller the event loop on which the future completes
   * @return up to {@link Limits#LISTED_HELD_LEASES} IDs; empty unless this member is the leader
   */
  public Future<long[]> heldLeases(Loop caller) {
    Promise<long[]> ids = caller.promise();
    loop.execute(() -> ids.complete(lessor.heldLeases(Limits.LISTED_HELD_LEASES)));
    return ids.future();
  }

  /**
   * Waits until an expired lease has been revoked.
   *
   * @param caller the event loop on which the future completes
   * @param term this member's term when it requested the renewal that was too late
   * @return 0, which is the TTL for a late renewal. Fails if the revocation times out. Fails with
   *     "leader changed" if the term ends first, because the next leader restarts the lease
   */
  public Future<Long> awaitRevocation(Loop caller, long leaseId, long term) {
    Reply<Long> reply = Reply.on(caller);
    loop.execute(() -> {
      if (consensus.view().leases().contains(leaseId)) {
        revocationWaiters.add(leaseId, term, loop.nowNs() + timing.requestTimeoutNs(), reply);
      } else {
        replies.succeed(reply, 0L);
      }
      replies.flush();
    });
    return reply.promise().future();
  }

  /**
   * Processes all due work without waiting for a tick. For tests.
   *
   * @param caller the event loop on which the future completes
   * @return true once the expired leases have been revoked on this member; false if this member is
   *     not the leader, or loses leadership first
   */
  public Future<Boolean> awaitSettled(Loop caller) {
    Promise<Boolean> result = caller.promise();
    loop.execute(() -> pollUntilSettled(result, 0, () -> false));
    return result.future();
  }

  /**
   * Polls a {@link Lessor#settledCondition}. {@code term} is 0 until a new leader starts tracking
   * deadlines.
   */
  private void pollUntilSettled(Promise<Boolean> result, long term, BooleanSupplier isSettled) {
    if (!stopped) {
      expireDue();
      replies.flush();
    }
    boolean isLeader = !stopped && consensus.status().leaderId() == memberId;
    if (!isLeader || (term != 0 && term != lessor.term())) {
      result.complete(false);
    } else if (term == 0 && lessor.term() != 0) {
      pollUntilSettled(result, lessor.term(), lessor.settledCondition());
    } else if (isSettled.getAsBoolean()) {
      result.complete(true);
    } else {
      loop.timer(SETTLE_POLL_NS, () -> pollUntilSettled(result, term, isSettled));
    }
  }

  /**
   * Returns the number of leases with a deadline, or 0 if this member is not the leader. Must be
   * called on the strand.
   */
  int size() {
    return lessor.size();
  }

  private void tick() {
    expireDue();
    long nowNs = loop.nowNs();
    revocationWaiters.sweep(nowNs, consensus.status().term(), consensus.view().leases());
    renewals.failStrandedRequests(nowNs);
    replies.flush();
  }

  /**
   * Detects whether this process has been paused, for example by a signal or a hypervisor, or
   * whether its clock has jumped. Called before every decision that depends on a deadline, and at
   * least once per tick.
   */
  private void detectPauseOrJump() {
    if (clock.offsetNs() != offsetNs) {
      offsetNs = clock.offsetNs();
      lessor.onClockJump();
    }
    long pauseNs = pauses.pausedNs() - pausedNs;
    pausedNs += pauseNs;
    if (pauseNs > timing.electionTimeoutNs()) {
      lessor.onPause(pauseNs);
      OutageHistory observed = outages;
      if (observed != null) {
        observed.onPause(pauseNs);
      }
    }
  }

  private void expireDue() {
    detectPauseOrJump();
    OutageHistory observed = outages;
    if (observed != null) {
      observed.observe();
    }
    updateLeadership();
    if (lessor.term() != 0) {
      // A load that is still running began before the deltas were lost, so it must finish before
      // the reload starts.
      if (!lessor.isLoading() && deltasLost.getAndSet(false)) {
        lessor.reload();
      }
      lessor.processDue();
      renewals.onLeaderTick();
    }
  }

  /** Promotes or demotes the lessor when leadership has changed. */
  private void updateLeadership() {
    RaftStatus status = consensus.status();
    lessor.observeLeader(status.term(), status.leaderId());
    // Until a new leader has applied an entry of its own term, it may be missing the previous
    // leader's last checkpoints. One of those may have restored a lease's full TTL for a renewal.
    // With the stale, shorter TTL, this member would expire the lease early.
    boolean caughtUp = consensus.view().appliedTerm() == status.term();
    long leadingTerm = status.leaderId() == memberId && caughtUp ? status.term() : 0;
    if (leadingTerm == lessor.term()) {
      return;
    }
    if (lessor.term() != 0) {
      demote(EtcdError.LEADER_CHANGED);
    }
    if (leadingTerm != 0 && !clientsCanRenew.getAsBoolean()) {
      if (portWaitTerm != leadingTerm) {
        portWaitTerm = leadingTerm;
        portWaitSinceNs = loop.nowNs();
      }
    } else if (leadingTerm != 0) {
      // A host that was slow to open its ports is also slow to serve its first requests.
      long startupNs = portWaitTerm == leadingTerm ? loop.nowNs() - portWaitSinceNs : 0;
      deltasLost.set(false);
      wantsDeltas = true;
      lessor.promote(leadingTerm, Math.min(startupNs, MAX_STARTUP_EXTENSION_NS));
      renewals.confirmIfRequestsWaiting();
    }
  }

  private void demote(WireError reason) {
    wantsDeltas = false;
    lessor.demote();
    revocationWaiters.failAll(reason);
  }

  private void onDeltas(List<LeaseDelta> drained) {
    LeaseTable table = consensus.view().leases();
    for (LeaseDelta delta : drained) {
      for (LeaseDelta.Change change : delta.changes()) {
        long id = change.leaseId();
        switch (change.kind()) {
          case GRANTED -> lessor.onGranted(table.get(id));
          case REVOKED -> {
            lessor.onRevoked(id, table.get(id));
            revocationWaiters.onRevoked(id);
          }
          case CHECKPOINTED, KEY_ATTACHED -> {} // neither changes a deadline
        }
      }
      lessor.advanceKnownIndex(delta.appliedIndex());
    }
    replies.flush();
  }
}
