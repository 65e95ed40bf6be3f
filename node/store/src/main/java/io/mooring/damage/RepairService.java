package io.mooring.damage;

import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.RepairResponse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.vertx.core.Future;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves repair requests from corrupt members. It also remembers those members for status reports,
 * because a corrupt member cannot report its own status to clients. Sending a store does not
 * require a leader. Runs on the peer event loop.
 */
public final class RepairService {

  private static final Logger LOG = LoggerFactory.getLogger(RepairService.class);

  private final Loop loop;
  private final Consensus consensus;
  private final MemberLinks links;
  private final BooleanSupplier hasMismatch;
  private final LongFunction<Future<Long>> appliedTerm;
  private final LongPredicate sendStore;
  private final Map<Long, State> stateByCorruptMember = new ConcurrentHashMap<>();

  /** The state that a corrupt member last reported. */
  public enum State {
    REPAIRING,
    STOPPED
  }

  /**
   * Creates the service.
   *
   * @param hasMismatch see {@link StateComparison#hasMismatch}
   * @param appliedTerm see {@code RaftDriver.appliedTerm}; completes on {@code loop}
   * @param sendStore sends a Raft snapshot to a member unless one is already in flight; returns
   *     false if it cannot send one now
   */
  public RepairService(
      Loop loop,
      Consensus consensus,
      MemberLinks links,
      BooleanSupplier hasMismatch,
      LongFunction<Future<Long>> appliedTerm,
      LongPredicate sendStore) {
    this.loop = loop;
    this.consensus = consensus;
    this.links = links;
    this.hasMismatch = hasMismatch;
    this.appliedTerm = appliedTerm;
    this.sendStore = sendStore;
  }

  /** Handles a request whose greeting has already been accepted. */
  public Future<RepairResponse> respond(RepairRequest request, long deadlineNs) {
    long memberId = request.getGreeting().getFrom();
    if (consensus.view().members().get(memberId) == null) {
      return Future.succeededFuture(respond("it does not know this member"));
    }
    if (links.connectedNs(memberId) >= 0) {
      return Future.succeededFuture(
          respond("it is connected to another process with this member's ID"));
    }
    State state =
        request.getNeed() == RepairRequest.Need.OPERATOR ? State.STOPPED : State.REPAIRING;
    if (stateByCorruptMember.put(memberId, state) != state) {
      LOG.warn(
          "member {} is corrupted and {}",
          Long.toHexString(memberId),
          state == State.STOPPED ? "has stopped; see its server log" : "is repairing itself");
    }
    return switch (request.getNeed()) {
      case STORE ->
          appliedTerm
              .apply(request.getCommitted().getIndex())
              .map(term -> offerStore(request, term));
      // A member may still consider itself the leader after losing its quorum. A linearizable read
      // proves that a quorum exists.
      case QUORUM ->
          consensus
              .linearizable(loop, deadlineNs)
              .map(respond(""))
              .otherwise(respond("it has no leader"));
      case NOTHING, OPERATOR -> Future.succeededFuture(respond(""));
      case UNRECOGNIZED -> Future.succeededFuture(respond("it does not support this request"));
    };
  }

  /** Returns the members that have reported corruption and have not rejoined since. Any thread. */
  public Map<Long, State> corruptMembers() {
    MemberTable members = consensus.view().members();
    stateByCorruptMember
        .keySet()
        .removeIf(id -> members.get(id) == null || links.connectedNs(id) >= 0);
    return new TreeMap<>(stateByCorruptMember);
  }

  /**
   * Sends this member's store unless something prevents it.
   *
   * @param term the term that this member's Raft log has at the requester's commit index; 0 if
   *     unknown
   */
  private RepairResponse offerStore(RepairRequest request, long term) {
    if (term != 0 && term != request.getCommitted().getTerm()) {
      return RepairResponse.newBuilder().setOtherHistory(true).build();
    }
    if (consensus.view().appliedIndex() < request.getMinIndex()) {
      return respond("it has not applied index " + request.getMinIndex() + " yet");
    }
    if (hasMismatch.getAsBoolean()) {
      return respond("it has an unresolved state hash mismatch");
    }
    boolean sending = sendStore.test(request.getGreeting().getFrom());
    return respond(sending ? "" : "its last transfer failed; see its server log");
  }

  private static RepairResponse respond(String failureReason) {
    return RepairResponse.newBuilder().setFailureReason(failureReason).build();
  }
}
