package io.mooring.raft;

import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.HardState;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Role;
import io.mooring.raft.core.SoftState;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Publishes the Raft state from the Raft event loop to all other threads. */
final class RaftStatusPublisher implements MemberLinks {

  private final long memberId;
  private final RaftTransport transport;
  private final LongSupplier clockNs;
  private final RaftMeter meter = new RaftMeter();
  private final TermHistory terms;
  private final HardState hardStateAtStartup;

  private volatile RaftStatus status;
  private volatile long leaderLostNs;
  private volatile boolean votedSinceStartup;
  private volatile Map<Long, Long> matchIndexes = Map.of();

  /**
   * Starts with the state of a member that has been opened but is not yet participating in
   * consensus.
   */
  RaftStatusPublisher(
      long memberId, RaftTransport transport, Recovery recovery, LongSupplier clockNs) {
    this.memberId = memberId;
    this.transport = transport;
    this.clockNs = clockNs;
    this.terms = new TermHistory(clockNs);
    this.leaderLostNs = clockNs.getAsLong();
    SegmentLog log = recovery.log().openedLog();
    this.hardStateAtStartup = log.hardState();
    this.status =
        new RaftStatus(
            log.hardState().term(),
            0,
            log.last().index(),
            log.commitIndex(),
            recovery.view().appliedIndex(),
            0);
  }

  RaftStatus status() {
    return status;
  }

  /** See {@link Consensus#leaderlessNs}. */
  long leaderlessNs() {
    return status.leaderId() != 0 ? 0 : Math.max(1, clockNs.getAsLong() - leaderLostNs);
  }

  @Override
  public RaftMeter meter() {
    return meter;
  }

  @Override
  public List<TermHistory.Term> terms() {
    return terms.list();
  }

  @Override
  public long connectedNs(long other) {
    return transport.connectedNs(other);
  }

  @Override
  public boolean servesClients(long other) {
    return transport.servesClients(other);
  }

  @Override
  public List<ReplicaStatus> replicas() {
    return transport.replicas();
  }

  @Override
  public RegionView regions() {
    return transport.regions();
  }

  @Override
  public long matchIndex(long other) {
    return matchIndexes.getOrDefault(other, UNKNOWN);
  }

  /** See {@link RaftDriver#othersCanServe}. */
  boolean othersCanServe(Collection<Long> voters) {
    long connected = voters.stream().filter(id -> id != memberId && connectedNs(id) >= 0).count();
    return status.leaderId() != 0 && !votedSinceStartup && connected > voters.size() / 2;
  }

  /**
   * Whether requests can reach the leader, because this member is the leader or is connected to it.
   */
  boolean canReach(long leaderId) {
    return leaderId == memberId || (leaderId != 0 && connectedNs(leaderId) >= 0);
  }

  /** Publishes the state after a turn. Called on the Raft event loop. */
  void publish(Raft core, SoftState softState) {
    boolean leaderChanged = softState.leaderId() != 0 && softState.leaderId() != status.leaderId();
    if (softState.leaderId() == 0 && status.leaderId() != 0) {
      leaderLostNs =
          clockNs.getAsLong(); // must be set before the status, which readers check first
    }
    if (softState.leaderId() != 0 && (leaderChanged || softState.term() != status.term())) {
      votedSinceStartup |=
          core.hardState().vote() != 0 && !core.hardState().equals(hardStateAtStartup);
      terms.recordLeader(softState.term(), softState.leaderId(), leaderlessNs());
    }
    status =
        new RaftStatus(
            softState.term(),
            softState.leaderId(),
            core.lastIndex(),
            core.commitIndex(),
            core.appliedIndex(),
            status.leaderChanges() + (leaderChanged ? 1 : 0));
  }

  /**
   * Publishes the members' match indexes, which only a leader knows. Called on the Raft event loop
   * once per tick.
   */
  void publishMatchIndexes(Raft core, SoftState softState) {
    if (softState.role() != Role.Kind.LEADER) {
      matchIndexes = Map.of();
      return;
    }
    Map<Long, Long> updated = new HashMap<>();
    for (long member : core.configuration().members()) {
      updated.put(member, core.matchIndex(member));
    }
    matchIndexes = updated;
  }
}
