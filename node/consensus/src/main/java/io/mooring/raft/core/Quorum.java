package io.mooring.raft.core;

import io.mooring.base.Check;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;

/**
 * Decides whether enough voters agree: a majority of the voters and, in a joint configuration, also
 * a majority of the outgoing voters. Learners never count (R10, R22). Immutable.
 */
final class Quorum {

  private final long[] voters;
  private final long[] outgoing;

  /** The result of a vote so far. */
  enum Tally {
    WON,
    OPEN,
    LOST
  }

  Quorum(Configuration configuration) {
    Check.that(!configuration.voters().isEmpty(), "no voters (R10)");
    this.voters = toArray(configuration.voters());
    this.outgoing = toArray(configuration.outgoing());
  }

  /** Returns the highest index that a quorum has reached, given each voter's match index. */
  long committedIndex(LongUnaryOperator matchOf) {
    long index = committedIndex(voters, matchOf);
    return outgoing.length == 0 ? index : Math.min(index, committedIndex(outgoing, matchOf));
  }

  /** Whether a quorum agrees. */
  boolean isReached(LongPredicate agrees) {
    return isReached(voters, agrees) && (outgoing.length == 0 || isReached(outgoing, agrees));
  }

  /** Returns the result of a vote, given the responses so far. */
  Tally tally(LongPredicate granted, LongPredicate rejected) {
    if (isReached(granted)) {
      return Tally.WON;
    }
    return isReached(voter -> !rejected.test(voter)) ? Tally.OPEN : Tally.LOST;
  }

  private static long committedIndex(long[] members, LongUnaryOperator matchOf) {
    long[] matches = new long[members.length];
    for (int i = 0; i < members.length; i++) {
      matches[i] = matchOf.applyAsLong(members[i]);
    }
    Arrays.sort(matches);
    // The array is ascending, so the voters from this position on are a majority and all have at
    // least this index.
    return matches[members.length - majority(members)];
  }

  private static boolean isReached(long[] members, LongPredicate agrees) {
    int count = 0;
    for (long member : members) {
      count += agrees.test(member) ? 1 : 0;
    }
    return count >= majority(members);
  }

  private static int majority(long[] members) {
    return members.length / 2 + 1;
  }

  private static long[] toArray(List<Long> ids) {
    return ids.stream().mapToLong(Long::longValue).toArray();
  }
}
