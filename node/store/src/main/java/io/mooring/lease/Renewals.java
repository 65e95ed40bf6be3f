package io.mooring.lease;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.DelegateReport;
import io.mooring.base.BackPressure;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Mailbox;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.eventloop.Strand;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.View;
import io.mooring.raft.Consensus;
import io.mooring.raft.RaftStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Serves renewals and TTL queries on the leader.
 *
 * <p>Renewals are not written to the Raft log. Instead, the leader confirms its leadership with a
 * ReadIndex, and then extends the deadlines in its {@link Lessor}. A lease is revoked only after a
 * ReadIndex that was requested after its deadline. ReadIndex results are handled in request order,
 * so by then every renewal that arrived in time has been served.
 *
 * <p>A ReadIndex waits until the state machine has applied all committed entries, and deleting a
 * million keys keeps the state machine busy for seconds. After waiting for one tick, renewals
 * therefore bypass the state machine; see {@link #bypassStateMachine}.
 *
 * <p>Renewals forwarded by a follower usually {@linkplain #renewForwarded confirm the leadership
 * themselves}, and a {@linkplain #confirmationAsSoleVoter sole voter} needs nobody's confirmation.
 * Such requests are served on arrival. The package comment has a diagram.
 *
 * <p>Runs on the {@link Strand} of {@link LeaseExpiry}, usually on the thread that delivers the
 * request or its confirmation. The public methods may be called on any thread.
 */
public final class Renewals {

  /** The result of a renewal that arrived too late: the lease has expired and is being revoked. */
  public static final long EXPIRING = -1;

  /** The remaining time reported for a lease that does not exist. */
  public static final long UNKNOWN = Long.MIN_VALUE;

  /** With this many batches in flight, new requests accumulate into the next one. */
  private static final int MAX_BATCHES = 4;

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
   * @param receiverId the member or read replica that received it from the client
   * @param requestedNs when the request was made, on the lease deadline clock
   * @param deadlineNs when the request stops waiting for a leader, on the event loop's clock
   * @param confirmation the request's own leadership confirmation, or null if it needs a ReadIndex
   * @param reply receives one result per ID
   */
  @SuppressWarnings("ArrayRecordComponent") // the array is never modified or compared
  private record Request(
      Kind kind,
      long[] ids,
      long receiverId,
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

  /**
   * The requests that one ReadIndex covers.
   *
   * @param requestedNs when the ReadIndex was requested, on the lease deadline clock
   * @param beganNs the same time on the loop's clock
   */
  private record Batch(
      ArrayDeque<Request> requests,
      long term,
      long requestedNs,
      long beganNs,
      Future<View> readIndex) {}

  private final Strand loop;
  private final Clock clock;
  private final Consensus consensus;
  private final long memberId;
  private final List<Long> onlyThisMember;
  private final LeaseTiming timing;
  private final Lessor lessor;
  private final Runnable detectPauseOrJump;
  private final Mailbox<Request> requests;
  private final ReplyBatch replies = new ReplyBatch();

  /** The requests that no ReadIndex covers yet. */
  private ArrayDeque<Request> waiting = new ArrayDeque<>();

  /** Oldest first, and all from one term. */
  private final ArrayDeque<Batch> batches = new ArrayDeque<>();

  private boolean bypassInFlight;
  private boolean stopped;

  /**
   * Creates the instance for one member.
   *
   * @param detectPauseOrJump see {@link Lessor}
   */
  Renewals(
      Strand loop,
      Clock clock,
      Consensus consensus,
      long memberId,
      LeaseTiming timing,
      Lessor lessor,
      Runnable detectPauseOrJump) {
    this.loop = loop;
    this.clock = clock;
    this.consensus = consensus;
    this.memberId = memberId;
    this.onlyThisMember = List.of(memberId);
    this.timing = timing;
    this.lessor = lessor;
    this.detectPauseOrJump = detectPauseOrJump;
    this.requests = new Mailbox<>(loop.callerRuns(), timing.maxWaiting(), this::onRequests);
  }

  /**
   * Renews leases.
   *
   * @param caller the event loop on which the future completes
   * @param ids must not be modified after this call
   * @return for each lease, its TTL in seconds, 0 if it does not exist, or {@link #EXPIRING}
   */
  public Future<long[]> renew(Loop caller, long[] ids) {
    return submit(caller, Kind.RENEW, ids, memberId, clock.nowNs(), confirmationAsSoleVoter());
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
        .compose(
            confirmation -> submit(caller, Kind.RENEW, ids, followerId, requestedNs, confirmation));
  }

  /**
   * Processes a report from a {@link LeaseDelegate}. This needs no leadership confirmation, because
   * the delegate obtains its own.
   *
   * @param caller the event loop on which the future completes
   * @return the ID of the delegate's session, or 0 if it has timed out. Fails unless this member
   *     tracks deadlines in the report's term
   */
  public Future<Long> report(Loop caller, long processId, DelegateReport report) {
    Promise<Long> session = caller.promise();
    loop.execute(() -> {
      if (lessor.term() != 0 && isLeaderIn(report.getTerm())) {
        detectPauseOrJump.run();
        session.complete(lessor.onReport(processId, report));
      } else {
        session.fail(EtcdError.NOT_LEADER.exception());
      }
    });
    return session.future();
  }

  /**
   * Reads a lease's remaining time.
   *
   * @param caller the event loop on which the future completes
   * @return the time in nanoseconds, which is negative after the deadline, or {@link #UNKNOWN} if
   *     the lease does not exist
   */
  public Future<Long> remainingNs(Loop caller, long leaseId) {
    return submit(
            caller,
            Kind.REMAINING,
            new long[] {leaseId},
            memberId,
            clock.nowNs(),
            confirmationAsSoleVoter())
        .map(results -> results[0]);
  }

  /**
   * Confirms a request without waking the Raft event loop, if this member is the only voter and has
   * applied its whole log. Nothing is committed or elected without this member, and it publishes
   * its term and last index before it votes or commits (R13). This never allows an expiry, because
   * a stalled Raft event loop may still hold renewals that a learner or read replica has forwarded.
   */
  private @Nullable Confirmation confirmationAsSoleVoter() {
    RaftStatus status = consensus.status();
    View view = consensus.view();
    boolean isConfirmed =
        status.lastIndex() == view.appliedIndex() && view.members().voters().equals(onlyThisMember);
    return isConfirmed ? new Confirmation(status.term(), List.of()) : null;
  }

  private Future<long[]> submit(
      Loop caller,
      Kind kind,
      long[] ids,
      long receiverId,
      long requestedNs,
      @Nullable Confirmation confirmation) {
    Reply<long[]> reply = Reply.on(caller);
    long deadlineNs = loop.nowNs() + timing.requestTimeoutNs();
    if (!requests.offer(
        new Request(kind, ids, receiverId, requestedNs, deadlineNs, confirmation, reply))) {
      reply.promise().fail(BackPressure.Reason.RENEWALS.exception());
    }
    return reply.promise().future();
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
    detectPauseOrJump.run();
    return tryServeUnaffected(request, grantedOrRevoked(confirmation.unapplied));
  }

  private boolean isLeaderIn(long term) {
    return term == lessor.term() && term == consensus.status().term();
  }

  /** Called on every tick while this member tracks deadlines. */
  void onLeaderTick() {
    if (lessor.awaitsConfirmation()) {
      confirmLeadership();
    }
    if (!batches.isEmpty() && loop.nowNs() - batches.getFirst().beganNs >= timing.tickNs()) {
      bypassStateMachine();
    }
  }

  void confirmIfRequestsWaiting() {
    if (!waiting.isEmpty()) {
      confirmLeadership();
    }
  }

  /**
   * Requests one ReadIndex for all waiting requests. It does not wait for those in flight, unless
   * they are from an earlier term: their requests will be requeued, and must not be overtaken by a
   * ReadIndex that allows an expiry.
   */
  private void confirmLeadership() {
    long term = lessor.term();
    boolean mustWait =
        batches.size() == MAX_BATCHES || (!batches.isEmpty() && batches.getFirst().term != term);
    if (term == 0 || mustWait) {
      return;
    }
    long requestedNs = clock.nowNs();
    long beganNs = loop.nowNs();
    Future<View> readIndex =
        consensus.linearizable(loop.callerRuns(), beganNs + timing.requestTimeoutNs());
    batches.add(new Batch(waiting, term, requestedNs, beganNs, readIndex));
    waiting = new ArrayDeque<>();
    readIndex.onComplete(done -> finishBatches());
  }

  /**
   * Responds to the batches whose ReadIndex has completed, oldest first. The work is spread over
   * several tasks, so that no event loop is delayed for long.
   */
  private void finishBatches() {
    Batch batch = batches.peek();
    if (batch == null || !batch.readIndex.isComplete()) {
      return;
    }
    if (batch.readIndex.failed()) {
      extendAndFail(batches.remove().requests, batch.term, batch.readIndex.cause());
    } else if (!isLeaderIn(batch.term)) {
      requeue(batches.remove().requests);
    } else {
      detectPauseOrJump.run();
      serveSlice(batch.requests);
      if (batch.requests.isEmpty()) {
        lessor.onLeadershipConfirmed(batches.remove().requestedNs);
      }
    }
    replies.flush();
    if (!batches.isEmpty() && batches.getFirst().readIndex.isComplete()) {
      loop.callerRuns().execute(this::finishBatches);
    }
    confirmIfRequestsWaiting();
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
        .onComplete(done -> {
          if (term == lessor.term()) {
            batch.forEach(request -> lessor.unpin(request.ids));
          }
          if (done.failed()) {
            extendAndFail(batch, term, done.cause());
          } else if (term != lessor.term()) {
            requeue(batch);
          } else {
            detectPauseOrJump.run();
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
    if (bypassInFlight || queues().stream().allMatch(ArrayDeque::isEmpty)) {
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

  private List<ArrayDeque<Request>> queues() {
    return Stream.concat(batches.stream().map(Batch::requests), Stream.of(waiting)).toList();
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
    detectPauseOrJump.run();
    int leases = 0;
    for (ArrayDeque<Request> queue : queues()) {
      for (Iterator<Request> rest = queue.iterator();
          rest.hasNext() && leases < timing.leasesPerTask(); ) {
        Request request = rest.next();
        if (request.kind == Kind.RENEW
            && request.requestedNs - requestedNs < 0
            && tryServeUnaffected(request, affected)) {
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
   * Serves a request unless one of its leases is in {@code affected} or has a checkpoint to clear.
   * Returns whether it was served.
   */
  private boolean tryServeUnaffected(Request request, Set<Long> affected) {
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
    if (request.kind == Kind.RENEW) {
      lessor.onRenewedThrough(request.receiverId, slots);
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
      detectPauseOrJump.run();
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
  void failStrandedRequests(long nowNs) {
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
    replies.flush();
  }

  /** Fails the waiting requests. Those that a ReadIndex covers fail when it completes. */
  void stop() {
    stopped = true;
    fail(waiting, EtcdError.STOPPED.exception());
    waiting.clear();
    replies.flush();
  }
}
