package io.mooring.lease;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.apply.LeaseDelta;
import io.mooring.apply.LeaseSink;
import io.mooring.base.BackPressure;
import io.mooring.base.Limits;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.CommandCodec;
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
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases while this member is the leader, and revokes those that were not renewed in time.
 * Other members track no deadlines.
 *
 * <p>Renewals are not written to the Raft log. Instead, the leader confirms its leadership with one
 * ReadIndex for all waiting requests, and then extends the deadlines in its {@link Lessor}. A lease
 * is revoked only after a ReadIndex that was requested after its deadline. By then every renewal
 * that arrived in time has been served, so none is missed.
 *
 * <p>A ReadIndex waits until the state machine has applied all committed entries, and deleting a
 * million keys keeps the state machine busy for seconds. After waiting for one tick, renewals
 * therefore bypass the state machine; see {@link #bypassStateMachine}.
 *
 * <p>Renewals forwarded by a follower usually {@linkplain #renewForwarded confirm the leadership
 * themselves}, and are served on arrival. The package comment has a diagram.
 *
 * <p>Runs on one event loop. The public methods may be called on any thread.
 */
public final class LeaseExpiry implements LeaseSink {

  /** The result of a renewal that arrived too late: the lease has expired and is being revoked. */
  public static final long EXPIRING = -1;

  /** The remaining time reported for a lease that does not exist. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  private static final long SETTLE_POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long MAX_STARTUP_EXTENSION_NS = TimeUnit.SECONDS.toNanos(30);

  private enum Kind {
    /** Renews the leases. See {@link Lessor#renew} for the results. */
    RENEW,
    /** Reads the leases' remaining time. See {@link Lessor#remainingNs} for the results. */
    REMAINING
  }

  /**
   * A request that is waiting for leadership to be confirmed.
   *
   * @param ids the lease IDs; must not be modified
   * @param requestedNs when the request was made, on the lease deadline clock
   * @param deadlineNs when the request stops waiting for a leader, on the event loop's clock
   * @param confirmation the request's own leadership confirmation, or null if it needs a ReadIndex
   * @param reply receives one result per ID
   */
  @SuppressWarnings("ArrayRecordComponent") // the array is never modified or compared
  private record Request(
      Kind kind,
      long[] ids,
      long requestedNs,
      long deadlineNs,
      @Nullable Confirmation confirmation,
      Reply<long[]> reply) {}

  /**
   * A leadership confirmation that is valid for a single request.
   *
   * @param unapplied see {@link Consensus#unappliedCommands}
   */
  private record Confirmation(long term, List<byte[]> unapplied) {}

  private final Loop loop;
  private final Clock clock;
  private final Consensus consensus;
  private final long memberId;
  private final LeaseTiming timing;
  private final Mailbox<LeaseDelta> deltas;
  private final Mailbox<Request> requests;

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
  private ArrayDeque<Request> waiting = new ArrayDeque<>();

  /** The requests covered by the ReadIndex in flight. */
  private ArrayDeque<Request> confirming = new ArrayDeque<>();

  // The total process pause time and total clock offset that detectPauseOrJump has already handled.
  private long pausedNs;
  private long offsetNs;

  private long readIndexRequestedNs;
  private boolean readIndexInFlight;
  private boolean bypassInFlight;
  private boolean stopped;

  /**
   * Creates the lease expiry task. Nothing runs until {@link #start} is called.
   *
   * @param loop the event loop on which everything runs
   * @param clock the clock for lease deadlines
   * @param proposals used to propose expiries and checkpoints
   * @param memberId this member's ID
   * @param expiryApplyNs returns the total time that this member has spent applying expiries
   */
  public LeaseExpiry(
      Loop loop,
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
    this.requests = new Mailbox<>(loop, timing.maxWaiting(), this::onRequests);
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
    loop.execute(
        () -> {
          if (!stopped) {
            tick();
          }
        });
  }

  /** Starts the periodic tick. */
  public void start() {
    loop.execute(
        () -> {
          if (!stopped) {
            pauses.start(this::tick);
            tick();
          }
        });
  }

  /** Stops the periodic tick, and fails all waiting requests. */
  public void stop() {
    loop.execute(
        () -> {
          stopped = true;
          pauses.stop();
          demote(EtcdError.STOPPED);
          waiting.forEach(request -> replies.fail(request.reply, EtcdError.STOPPED.exception()));
          waiting.clear();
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
    if (wantsDeltas && !deltas.offer(delta)) {
      deltasLost.set(true);
    }
  }

  /**
   * Renews leases.
   *
   * @param caller the event loop on which the future completes
   * @param ids must not be modified after this call
   * @return for each lease, its TTL in seconds, 0 if it does not exist, or {@link #EXPIRING}
   */
  public Future<long[]> renew(Loop caller, long[] ids) {
    return submit(caller, Kind.RENEW, ids, clock.nowNs(), null);
  }

  /**
   * Like {@link #renew}, for renewals forwarded by a follower. If the follower and this leader form
   * a quorum, the follower's message confirms the leadership (R13). The message may have been
   * delayed, so it confirms nothing for other renewals, and never allows an expiry.
   *
   * @param term the follower's term, read after the renewals arrived there
   */
  public Future<long[]> renewForwarded(Loop caller, long[] ids, long followerId, long term) {
    long requestedNs = clock.nowNs(); // the Raft event loop may take a while to respond
    return consensus
        .unappliedCommands(caller, followerId, term)
        .map(unapplied -> unapplied == null ? null : new Confirmation(term, unapplied))
        .compose(confirmation -> submit(caller, Kind.RENEW, ids, requestedNs, confirmation));
  }

  /**
   * Reads a lease's remaining time.
   *
   * @param caller the event loop on which the future completes
   * @return the time in nanoseconds, which is negative after the deadline, or {@link #UNKNOWN} if
   *     the lease does not exist
   */
  public Future<Long> remainingNs(Loop caller, long leaseId) {
    return submit(caller, Kind.REMAINING, new long[] {leaseId}, clock.nowNs(), null)
        .map(results -> results[0]);
  }

  private Future<long[]> submit(
      Loop caller, Kind kind, long[] ids, long requestedNs, @Nullable Confirmation confirmation) {
    Reply<long[]> reply = Reply.on(caller);
    long deadlineNs = loop.nowNs() + timing.requestTimeoutNs();
    if (!requests.offer(new Request(kind, ids, requestedNs, deadlineNs, confirmation, reply))) {
      reply.promise().fail(BackPressure.Reason.RENEWALS.exception());
    }
    return reply.promise().future();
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
    loop.execute(
        () -> {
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
   * called on the event loop.
   */
  int size() {
    return lessor.size();
  }

  private void tick() {
    expireDue();
    long nowNs = loop.nowNs();
    revocationWaiters.sweep(nowNs, consensus.status().term(), consensus.view().leases());
    failStrandedRequests(nowNs);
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
      if (lessor.awaitsConfirmation()) {
        confirmLeadership();
      }
      if (readIndexInFlight && loop.nowNs() - readIndexRequestedNs >= timing.tickNs()) {
        bypassStateMachine();
      }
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
      confirmIfRequestsWaiting();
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
          case CHECKPOINTED -> {} // proposed by the lessor itself
        }
      }
      lessor.advanceKnownIndex(delta.appliedIndex());
    }
    replies.flush();
  }

  private void onRequests(List<Request> drained) {
    int leases = 0;
    for (Request request : drained) {
      leases += request.ids.length;
      if (leases - request.ids.length >= timing.leasesPerTask() || !tryServeConfirmed(request)) {
        waiting.add(request);
      }
    }
    while (waiting.size() > timing.maxWaiting()) {
      replies.fail(waiting.removeLast().reply, BackPressure.Reason.RENEWALS.exception());
    }
    replies.flush();
    confirmIfRequestsWaiting();
  }

  private boolean tryServeConfirmed(Request request) {
    Confirmation confirmation = request.confirmation;
    if (confirmation == null || !isLeaderIn(confirmation.term)) {
      return false;
    }
    detectPauseOrJump();
    return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));
  }

  private boolean isLeaderIn(long term) {
    return term == lessor.term() && term == consensus.status().term();
  }

  private void confirmIfRequestsWaiting() {
    if (!waiting.isEmpty()) {
      confirmLeadership();
    }
  }

  /**
   * Requests one ReadIndex for all currently waiting requests, and serves them when it completes.
   * Requests that arrive in the meantime wait for the next one.
   */
  private void confirmLeadership() {
    long term = lessor.term();
    if (readIndexInFlight || term == 0) {
      return;
    }
    readIndexInFlight = true;
    long requestedNs = clock.nowNs();
    ArrayDeque<Request> batch = waiting;
    confirming = batch;
    readIndexRequestedNs = loop.nowNs();
    waiting = new ArrayDeque<>();
    consensus
        .linearizable(loop, loop.nowNs() + timing.requestTimeoutNs())
        .onComplete(
            readIndex -> {
              if (readIndex.failed()) {
                extendAndFail(batch, term, readIndex.cause());
                onReadIndexDone();
              } else if (consensus.status().term() != term) {
                requeue(batch); // the ReadIndex was requested in a term that has ended
                onReadIndexDone();
              } else {
                serveConfirmedBatch(batch, term, requestedNs);
              }
            });
  }

  private void onReadIndexDone() {
    readIndexInFlight = false;
    confirming.clear();
    replies.flush();
    confirmIfRequestsWaiting();
  }

  /**
   * Serves a confirmed batch, spread over several tasks so that the event loop stays responsive.
   */
  private void serveConfirmedBatch(ArrayDeque<Request> batch, long term, long requestedNs) {
    if (term != lessor.term()) {
      requeue(batch);
      onReadIndexDone();
      return;
    }
    detectPauseOrJump();
    serveSlice(batch);
    if (!batch.isEmpty()) {
      replies.flush();
      loop.execute(() -> serveConfirmedBatch(batch, term, requestedNs));
      return;
    }
    lessor.onLeadershipConfirmed(requestedNs);
    // If no expiry was waiting for this ReadIndex, leave the due leases to the next tick, which
    // revokes them in one proposal instead of one per ReadIndex.
    if (lessor.awaitsConfirmation()) {
      lessor.processDue();
    }
    onReadIndexDone();
  }

  /**
   * Serves requests from the head of a queue. If a lease has a checkpoint, the next leader would
   * restart it with the checkpointed TTL. The checkpoint is therefore cleared before the lease is
   * renewed. Otherwise, the renewal would promise more time than the lease might get (P18).
   */
  private void serveSlice(ArrayDeque<Request> batch) {
    ArrayDeque<Request> checkpointed = new ArrayDeque<>();
    List<Long> toClear = new ArrayList<>();
    for (int leases = 0; !batch.isEmpty() && leases < timing.leasesPerTask(); ) {
      Request request = batch.remove();
      leases += request.ids.length;
      int before = toClear.size();
      int[] slots = lessor.findOrAddSlots(request.ids);
      if (request.kind == Kind.RENEW) {
        for (int i = 0; i < slots.length; i++) {
          if (lessor.hasCheckpoint(slots[i])) {
            toClear.add(request.ids[i]);
          }
        }
      }
      if (toClear.size() == before) {
        serve(request, slots);
      } else {
        checkpointed.add(request);
      }
    }
    if (!toClear.isEmpty()) {
      clearCheckpointsAndServe(toClear, checkpointed);
    }
  }

  private void clearCheckpointsAndServe(List<Long> toClear, ArrayDeque<Request> batch) {
    long term = lessor.term();
    batch.forEach(request -> lessor.pin(request.ids));
    lessor
        .clearCheckpoints(toClear)
        .onComplete(
            done -> {
              if (term == lessor.term()) {
                batch.forEach(request -> lessor.unpin(request.ids));
              }
              if (done.failed()) {
                extendAndFail(batch, term, done.cause());
              } else if (term != lessor.term()) {
                requeue(batch);
              } else {
                detectPauseOrJump();
                batch.forEach(request -> serve(request, lessor.findOrAddSlots(request.ids)));
              }
              replies.flush();
              confirmIfRequestsWaiting();
            });
  }

  /**
   * Serves renewals while the state machine is busy. A quorum confirms the leader as usual, and the
   * unapplied commands are then searched for grants and revocations. For any lease that those
   * commands do not affect, the current view is as good as a newer one (P20), because the lessor
   * itself proposed this term's expiries and checkpoints, and has flagged the leases involved.
   */
  private void bypassStateMachine() {
    if (bypassInFlight || (confirming.isEmpty() && waiting.isEmpty())) {
      return;
    }
    bypassInFlight = true;
    long term = lessor.term();
    long requestedNs = clock.nowNs();
    consensus
        .unappliedCommands(loop, loop.nowNs() + timing.requestTimeoutNs())
        .onComplete(done -> bypassInFlight = false)
        .onSuccess(commands -> serveUnaffected(grantedOrRevoked(commands), term, requestedNs));
  }

  private static Set<Long> grantedOrRevoked(List<byte[]> commands) {
    Set<Long> ids = new HashSet<>();
    for (byte[] command : commands) {
      Command.BodyCase kind = CommandCodec.kind(command);
      if (kind == Command.BodyCase.LEASE_GRANT) {
        ids.add(CommandCodec.decode(command).getLeaseGrant().getID());
      } else if (kind == Command.BodyCase.LEASE_REVOKE) {
        ids.add(CommandCodec.decode(command).getLeaseRevoke().getID());
      }
    }
    return ids;
  }

  /**
   * Serves the renewals that arrived before the confirmation was requested and that need not wait
   * for the state machine.
   */
  private void serveUnaffected(Set<Long> affected, long term, long requestedNs) {
    if (!isLeaderIn(term)) {
      return;
    }
    detectPauseOrJump();
    int leases = 0;
    for (ArrayDeque<Request> queue : List.of(confirming, waiting)) {
      for (Iterator<Request> rest = queue.iterator();
          rest.hasNext() && leases < timing.leasesPerTask(); ) {
        Request request = rest.next();
        if (request.requestedNs - requestedNs < 0 && tryServeUnaffected(request, affected)) {
          rest.remove();
          leases += request.ids.length;
        }
      }
    }
    replies.flush();
    if (leases >= timing.leasesPerTask()) {
      loop.execute(() -> serveUnaffected(affected, term, requestedNs));
    }
  }

  /**
   * Serves a renewal unless one of its leases is in {@code affected} or has a checkpoint to clear.
   * Returns whether it was served.
   */
  private boolean tryServeUnaffected(Request request, Set<Long> affected) {
    if (request.kind != Kind.RENEW) {
      return false;
    }
    int[] slots = lessor.findOrAddSlots(request.ids);
    for (int i = 0; i < slots.length; i++) {
      if (affected.contains(request.ids[i]) || lessor.hasCheckpoint(slots[i])) {
        return false;
      }
    }
    serve(request, slots);
    return true;
  }

  private void serve(Request request, int[] slots) {
    long[] results = new long[slots.length];
    for (int i = 0; i < results.length; i++) {
      results[i] =
          request.kind == Kind.RENEW
              ? lessor.renew(slots[i], request.requestedNs)
              : lessor.remainingNs(slots[i]);
    }
    replies.succeed(request.reply, results);
  }

  private void requeue(ArrayDeque<Request> batch) {
    if (stopped) {
      fail(batch, EtcdError.STOPPED.exception());
    } else {
      waiting.addAll(batch);
    }
  }

  /**
   * Fails requests that this leader could not serve. Renewals still extend their deadlines, because
   * they arrived in time and their retries might not.
   */
  private void extendAndFail(ArrayDeque<Request> batch, long term, Throwable cause) {
    if (term == lessor.term()) {
      detectPauseOrJump();
      for (Request request : batch) {
        if (request.kind == Kind.RENEW) {
          for (int slot : lessor.findOrAddSlots(request.ids)) {
            lessor.extend(slot, request.requestedNs);
          }
        }
      }
    }
    fail(batch, cause);
  }

  private void fail(ArrayDeque<Request> batch, Throwable cause) {
    batch.forEach(request -> replies.fail(request.reply, cause));
  }

  /**
   * Fails requests that are waiting while this member is not the leader. They fail immediately if
   * another member is the leader, because the caller can retry there, and otherwise after the
   * request timeout.
   */
  private void failStrandedRequests(long nowNs) {
    if (lessor.term() != 0) {
      return; // the ReadIndex in flight has its own timeout
    }
    long leaderId = consensus.status().leaderId();
    boolean anotherMemberIsLeader = leaderId != 0 && leaderId != memberId;
    WireError reason =
        anotherMemberIsLeader
            ? EtcdError.LEADER_CHANGED
            : leaderId == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT;
    Iterator<Request> all = waiting.iterator();
    while (all.hasNext()) {
      Request request = all.next();
      if (anotherMemberIsLeader || nowNs - request.deadlineNs >= 0) {
        all.remove();
        replies.fail(request.reply, reason.exception());
      }
    }
  }
}
