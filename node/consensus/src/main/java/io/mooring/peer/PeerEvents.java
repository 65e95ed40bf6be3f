package io.mooring.peer;

import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.raft.core.Message;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Receives the peer transport's events on behalf of Raft. Called on the Raft event loop, and must
 * not block.
 */
public interface PeerEvents {

  /**
   * Delivers messages from one member, in the order in which they were sent.
   *
   * @param bytes the heap size of the messages
   * @return false if the inbox is full, in which case the messages are dropped
   */
  boolean onMessages(List<Message> messages, long bytes);

  /** Reports that a member cannot be reached and that messages to it were dropped. */
  void onUnreachable(long memberId);

  /**
   * Reports that a member's process appears to have exited: both connections with it are closed,
   * and its host refuses new ones. This is only a hint. A broken connection, or a proxy that closes
   * connections, is not reported, because the next attempt either succeeds or times out.
   */
  void onSeemsDown(long memberId);

  /** Called when a peer reports that this member was removed from the cluster. */
  void onRemoved();

  /**
   * Reports that a peer keeps rejecting this process because another process is sending with the
   * same member ID. Called repeatedly for as long as that lasts.
   */
  void onRejectedAsDuplicate(long reporterId);

  /** Returns the voters in this member's configuration. */
  List<Long> voters();

  /** Adds this member's status to an outgoing ping; see {@link PeerNetwork#lastPing}. */
  default void addToPing(PeerFrame.Builder ping) {}

  /** Delivers a ping from a member or read replica that has been accepted. */
  default void onPing(long memberId, PeerFrame ping) {}

  /**
   * Returns why this member does not accept a read replica, or null if it does.
   *
   * @param tls null for a connection without TLS
   * @param isLocal whether the replica connects from this host
   */
  default @Nullable String checkReplica(
      ReplicaCredentials replica, @Nullable SSLSession tls, boolean isLocal) {
    return "this member does not accept read replicas";
  }

  /** Completes the status that a read replica has reported with what only this member knows. */
  default ReplicaStatus onReplicaReported(ReplicaStatus status) {
    return status;
  }

  /** Delivers the capacity that another member reported in a ping. */
  default void onCapacityReported(long memberId, MemberCapacity capacity) {}

  /** Returns a member's name and ID for log messages. */
  default String name(long memberId) {
    return Long.toHexString(memberId);
  }
}
