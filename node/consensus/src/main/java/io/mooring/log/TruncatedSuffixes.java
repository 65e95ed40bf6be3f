package io.mooring.log;

import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks which log entries have been replaced by later ones.
 *
 * <p>When a follower's log conflicts with a new leader's, the conflicting suffix stays in the file.
 * The new group is appended as usual, and supersedes every earlier entry at or above its first
 * index. For example, a group with entries 8 and 9 that is written after entry 10 replaces 8, 9 and
 * 10. This way every group takes one write and one fsync, and a crash leaves either the old suffix
 * or the new one.
 */
final class TruncatedSuffixes {

  /**
   * The first replaced index, by group number. The indexes increase, because a group with a lower
   * index subsumes earlier replacements.
   */
  private final TreeMap<Long, Long> firstIndexes = new TreeMap<>();

  /**
   * Records that a group replaces all earlier entries at or above {@code firstIndex}. Must be
   * called in group order.
   */
  void add(long groupNumber, long firstIndex) {
    while (!firstIndexes.isEmpty() && firstIndexes.lastEntry().getValue() >= firstIndex) {
      firstIndexes.pollLastEntry();
    }
    firstIndexes.put(groupNumber, firstIndex);
  }

  /**
   * Whether the entry at {@code index} in the given group has not been replaced by a later group.
   */
  boolean isLive(long groupNumber, long index) {
    Map.Entry<Long, Long> next = firstIndexes.higherEntry(groupNumber);
    return next == null || index < next.getValue();
  }
}
