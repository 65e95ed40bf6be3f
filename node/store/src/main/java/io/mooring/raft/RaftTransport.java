package io.mooring.raft;

import io.mooring.raft.core.Message;
import java.util.List;

/** Sends consensus messages to other members. */
public interface RaftTransport {

  /** The transport of a cluster with one member. */
  RaftTransport NOBODY = messages -> {};

  /**
   * Sends the messages of one turn; those to the same member keep their order. Called on the raft
   * loop; never blocks. A message that cannot be sent is dropped and reported by {@link
   * RaftDriver#unreachable}.
   */
  void send(List<Message> messages);

  /**
   * Time since the connection to a member was established; negative while it is down. A transport
   * that does not measure it returns {@link Long#MAX_VALUE}. Any thread.
   */
  default long connectedNs(long memberId) {
    return Long.MAX_VALUE;
  }

  /** See {@link MemberLinks#servesClients}. */
  default boolean servesClients(long memberId) {
    return connectedNs(memberId) >= 0;
  }
}
