package io.mooring.log;

import java.util.Map;
import java.util.TreeMap;

/**
 * The entries of a log that were replaced by later ones. When a new leader contradicts the tail of
 * a follower, the tail stays in the file. The new group is appended as usual, and replaces
 * everything at and above its first index. For example, a group with entries 8 and 9 behind entry
 * 10 replaces 8, 9 and 10. So every group needs one write and one sync, and a crash leaves the old
 * tail or the new one.
 */
final class ReplacedTails {

  /** First index by number of the group. Indexes rise, as a lower one covers those before it. */
  private final TreeMap<Long, Long> firstIndexes = new TreeMap<>();

  /** A group replaces all earlier entries at and above an index. Called in the order of groups. */
  void note(long groupNumber, long firstIndex) {
    while (!firstIndexes.isEmpty() && firstIndexes.lastEntry().getValue() >= firstIndex) {
      firstIndexes.pollLastEntry();
    }
    firstIndexes.put(groupNumber, firstIndex);
  }

  /** Whether an entry of a group is still valid. */
  boolean isLive(long groupNumber, long index) {
    Map.Entry<Long, Long> next = firstIndexes.higherEntry(groupNumber);
    return next == null || index < next.getValue();
  }
}
