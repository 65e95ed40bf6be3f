package io.mooring.raft;

import java.util.List;

/**
 * This member's connections to the others, and how much of the log they hold. Membership changes
 * are judged by it: removing a member is refused when the rest would have no quorum. Any thread;
 * never blocks.
 */
public interface MemberLinks {

  /** The {@link #matchIndex} of an unknown member, and of all members unless this one leads. */
  long UNKNOWN = -1;

  /** The links of a cluster with one member. */
  MemberLinks NONE =
      new MemberLinks() {
        @Override
        public long connectedNs(long memberId) {
          return -1;
        }

        @Override
        public long matchIndex(long memberId) {
          return UNKNOWN;
        }
      };

  /** Time since the connection to a member was established; negative while it is down. */
  long connectedNs(long memberId);

  /** Whether another member is connected and has its client ports open. */
  default boolean servesClients(long memberId) {
    return connectedNs(memberId) >= 0;
  }

  /** Highest index that a member, possibly this one, is known to have on disk. */
  long matchIndex(long memberId);

  /** The latest terms whose leader this member has known, the newest first; none by default. */
  default List<TermHistory.Term> terms() {
    return List.of();
  }

  /** Counters of reads and heartbeats; all zero by default. */
  default RaftMeter meter() {
    return new RaftMeter();
  }
}
