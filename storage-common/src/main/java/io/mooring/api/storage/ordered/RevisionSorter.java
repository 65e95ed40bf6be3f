package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Revision;
import java.util.Arrays;

/**
 * Collects revisions and then returns them in ascending order. It keeps them in primitive arrays,
 * at 12 bytes each.
 *
 * <p>It uses incremental quicksort (Paredes and Navarro, 2006): each removal partitions only as
 * much as it needs to, so no single call pays for a full sort. Partitioning reads the arrays
 * sequentially, whereas a binary heap of a million revisions would miss the CPU cache on most of
 * its levels.
 */
final class RevisionSorter {

  private static final int INITIAL_CAPACITY = 64;

  private long[] mains = new long[INITIAL_CAPACITY];
  private int[] subs = new int[INITIAL_CAPACITY];

  /** The revisions occupy {@code [first, end)}. */
  private int first;

  private int end;

  /**
   * A stack of partition boundaries in descending order. No revision before a boundary is greater
   * than any revision at or after it.
   */
  private int[] splits = new int[INITIAL_CAPACITY];

  private int splitCount;

  int size() {
    return end - first;
  }

  /** Adds a revision. This discards any partitioning done by earlier removals. */
  void add(long main, int sub) {
    if (end == mains.length) {
      resize(Math.max(INITIAL_CAPACITY, 2 * size()));
    }
    mains[end] = main;
    subs[end++] = sub;
    splitCount = 0;
  }

  /**
   * Removes and returns the lowest revision. The sorter must not be empty. Removing the last
   * revision shrinks the arrays.
   */
  Revision remove() {
    int limit = splitCount == 0 ? end : splits[splitCount - 1];
    while (limit - first > 1) {
      limit = partition(limit);
      if (splitCount == splits.length) {
        splits = Arrays.copyOf(splits, 2 * splitCount);
      }
      splits[splitCount++] = limit;
    }
    splitCount = Math.max(0, splitCount - 1);
    Revision lowest = new Revision(mains[first], subs[first]);
    if (++first == end) {
      resize(INITIAL_CAPACITY);
    }
    return lowest;
  }

  /**
   * Applies Hoare partitioning to {@code [first, limit)}, and returns a boundary strictly inside
   * that range.
   */
  private int partition(int limit) {
    // Choose a pseudorandom pivot, because revisions arrive in ascending runs.
    long scrambled = (mains[first] + subs[first] + limit) * 0x9e3779b97f4a7c15L >>> Integer.SIZE;
    swap(first, first + (int) (scrambled * (limit - first) >>> Integer.SIZE));
    long pivotMain = mains[first];
    int pivotSub = subs[first];
    int low = first - 1;
    int high = limit;
    while (true) {
      do {
        low++;
      } while (compare(low, pivotMain, pivotSub) < 0);
      do {
        high--;
      } while (compare(high, pivotMain, pivotSub) > 0);
      if (low >= high) {
        return high + 1;
      }
      swap(low, high);
    }
  }

  private int compare(int index, long main, int sub) {
    return mains[index] != main
        ? Long.compare(mains[index], main)
        : Integer.compare(subs[index], sub);
  }

  private void swap(int left, int right) {
    long main = mains[left];
    int sub = subs[left];
    mains[left] = mains[right];
    subs[left] = subs[right];
    mains[right] = main;
    subs[right] = sub;
  }

  private void resize(int capacity) {
    mains = Arrays.copyOfRange(mains, first, first + capacity);
    subs = Arrays.copyOfRange(subs, first, first + capacity);
    end -= first;
    first = 0;
  }
}
