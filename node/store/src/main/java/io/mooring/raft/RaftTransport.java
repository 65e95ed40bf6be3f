package io.mooring.raft;

import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.raft.core.Message;
import java.util.List;
import java.util.Set;

/** Sends Raft messages to other members. */
public interface RaftTransport {

  /**
   * Sends the messages from one iteration of the Raft loop, preserving their order for each
   * recipient. Called on the Raft event loop; never blocks. A message that cannot be sent is
   * dropped and reported through {@link RaftDriver#reportUnreachable}.
   */
  void send(List<Message> messages);

  /**
   * Time since the connection to a member was established, or a negative value while it is down. A
   * transport that does not track this returns {@link Long#MAX_VALUE}. Any thread.
   */
  default long connectedNs(long memberId) {
    return Long.MAX_VALUE;
  }

  /** The read replicas that this member can exchange messages with. Any thread. */
  default Set<Long> connectedReplicas() {
    return Set.of();
  }

  /** See {@link MemberLinks#replicas}. */
  default List<ReplicaStatus> replicas() {
    return List.of();
  }

  /** See {@link MemberLinks#regions}. */
  default RegionView regions() {
    return RegionView.NONE;
  }

  /** See {@link MemberLinks#servesClients}. */
  default boolean servesClients(long memberId) {
    return connectedNs(memberId) >= 0;
  }
}
