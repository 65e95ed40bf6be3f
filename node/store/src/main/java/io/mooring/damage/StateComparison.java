package io.mooring.damage;

import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.util.ReplicaIds;
import io.mooring.damage.ComparisonDecision.Cluster;
import io.mooring.damage.ComparisonDecision.Conclusion;
import io.mooring.damage.ComparisonDecision.Verdict;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.machine.View;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.hash.StateHash.Checkpoint;
import io.mooring.raft.Consensus;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this member's state hash with those of the other members, outside the Raft log, and acts
 * on the {@link ComparisonDecision}. Each member runs its own comparisons, and the only member that
 * it can stop as a result is itself.
 *
 * <p>Each round compares the checkpoint that was the latest a second ago, which the others have
 * reached by now. Once two states differ, they differ at every later checkpoint, so skipping
 * checkpoints hides nothing. Confined to the peer event loop.
 *
 * <p>Start it once this member has replayed the earlier membership changes.
 */
public final class StateComparison extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(StateComparison.class);

  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /**
   * A follower raises the alarm after this many rounds without a majority. The leader raises it
   * immediately, but may be unaware of the mismatch.
   */
  private static final int FOLLOWER_ALARM_DELAY_ROUNDS = 5;

  /** RPCs to the other members. */
  public interface CompareRpcs {
    /**
     * Requests a member's hash. The future succeeds or fails on the event loop, within the timeout.
     */
    Future<CompareResponse> compare(long memberId, CompareRequest request, long timeoutNs);
  }

  /** Persistent metadata about this member's store. No method blocks. */
  public interface StoreMetadata {
    /**
     * Whether the store was received from another member and has not been confirmed since. Survives
     * restarts.
     */
    boolean isInherited();

    /**
     * Records that the cluster has confirmed the store, unless the store was received after {@code
     * index}.
     */
    void confirm(long index);

    /** Returns the mismatch that the previous run persisted. */
    HashMismatch storedHashMismatch();

    /** Persists the mismatch asynchronously. */
    void store(HashMismatch hashMismatch);
  }

  private final Loop loop;
  private final long memberId;
  private final Consensus consensus;
  private final CompareRpcs rpcs;
  private final StoreMetadata store;
  private final Supplier<Future<Void>> verifier;
  private final Supplier<Set<Long>> corruptMembers;
  private final FatalHandler fatal;

  /** The members whose last known hash differs from this member's. */
  private final Set<Long> dissenters = new HashSet<>();

  /**
   * The verification that started when the latest dissenter appeared; null if there is no
   * dissenter.
   */
  private @Nullable Future<Void> verification;

  /** The members that knew the checkpoint in the last round. */
  private Set<Long> responded = Set.of();

  /**
   * The members that were denied a Raft snapshot during this mismatch and have not responded since.
   */
  private final Set<Long> lagging = new HashSet<>();

  private HashMismatch hashMismatch;

  /** The current mismatch, once it has outlasted a round. */
  private volatile HashMismatch reportedMismatch;

  private int roundsWithoutMajority;
  private long nextCheckpointIndex;
  private long confirmedIndex;
  private boolean roundInProgress;

  /**
   * Creates a comparison, which serves requests immediately but sends none until {@link #start}.
   *
   * @param verifier starts a new verification of the whole store. Its future completes on {@code
   *     loop}, and never succeeds if the store is corrupt
   * @param corruptMembers the members that have reported corruption; see {@link
   *     RepairService#corruptMembers}
   */
  public StateComparison(
      Loop loop,
      long memberId,
      Consensus consensus,
      CompareRpcs rpcs,
      StoreMetadata store,
      Supplier<Future<Void>> verifier,
      Supplier<Set<Long>> corruptMembers,
      FatalHandler fatal) {
    super(loop, INTERVAL_NS);
    this.loop = loop;
    this.memberId = memberId;
    this.consensus = consensus;
    this.rpcs = rpcs;
    this.store = store;
    this.verifier = verifier;
    this.corruptMembers = corruptMembers;
    this.fatal = fatal;
    this.hashMismatch = store.storedHashMismatch();
    this.reportedMismatch = hashMismatch;
    dissenters.addAll(hashMismatch.dissenters().keySet());
  }

  /**
   * Whether a voter has reported a different state, and no majority has confirmed this member's
   * state since.
   */
  public boolean hasMismatch() {
    return hashMismatch.isUnresolved();
  }

  /**
   * Returns the mismatch to report to the operator. A majority usually resolves a mismatch in the
   * next round, so it is not reported before then. Any thread.
   */
  public HashMismatch reportedMismatch() {
    return reportedMismatch;
  }

  /**
   * Returns whether this member may send a Raft snapshot to a lagging member. If it may not,
   * records that the receiver is lagging.
   */
  public boolean maySendSnapshot(long receiverId) {
    if (hashMismatch.isUnresolved()) {
      lagging.add(receiverId);
    }
    return !hashMismatch.isUnresolved();
  }

  /** Handles another member's comparison request. */
  public CompareResponse respond(CompareRequest request) {
    Checkpoint localCheckpoint = findCheckpoint(request.getIndex());
    if (localCheckpoint == null || request.getConstruction() != StateHash.HASH_VERSION) {
      return CompareResponse.getDefaultInstance();
    }
    long requesterId = request.getGreeting().getFrom();
    if (ReplicaIds.isReplica(requesterId)) {
      return vote(localCheckpoint);
    }
    boolean dissents = request.getHash() != localCheckpoint.hash();
    if (dissents) {
      boolean isNewDissent =
          !dissenters.contains(requesterId) && localCheckpoint.index() > confirmedIndex;
      if (isNewDissent && consensus.view().members().voters().contains(requesterId)) {
        // Record the dissent now, because the requester may be unresponsive by the next round.
        updateMismatch(hashMismatch.with(requesterId, localCheckpoint.index(), false));
      }
      recordDissent(requesterId, localCheckpoint);
    }
    if ((dissents || hashMismatch.isUnresolved()) && !responded.contains(requesterId)) {
      // Compare the requester's checkpoint next, or a member that always lags would never get a
      // vote.
      nextCheckpointIndex = localCheckpoint.index();
    }
    return vote(localCheckpoint);
  }

  @Override
  protected void tick() {
    View view = consensus.view();
    Checkpoint localCheckpoint = findCheckpoint(nextCheckpointIndex);
    // A dissenter that needs a Raft snapshot can't reach the latest checkpoint. It may have been
    // repaired since it disagreed, so every other round compares that checkpoint again.
    boolean revisits =
        nextCheckpointIndex != hashMismatch.index()
            && !Collections.disjoint(lagging, hashMismatch.dissenters().keySet())
            && findCheckpoint(hashMismatch.index()) != null;
    nextCheckpointIndex = revisits ? hashMismatch.index() : view.hashCheckpoint().index();
    dissenters.removeIf(id -> view.members().get(id) == null);
    updateMismatch(ComparisonDecision.withoutObsoleteDissent(cluster(), hashMismatch));
    if (hashMismatch.isUnresolved() && (verification == null || verification.failed())) {
      verification = verifier.get();
    }
    if (localCheckpoint != null
        && !roundInProgress
        && (localCheckpoint.index() > confirmedIndex
            || !dissenters.isEmpty()
            || hashMismatch.isUnresolved())) {
      requestHashes(view.members().list(), localCheckpoint);
    }
  }

  private void requestHashes(List<Member> members, Checkpoint localCheckpoint) {
    CompareRequest request =
        CompareRequest.newBuilder()
            .setConstruction(StateHash.HASH_VERSION)
            .setIndex(localCheckpoint.index())
            .setHash(localCheckpoint.hash())
            .build();
    Map<Long, CompareResponse> hashes = new TreeMap<>();
    List<Future<CompareResponse>> responses = new ArrayList<>();
    roundInProgress = true;
    for (Member member : members) {
      long id = member.getID();
      if (id != memberId) {
        responses.add(
            rpcs.compare(id, request, 2 * INTERVAL_NS)
                .onSuccess(response -> hashes.put(id, response)));
      }
    }
    Future.join(responses)
        .onComplete(all -> {
          roundInProgress = false;
          hashes.values().removeIf(response -> !response.getKnown());
          // A Raft snapshot may have replaced the state during the round.
          if (localCheckpoint.equals(findCheckpoint(localCheckpoint.index()))) {
            conclude(localCheckpoint, hashes);
          }
        });
  }

  /** A read replica is never evidence against the voters, so it neither dissents nor alarms. */
  private void concludeAsReplica(Checkpoint localCheckpoint, Map<Long, CompareResponse> hashes) {
    if (ComparisonDecision.outvotesReplica(cluster(), localCheckpoint.hash(), hashes)) {
      stopAsOutvoted(localCheckpoint, hashes);
    } else if (hashes.values().stream().anyMatch(it -> it.getHash() == localCheckpoint.hash())) {
      confirmedIndex = localCheckpoint.index();
    }
  }

  private void stopAsOutvoted(Checkpoint localCheckpoint, Map<Long, CompareResponse> hashes) {
    String finding =
        "state diverged: a quorum of members has a different state hash "
            + describe(localCheckpoint, hashes);
    fatal.fatal("comparison", new Corruption(Corruption.Kind.OUTVOTED, finding).exception());
  }

  private void conclude(Checkpoint localCheckpoint, Map<Long, CompareResponse> hashes) {
    if (ReplicaIds.isReplica(memberId)) {
      concludeAsReplica(localCheckpoint, hashes);
      return;
    }
    hashes.forEach((id, response) -> {
      if (response.getHash() == localCheckpoint.hash()) {
        dissenters.remove(id);
      } else {
        recordDissent(id, localCheckpoint);
      }
    });
    if (dissenters.isEmpty()) {
      verification = null;
    }
    hashes.put(memberId, vote(localCheckpoint));
    responded = hashes.keySet();
    lagging.removeAll(responded);
    Conclusion conclusion =
        ComparisonDecision.conclude(
            memberId, cluster(), hashMismatch, localCheckpoint.index(), hashes);
    updateMismatch(conclusion.hashMismatch());
    if (localCheckpoint.index() >= hashMismatch.index()) {
      reportedMismatch = hashMismatch;
    }
    Verdict verdict = conclusion.verdict();
    roundsWithoutMajority = verdict == Verdict.NO_MAJORITY ? roundsWithoutMajority + 1 : 0;
    switch (verdict) {
      case CONFIRMED -> {
        confirmedIndex = localCheckpoint.index();
        store.confirm(localCheckpoint.index());
      }
      case OUTVOTED -> stopAsOutvoted(localCheckpoint, hashes);
      case NO_MAJORITY -> raiseAlarm(describe(localCheckpoint, hashes));
      case UNOPPOSED, DISPUTED -> {}
    }
  }

  private Cluster cluster() {
    View view = consensus.view();
    return new Cluster(
        view.members().voters(), corruptMembers.get(), lagging, view.alarms().corrupt());
  }

  private void updateMismatch(HashMismatch updated) {
    if (!updated.equals(hashMismatch)) {
      hashMismatch = updated;
      store.store(updated);
    }
    if (!updated.isUnresolved()) {
      reportedMismatch = updated;
      lagging.clear();
    }
  }

  private void recordDissent(long otherId, Checkpoint localCheckpoint) {
    if (consensus.view().members().get(otherId) == null) {
      return;
    }
    if (dissenters.add(otherId) || verification == null || verification.failed()) {
      LOG.warn(
          "state hash mismatch with member {} at index {}; verifying this member's store",
          Long.toHexString(otherId),
          localCheckpoint.index());
      verification = verifier.get();
    }
  }

  /**
   * Proposes the CORRUPT alarm when it is this member's turn. If the proposal fails, the next round
   * retries it.
   */
  private void raiseAlarm(String hashes) {
    if (consensus.view().alarms().corrupt()) {
      roundsWithoutMajority = 0;
      return;
    }
    long leaderId = consensus.status().leaderId();
    boolean followerIsDue = leaderId != 0 && roundsWithoutMajority > FOLLOWER_ALARM_DELAY_ROUNDS;
    if (leaderId != memberId && !followerIsDue) {
      return;
    }
    LOG.error(
        "raising the CORRUPT alarm: state hash mismatch with no quorum for any state {}; see"
            + " docs/reference/damage.md",
        hashes);
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(memberId)
            .setAlarm(AlarmType.CORRUPT);
    consensus.propose(
        loop,
        Command.newBuilder().setByMember(true).setAlarm(alarm).build(),
        loop.nowNs() + INTERVAL_NS);
  }

  private CompareResponse vote(Checkpoint localCheckpoint) {
    return CompareResponse.newBuilder()
        .setKnown(true)
        .setHash(localCheckpoint.hash())
        .setVerified(verification != null && verification.succeeded())
        .setInherited(store.isInherited())
        .build();
  }

  private @Nullable Checkpoint findCheckpoint(long index) {
    return consensus.view().checkpoints().stream()
        .filter(it -> it.index() == index)
        .findAny()
        .orElse(null);
  }

  private static String describe(Checkpoint localCheckpoint, Map<Long, CompareResponse> hashes) {
    StringJoiner text = new StringJoiner(", ", "at index " + localCheckpoint.index() + " (", ")");
    hashes.forEach((id, response) ->
        text.add(
            "member " + Long.toHexString(id) + " has " + Long.toHexString(response.getHash())));
    return text.toString();
  }
}
