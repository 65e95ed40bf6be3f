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
    this.voters = array(configuration.voters());
    this.outgoing = array(configuration.outgoing());
  }

  /** Returns the highest index that a quorum has reached, given each voter's match index. */
  long committed(LongUnaryOperator matchOf) {
    long index = committed(voters, matchOf);
    return outgoing.length == 0 ? index : Math.min(index, committed(outgoing, matchOf));
  }

  /** Whether a quorum agrees. */
  boolean reached(LongPredicate agrees) {
    return reached(voters, agrees) && (outgoing.length == 0 || reached(outgoing, agrees));
  }

  /** Returns the result of a vote, given the responses so far. */
  Tally tally(LongPredicate granted, LongPredicate rejected) {
    if (reached(granted)) {
      return Tally.WON;
    }
    return reached(voter -> !rejected.test(voter)) ? Tally.OPEN : Tally.LOST;
  }

  private static long committed(long[] members, LongUnaryOperator matchOf) {
    long[] matches = new long[members.length];
    for (int i = 0; i < members.length; i++) {
      matches[i] = matchOf.applyAsLong(members[i]);
    }
    Arrays.sort(matches);
    // The array is ascending, so the voters from this position on are a majority and all have at
    // least this index.
    return matches[members.length - majority(members)];
  }

  private static boolean reached(long[] members, LongPredicate agrees) {
    int count = 0;
    for (long member : members) {
      count += agrees.test(member) ? 1 : 0;
    }
    return count >= majority(members);
  }

  private static int majority(long[] members) {
    return members.length / 2 + 1;
  }

  private static long[] array(List<Long> ids) {
    return ids.stream().mapToLong(Long::longValue).toArray();
  }
}
