package io.mooring.lease;

import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Selects the leases with the least remaining time, using memory proportional to the number
 * selected.
 */
final class NextExpiries {

  private record Expiry(long id, long remainingNs) {}

  private static final Comparator<Expiry> SOONEST_FIRST =
      Comparator.comparingLong(Expiry::remainingNs).thenComparingLong(Expiry::id);

  private final long[] candidateIds;
  private final int limit;
  private final PriorityQueue<Expiry> latestFirst = new PriorityQueue<>(SOONEST_FIRST.reversed());

  /**
   * Creates an empty selection.
   *
   * @param candidateIds the IDs to consider, in ascending order, or empty for all leases
   */
  NextExpiries(long[] candidateIds, int limit) {
    this.candidateIds = candidateIds;
    this.limit = limit;
  }

  /** Consumes pairs of lease ID and remaining nanoseconds, and clears the list. */
  void drain(LongArrayList pairs) {
    for (int i = 0; i < pairs.size(); i += 2) {
      long id = pairs.getLong(i);
      long remainingNs = pairs.getLong(i + 1);
      Expiry latest = latestFirst.size() < limit ? null : latestFirst.peek();
      if ((latest == null || remainingNs <= latest.remainingNs)
          && (candidateIds.length == 0 || Arrays.binarySearch(candidateIds, id) >= 0)) {
        latestFirst.add(new Expiry(id, remainingNs));
        if (latestFirst.size() > limit) {
          latestFirst.remove();
        }
      }
    }
    pairs.clear();
  }

  /** Returns the selected pairs, soonest first. */
  long[] pairs() {
    return latestFirst.stream()
        .sorted(SOONEST_FIRST)
        .flatMapToLong(expiry -> Arrays.stream(new long[] {expiry.id, expiry.remainingNs}))
        .toArray();
  }
}
