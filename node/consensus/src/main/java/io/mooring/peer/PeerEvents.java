package io.mooring.peer;

import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.raft.core.Message;
import java.util.List;

/** Receives the events of the network, for Raft. Called on the raft loop; never blocks. */
public interface PeerEvents {

  /**
   * Takes messages that have arrived from one member, in the order in which it sent them.
   *
   * @param bytes heap that the messages occupy
   * @return false when the inbox is full; the messages are dropped then
   */
  boolean received(List<Message> messages, long bytes);

  /** Reports that a member cannot be reached and that messages to it were dropped. */
  void unreachable(long memberId);

  /**
   * Reports signs that the process of a member has ended: both connections with it are closed, and
   * its machine refuses a new one. This is a hint and no proof. A broken connection or a proxy that
   * closes connections is not reported, because the next connection succeeds or times out.
   */
  void seemsDown(long memberId);

  /** Reports that, according to another member, this one was removed from the cluster. */
  void removed();

  /**
   * Reports that another member keeps refusing this process, because a second one sends under the
   * same id. Repeated for as long as that lasts.
   */
  void refusedAsCopy(long witnessId);

  /** Returns the voters according to this member. */
  List<Long> voters();

  /** Adds this member's own reports to a ping, see {@link PeerNetwork#lastPing}. */
  default void addToPing(PeerFrame.Builder ping) {}

  /** Takes what another member has reported with a ping. */
  default void reported(long memberId, MemberCapacity capacity) {}

  /** Returns a member's name and id, as log messages show them. */
  default String name(long memberId) {
    return Long.toHexString(memberId);
  }
}
