package io.mooring.raft;

import io.mooring.api.internalpb.ReplicaStatus;
import java.util.List;

/**
 * This member's connections to the other members, and how much of the log they have. Used to check
 * membership changes: a removal is rejected if the remaining members would have no quorum. Any
 * thread; never blocks.
 */
public interface MemberLinks {

  /**
   * The {@link #matchIndex} of an unknown member, and of every member unless this one is the
   * leader.
   */
  long UNKNOWN = -1;

  /**
   * Time since the connection to a member was established, or a negative value while it is down.
   */
  long connectedNs(long memberId);

  /** Whether another member is connected and has its client ports open. */
  default boolean servesClients(long memberId) {
    return connectedNs(memberId) >= 0;
  }

  /**
   * The read replicas that are connected, or that served clients until recently. A replica reports
   * the leader's list, which includes itself.
   */
  default List<ReplicaStatus> replicas() {
    return List.of();
  }

  /** The regions of the members and read replicas. */
  default RegionView regions() {
    return RegionView.NONE;
  }

  /** The highest index that a member, which may be this one, is known to have on disk. */
  long matchIndex(long memberId);

  /** The most recent terms whose leader this member has known, newest first. Empty by default. */
  default List<TermHistory.Term> terms() {
    return List.of();
  }

  /** Read and heartbeat counters. All zero by default. */
  default RaftMeter meter() {
    return new RaftMeter();
  }
}
