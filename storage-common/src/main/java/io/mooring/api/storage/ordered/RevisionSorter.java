package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Revision;
import java.util.Arrays;

/**
 * Collects revisions, and then returns them lowest first. It keeps them as numbers, in 12 bytes
 * each.
 *
 * <p>It sorts by incremental quicksort (Paredes and Navarro, 2006): each removal partitions only as
 * far as it needs to, so none pauses for a whole sort. A partition reads the arrays in order,
 * whereas a heap of a million revisions misses the processor's cache on most of its levels.
 */
final class RevisionSorter {

  private static final int INITIAL_CAPACITY = 64;

  private long[] mains = new long[INITIAL_CAPACITY];
  private int[] subs = new int[INITIAL_CAPACITY];

  /** The revisions are at {@code [first, end)}. */
  private int first;

  private int end;

  /** A stack of falling positions. No revision before one is above any revision from there on. */
  private int[] splits = new int[INITIAL_CAPACITY];

  private int splitCount;

  int size() {
    return end - first;
  }

  /** Adds a revision. After a removal, that makes the sorting begin again. */
  void add(long main, int sub) {
    if (end == mains.length) {
      resize(Math.max(INITIAL_CAPACITY, 2 * size()));
    }
    mains[end] = main;
    subs[end++] = sub;
    splitCount = 0;
  }

  /** Removes the lowest revision, which must exist. An empty sorter gives its memory back. */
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

  /** Hoare's partition of {@code [first, limit)}. Returns a split strictly inside that range. */
  private int partition(int limit) {
    // A scrambled position, since revisions come in ascending runs.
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
