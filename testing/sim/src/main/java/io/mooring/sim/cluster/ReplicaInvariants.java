package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.util.ReplicaIds;
import io.mooring.raft.core.Message;

/**
 * Checks the rules for read replicas (R35 to R39) that the members' checks don't already cover.
 * {@link RaftInvariants} forwards its observations to this class. Its own quorum checks count only
 * voters, and replicas' states and responses are checked like those of members.
 */
final class ReplicaInvariants {

  private final World world;

  ReplicaInvariants(World world) {
    this.world = world;
  }

  void onSend(Incarnation sender, Message message) {
    boolean isElection =
        message instanceof Message.VoteRequest
            || message instanceof Message.VoteReply
            || message instanceof Message.TimeoutNow;
    that(
        !isElection || !(sender.member.isReplica() || ReplicaIds.isReplica(message.to())),
        () -> "R35 a replica takes part in an election: " + message);
    if (!ReplicaIds.isReplica(message.to())) {
      return;
    }
    if (message instanceof Message.AppendEntries append) {
      long lastIndex = append.previous().index() + append.entries().size();
      that(
          append.entries().isEmpty() || lastIndex <= append.commitIndex(),
          () -> "R36 " + sender.member + " sends a replica the uncommitted index " + lastIndex);
    }
    if (message.isFromLeader() && message.term() < world.reference.last().term()) {
      world.count("replica fed by a deposed leader");
    }
  }

  /** Observes a message that has just been added to an inbox. */
  void onArrival(Message message) {
    SimulatedMember from = world.member(message.from());
    SimulatedMember to = world.member(message.to());
    that(
        from == null || to == null || from.recoveries == to.recoveries,
        () -> "R38 " + to + " receives a message from another history: " + message);
  }

  /** Checks the state after each newly committed entry. */
  void onCommitted() {
    that(
        world.settings.replicas() == 0
            || world.reference.alarmedMembers().noneMatch(ReplicaIds::isReplica),
        "R39 a replica has raised an alarm");
  }
}
