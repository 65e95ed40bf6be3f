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
import io.mooring.outage.HoldPolicy;
import io.mooring.outage.Outages;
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
 * Renews leases while this member leads, and revokes those that were not renewed in time. Members
 * that do not lead keep no deadlines.
 *
 * <p>Renewals are not written to the log. Instead the leader proves that it still leads, once for
 * all requests that wait, and then moves the deadlines in its {@link Lessor}. A lease is revoked
 * only after a proof that was requested after its deadline. By then each renewal that came in time
 * has been served, so none is overlooked.
 *
 * <p>A proof waits until the machine has applied all that is committed, and a delete of a million
 * keys occupies the machine for seconds. After one tick, renewals therefore bypass the machine: see
 * {@link #bypassMachine}.
 *
 * <p>Renewals that a follower forwards usually {@linkplain #renewForwarded carry their own proof},
 * and are served on arrival. The package comment has a diagram.
 *
 * <p>Runs on one event loop. The public methods may be called on any thread.
 */
public final class LeaseExpiry implements LeaseSink {

  /** Result of a renewal that came too late: the lease has expired and is being revoked. */
  public static final long EXPIRING = -1;

  /** Remaining time of a lease that does not exist. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  private static final long SETTLE_POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long MAX_STARTUP_EXTENSION_NS = TimeUnit.SECONDS.toNanos(30);

  private enum Kind {
    /** Renew leases; the results are those of {@link Lessor#renew}. */
    RENEW,
    /** Return their remaining time; the results are those of {@link Lessor#remainingNs}. */
    REMAINING
  }

  /**
   * A request that waits for a proof of leadership.
   *
   * @param ids the leases; frozen
   * @param requestedNs when it was made, on the clock of the deadlines
   * @param timeoutNs when it stops waiting for a leader, on the event loop's clock
   * @param confirmation null unless the request needs no further proof
   * @param reply gets one result per id
   */
  @SuppressWarnings("ArrayRecordComponent") // frozen, and identity is never compared
  private record Request(
      Kind kind,
      long[] ids,
      long requestedNs,
      long timeoutNs,
      @Nullable Confirmation confirmation,
      Reply<long[]> reply) {}

  /**
   * A proof of leadership for a single request.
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

  /** Set when {@link #deltas} was full; the next tick loads the leases again. */
  private final AtomicBoolean deltasLost = new AtomicBoolean();

  /**
   * Whether the lessor needs the changes of leases. Set before it loads a view, which is published
   * before its changes are offered, so it misses none.
   */
  private volatile boolean leading;

  private volatile @Nullable Outages outages;
  private volatile BooleanSupplier renewable = () -> true;

  // The last term in which this member led while no client port was open, and since when.
  private long deferredTerm;
  private long deferredSinceNs;

  private final ReplyBatch replies = new ReplyBatch();
  private final LeaseMeter meter = new LeaseMeter();
  private final Lessor lessor;
  private final PauseDetector pauses;
  private final RevocationWaiters revocationWaiters;
  private ArrayDeque<Request> waiting = new ArrayDeque<>();

  /** The requests of the proof in flight. */
  private ArrayDeque<Request> proving = new ArrayDeque<>();

  // The sums of the pauses and of the jumps that observeTime has seen.
  private long pausedNs;
  private long offsetNs;

  private long proofRequestedNs;
  private boolean proofInFlight;
  private boolean bypassInFlight;
  private boolean stopped;

  /**
   * Prepares lease expiry; nothing runs before {@link #start}.
   *
   * @param loop the event loop that everything runs on
   * @param clock that of the deadlines
   * @param proposals takes expiries and checkpoints
   * @param memberId this member's id
   * @param expiryNs returns the time that this member has spent on applying expiries so far
   */
  public LeaseExpiry(
      Loop loop,
      Clock clock,
      Consensus consensus,
      Proposals proposals,
      long memberId,
      LeaseTiming timing,
      LongSupplier expiryNs) {
    this.loop = loop;
    this.clock = clock;
    this.consensus = consensus;
    this.memberId = memberId;
    this.timing = timing;
    this.deltas = new Mailbox<>(loop, timing.maxWaiting(), this::onDeltas);
    this.requests = new Mailbox<>(loop, timing.maxWaiting(), this::onRequests);
    this.lessor =
        new Lessor(loop, clock, consensus, proposals, timing, meter, expiryNs, this::observeTime);
    this.pauses = new PauseDetector(loop, timing.tickNs());
    this.revocationWaiters = new RevocationWaiters(replies, timing.maxWaiting());
  }

  /** Lets the {@link HoldPolicy} hold leases. To be called before the first tick. */
  public void enableGuard(GuardSettings settings) {
    lessor.enableGuard(settings);
    outages = settings.outages();
  }

  /** See {@link Outages#silentMembers}; 0 unless the guard is enabled. */
  public int silentMembers() {
    Outages observed = outages;
    return observed == null ? 0 : observed.silentMembers();
  }

  /**
   * Makes a new leader start the leases' TTLs only once clients can renew them. To be called before
   * the first tick.
   *
   * @param anyMemberServes whether some member has its client ports open; must not block
   */
  public void startTtlsWhen(BooleanSupplier anyMemberServes) {
    renewable = anyMemberServes;
  }

  /** Starts the TTLs without waiting for the next tick, if this member leads. After the start. */
  public void clientPortsOpened() {
    loop.execute(
        () -> {
          if (!stopped) {
            tick();
          }
        });
  }

  /** Starts the ticks. */
  public void start() {
    loop.execute(
        () -> {
          if (!stopped) {
            pauses.start(this::tick);
            tick();
          }
        });
  }

  /** Stops the ticks, and fails all requests that wait. */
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

  /** Returns the counts of renewals and expiries. */
  public LeaseMeter meter() {
    return meter;
  }

  /** Returns how long an election may take to begin. */
  public long electionTimeoutNs() {
    return timing.electionTimeoutNs();
  }

  @Override
  public void offer(LeaseDelta delta, View view) {
    if (leading && !deltas.offer(delta)) {
      deltasLost.set(true);
    }
  }

  /**
   * Renews leases.
   *
   * @param caller the event loop on which the future completes
   * @param ids frozen from now on
   * @return for each lease its TTL in seconds, 0 if it does not exist, or {@link #EXPIRING}
   */
  public Future<long[]> renew(Loop caller, long[] ids) {
    return submit(caller, Kind.RENEW, ids, null);
  }

  /**
   * Renews leases for a follower, like {@link #renew}. If the follower and this leader form a
   * quorum, its message proves the leadership (R13). The message may have been delayed, so it
   * proves nothing for other renewals, and it never allows an expiry.
   *
   * @param term the follower's, after the renewals arrived there
   */
  public Future<long[]> renewForwarded(Loop caller, long[] ids, long followerId, long term) {
    return consensus
        .unappliedCommands(caller, followerId, term)
        .map(unapplied -> unapplied == null ? null : new Confirmation(term, unapplied))
        .compose(confirmation -> submit(caller, Kind.RENEW, ids, confirmation));
  }

  /**
   * Reads the remaining time of a lease.
   *
   * @param caller the event loop on which the future completes
   * @return nanoseconds, negative after the deadline; {@link #UNKNOWN} if the lease does not exist
   */
  public Future<Long> remainingNs(Loop caller, long leaseId) {
    return submit(caller, Kind.REMAINING, new long[] {leaseId}, null).map(results -> results[0]);
  }

  private Future<long[]> submit(
      Loop caller, Kind kind, long[] ids, @Nullable Confirmation confirmation) {
    Reply<long[]> reply = Reply.on(caller);
    long timeoutNs = loop.nowNs() + timing.requestTimeoutNs();
    if (!requests.offer(new Request(kind, ids, clock.nowNs(), timeoutNs, confirmation, reply))) {
      reply.promise().fail(BackPressure.Reason.RENEWALS.exception());
    }
    return reply.promise().future();
  }

  /**
   * Reads the remaining time of all leases, without a proof of leadership.
   *
   * @param caller the event loop on which the future completes
   * @return pairs of an id and its remaining nanoseconds, in no order; empty unless this member
   *     leads
   */
  public Future<long[]> remaining(Loop caller) {
    Reply<long[]> reply = Reply.on(caller);
    loop.execute(() -> new RemainingTimes(reply, null).readSome(0));
    return reply.promise().future();
  }

  /**
   * Finds the leases that expire next, without a proof of leadership.
   *
   * @param caller the event loop on which the future completes
   * @param among ascending ids, frozen from now on; empty for all leases
   * @return at most {@code limit} pairs of an id and its remaining nanoseconds, the next to expire
   *     first; empty unless this member leads
   */
  public Future<long[]> next(Loop caller, long[] among, int limit) {
    Reply<long[]> reply = Reply.on(caller);
    loop.execute(() -> new RemainingTimes(reply, new NextExpiries(among, limit)).readSome(0));
    return reply.promise().future();
  }

  /** Reads the remaining time of all leases, a few in each task. */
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

    void readSome(int fromSlot) {
      if (term == 0 || term != lessor.term()) {
        replies.succeed(reply, new long[0]);
        replies.flush();
        return;
      }
      int next = lessor.remaining(fromSlot, nowNs, pairs);
      if (selection != null) {
        selection.drain(pairs);
      }
      if (next == DeadlineQueue.NOT_FOUND) {
        replies.succeed(reply, selection == null ? pairs.toLongArray() : selection.pairs());
        replies.flush();
      } else {
        loop.execute(() -> readSome(next));
      }
    }
  }

  /**
   * Finds the leases that the expiry guard keeps past their deadline, without a proof of
   * leadership.
   *
   * @param caller the event loop on which the future completes
   * @return at most {@link Limits#LISTED_HELD_LEASES} ids; empty unless this member leads
   */
  public Future<long[]> held(Loop caller) {
    Promise<long[]> ids = caller.promise();
    loop.execute(() -> ids.complete(lessor.held(Limits.LISTED_HELD_LEASES)));
    return ids.future();
  }

  /**
   * Waits until an expired lease has been revoked.
   *
   * @param caller the event loop on which the future completes
   * @param term of this member when it requested the renewal that came too late
   * @return 0, the TTL that a late renewal returns. Fails if the revocation takes too long, and
   *     with "leader changed" after that term, since the next leader starts the lease again.
   */
  public Future<Long> gone(Loop caller, long leaseId, long term) {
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
   * Does what is due without waiting for the ticks, as a test asks for.
   *
   * @param caller the event loop on which the future completes
   * @return true when the leases that have run out are revoked here; false if this member does not
   *     lead, or has stopped leading before
   */
  public Future<Boolean> settled(Loop caller) {
    Promise<Boolean> led = caller.promise();
    loop.execute(() -> settle(led, 0, () -> false));
    return led.future();
  }

  /** Polls a {@link Lessor#settlement}; the term is 0 while a new leader keeps no deadlines yet. */
  private void settle(Promise<Boolean> led, long term, BooleanSupplier settlement) {
    if (!stopped) {
      expireDue();
      replies.flush();
    }
    boolean leads = !stopped && consensus.status().leaderId() == memberId;
    if (!leads || (term != 0 && term != lessor.term())) {
      led.complete(false);
    } else if (term == 0 && lessor.term() != 0) {
      settle(led, lessor.term(), lessor.settlement());
    } else if (settlement.getAsBoolean()) {
      led.complete(true);
    } else {
      loop.timer(SETTLE_POLL_NS, () -> settle(led, term, settlement));
    }
  }

  /** Returns the number of leases with a deadline; 0 unless leading. Only on the event loop. */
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
   * Looks whether this process has been paused, as by a signal or a hypervisor, or its clock has
   * jumped. Called before anything is decided by a deadline, and at least once in each tick.
   */
  private void observeTime() {
    if (clock.offsetNs() != offsetNs) {
      offsetNs = clock.offsetNs();
      lessor.jumped();
    }
    long pauseNs = pauses.pausedNs() - pausedNs;
    pausedNs += pauseNs;
    if (pauseNs > timing.electionTimeoutNs()) {
      lessor.paused(pauseNs);
      Outages observed = outages;
      if (observed != null) {
        observed.paused(pauseNs);
      }
    }
  }

  private void expireDue() {
    observeTime();
    Outages observed = outages;
    if (observed != null) {
      observed.observe();
    }
    followLeadership();
    if (lessor.term() != 0) {
      // A load that is still running began before the changes were lost, so it has to end first.
      if (!lessor.isLoading() && deltasLost.getAndSet(false)) {
        lessor.reload();
      }
      lessor.processDue();
      if (lessor.awaitsProof()) {
        proveLeadership();
      }
      if (proofInFlight && loop.nowNs() - proofRequestedNs >= timing.tickNs()) {
        bypassMachine();
      }
    }
  }

  /** Promotes or demotes the lessor when leadership has changed. */
  private void followLeadership() {
    RaftStatus status = consensus.status();
    lessor.observeLeader(status.term(), status.leaderId());
    // Until an entry of its own term is applied here, a new leader may lack the last checkpoints
    // of the leader before. A renewal may have reset the TTL of a lease there; with the old,
    // shorter one this member would end the lease early.
    boolean caughtUp = consensus.view().appliedTerm() == status.term();
    long leadingTerm = status.leaderId() == memberId && caughtUp ? status.term() : 0;
    if (leadingTerm == lessor.term()) {
      return;
    }
    if (lessor.term() != 0) {
      demote(EtcdError.LEADER_CHANGED);
    }
    if (leadingTerm != 0 && !renewable.getAsBoolean()) {
      if (deferredTerm != leadingTerm) {
        deferredTerm = leadingTerm;
        deferredSinceNs = loop.nowNs();
      }
    } else if (leadingTerm != 0) {
      // A host that was slow to open its ports is also slow to serve its first requests.
      long startupNs = deferredTerm == leadingTerm ? loop.nowNs() - deferredSinceNs : 0;
      deltasLost.set(false);
      leading = true;
      lessor.promote(leadingTerm, Math.min(startupNs, MAX_STARTUP_EXTENSION_NS));
      proveIfRequestsWait();
    }
  }

  private void demote(WireError reason) {
    leading = false;
    lessor.demote();
    revocationWaiters.failAll(reason);
  }

  private void onDeltas(List<LeaseDelta> turn) {
    LeaseTable table = consensus.view().leases();
    for (LeaseDelta delta : turn) {
      for (LeaseDelta.Change change : delta.changes()) {
        long id = change.leaseId();
        switch (change.kind()) {
          case GRANTED -> lessor.granted(table.get(id));
          case REVOKED -> {
            lessor.revoked(id, table.get(id));
            revocationWaiters.revoked(id);
          }
          case CHECKPOINTED -> {} // the lessor proposed it
        }
      }
      lessor.knownUpTo(delta.appliedIndex());
    }
    replies.flush();
  }

  private void onRequests(List<Request> turn) {
    int leases = 0;
    for (Request request : turn) {
      leases += request.ids.length;
      if (leases - request.ids.length >= timing.turnLeases() || !tryServeConfirmed(request)) {
        waiting.add(request);
      }
    }
    while (waiting.size() > timing.maxWaiting()) {
      replies.fail(waiting.removeLast().reply, BackPressure.Reason.RENEWALS.exception());
    }
    replies.flush();
    proveIfRequestsWait();
  }

  private boolean tryServeConfirmed(Request request) {
    Confirmation confirmation = request.confirmation;
    if (confirmation == null || !leadsIn(confirmation.term)) {
      return false;
    }
    observeTime();
    return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));
  }

  private boolean leadsIn(long term) {
    return term == lessor.term() && term == consensus.status().term();
  }

  private void proveIfRequestsWait() {
    if (!waiting.isEmpty()) {
      proveLeadership();
    }
  }

  /**
   * Requests one proof of leadership for all requests that wait now, and serves them with it.
   * Requests that arrive in the meantime wait for the next proof.
   */
  private void proveLeadership() {
    long term = lessor.term();
    if (proofInFlight || term == 0) {
      return;
    }
    proofInFlight = true;
    long requestedNs = clock.nowNs();
    ArrayDeque<Request> batch = waiting;
    proving = batch;
    proofRequestedNs = loop.nowNs();
    waiting = new ArrayDeque<>();
    consensus
        .linearizable(loop, loop.nowNs() + timing.requestTimeoutNs())
        .onComplete(
            proof -> {
              if (proof.failed()) {
                extendAndFail(batch, term, proof.cause());
                proofEnded();
              } else if (consensus.status().term() != term) {
                waitAgain(batch); // the proof belongs to a term that has ended
                proofEnded();
              } else {
                serveProven(batch, term, requestedNs);
              }
            });
  }

  private void proofEnded() {
    proofInFlight = false;
    proving.clear();
    replies.flush();
    proveIfRequestsWait();
  }

  /** Serves some requests, and the next ones in another task, so that the event loop stays free. */
  private void serveProven(ArrayDeque<Request> batch, long term, long requestedNs) {
    if (term != lessor.term()) {
      waitAgain(batch);
      proofEnded();
      return;
    }
    observeTime();
    serveSome(batch);
    if (!batch.isEmpty()) {
      replies.flush();
      loop.execute(() -> serveProven(batch, term, requestedNs));
      return;
    }
    lessor.proven(requestedNs);
    // Otherwise the next tick does it, and ends in one proposal the leases that many proofs would.
    if (lessor.awaitsProof()) {
      lessor.processDue();
    }
    proofEnded();
  }

  /**
   * Serves the first requests of a queue. If the remaining TTL of a lease has been replicated, the
   * next leader would start the lease with it. So before such a lease is renewed its replicated TTL
   * is reset; otherwise the renewal would promise more time than the lease may get (P18).
   */
  private void serveSome(ArrayDeque<Request> batch) {
    ArrayDeque<Request> checkpointed = new ArrayDeque<>();
    List<Long> toClear = new ArrayList<>();
    for (int leases = 0; !batch.isEmpty() && leases < timing.turnLeases(); ) {
      Request request = batch.remove();
      leases += request.ids.length;
      int before = toClear.size();
      int[] slots = lessor.slots(request.ids);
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
                waitAgain(batch);
              } else {
                observeTime();
                batch.forEach(request -> serve(request, lessor.slots(request.ids)));
              }
              replies.flush();
              proveIfRequestsWait();
            });
  }

  /**
   * Serves renewals while the machine is busy. A majority confirms the leader as usual, and the
   * commands that the machine still has to apply are searched for grants and revocations. For all
   * other leases the current view is as good as a newer one (P20): the lessor itself has proposed
   * the expiries and checkpoints of this term, and has flagged their leases.
   */
  private void bypassMachine() {
    if (bypassInFlight || (proving.isEmpty() && waiting.isEmpty())) {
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

  /** Serves the renewals from before a confirmation that need nothing from the machine. */
  private void serveUnaffected(Set<Long> affected, long term, long requestedNs) {
    if (!leadsIn(term)) {
      return;
    }
    observeTime();
    int leases = 0;
    for (ArrayDeque<Request> queue : List.of(proving, waiting)) {
      for (Iterator<Request> rest = queue.iterator();
          rest.hasNext() && leases < timing.turnLeases(); ) {
        Request request = rest.next();
        if (request.requestedNs - requestedNs < 0 && tryServeUnaffected(request, affected)) {
          rest.remove();
          leases += request.ids.length;
        }
      }
    }
    replies.flush();
    if (leases >= timing.turnLeases()) {
      loop.execute(() -> serveUnaffected(affected, term, requestedNs));
    }
  }

  /** Serves a renewal unless one of its leases is affected or has a checkpoint to clear. */
  private boolean tryServeUnaffected(Request request, Set<Long> affected) {
    if (request.kind != Kind.RENEW) {
      return false;
    }
    int[] slots = lessor.slots(request.ids);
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

  private void waitAgain(ArrayDeque<Request> batch) {
    if (stopped) {
      fail(batch, EtcdError.STOPPED.exception());
    } else {
      waiting.addAll(batch);
    }
  }

  /**
   * Fails requests that this leader could not serve. The renewals among them move their deadlines
   * all the same: they came in time, and the repeated ones may not.
   */
  private void extendAndFail(ArrayDeque<Request> batch, long term, Throwable cause) {
    if (term == lessor.term()) {
      observeTime();
      for (Request request : batch) {
        if (request.kind == Kind.RENEW) {
          for (int slot : lessor.slots(request.ids)) {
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
   * Fails requests that wait while this member does not lead: at once if another member leads,
   * since the caller can turn to it, and otherwise after the request timeout.
   */
  private void failStrandedRequests(long nowNs) {
    if (lessor.term() != 0) {
      return; // the proof in flight has a timeout of its own
    }
    long leaderId = consensus.status().leaderId();
    boolean otherLeads = leaderId != 0 && leaderId != memberId;
    WireError reason =
        otherLeads
            ? EtcdError.LEADER_CHANGED
            : leaderId == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT;
    Iterator<Request> all = waiting.iterator();
    while (all.hasNext()) {
      Request request = all.next();
      if (otherLeads || nowNs - request.timeoutNs >= 0) {
        all.remove();
        replies.fail(request.reply, reason.exception());
      }
    }
  }
}
