package io.mooring.catalogue;

import io.mooring.base.Check;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Groups the entries of a bounded list by their owner, so that the list can evict from the owner
 * whose entries weigh the most. An entry is identified by a position that sorts oldest first. Not
 * thread-safe.
 *
 * @param <K> the type of the owners
 */
final class EvictionGroups<K> {

  private static final class Group {
    final NavigableSet<byte[]> positions = new TreeSet<>(Arrays::compareUnsigned);
    long weight;
  }

  private final Map<K, Group> byOwner = new HashMap<>();

  /** The values of {@link #byOwner}. Each must be removed from this set while it changes. */
  private final NavigableSet<Group> largestFirst =
      new TreeSet<>(
          Comparator.<Group>comparingLong(group -> -group.weight)
              .thenComparing(group -> group.positions.first(), Arrays::compareUnsigned));

  void add(K owner, byte[] position, int weight) {
    Group group = byOwner.computeIfAbsent(owner, _ -> new Group());
    if (!group.positions.isEmpty()) {
      largestFirst.remove(group);
    }
    group.positions.add(position);
    group.weight += weight;
    largestFirst.add(group);
  }

  void remove(K owner, byte[] position, int weight) {
    Group group = Check.present(byOwner.get(owner), "the entry's owner has no group");
    largestFirst.remove(group);
    group.positions.remove(position);
    group.weight -= weight;
    if (group.positions.isEmpty()) {
      byOwner.remove(owner);
    } else {
      largestFirst.add(group);
    }
  }

  boolean isEmpty() {
    return byOwner.isEmpty();
  }

  /** Returns the position of the largest group's oldest entry. There must be an entry. */
  byte[] oldestOfLargest() {
    return largestFirst.first().positions.first();
  }
}
