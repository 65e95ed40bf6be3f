package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Revision;
import java.util.Arrays;

/**
 * A priority queue of revisions, lowest first. It keeps them as numbers, in 12 bytes each: a queue
 * of objects needs more than twice that, and misses the processor's cache at each comparison.
 */
final class RevisionHeap {

  private static final int INITIAL_CAPACITY = 64;

  private long[] mains = new long[INITIAL_CAPACITY];
  private int[] subs = new int[INITIAL_CAPACITY];
  private int size;

  int size() {
    return size;
  }

  void add(long main, int sub) {
    if (size == mains.length) {
      resize(2 * size);
    }
    siftUp(size++, main, sub);
  }

  /** Removes the lowest revision, which must exist. An empty queue gives its memory back. */
  Revision remove() {
    Revision lowest = new Revision(mains[0], subs[0]);
    size--;
    int hole = 0;
    for (int child = 1; child < size; child = 2 * hole + 1) {
      if (child + 1 < size && isAbove(child, mains[child + 1], subs[child + 1])) {
        child++;
      }
      set(hole, mains[child], subs[child]);
      hole = child;
    }
    siftUp(hole, mains[size], subs[size]);
    if (size == 0) {
      resize(INITIAL_CAPACITY);
    }
    return lowest;
  }

  private void siftUp(int from, long main, int sub) {
    int hole = from;
    while (hole > 0 && isAbove((hole - 1) / 2, main, sub)) {
      int parent = (hole - 1) / 2;
      set(hole, mains[parent], subs[parent]);
      hole = parent;
    }
    set(hole, main, sub);
  }

  private boolean isAbove(int index, long main, int sub) {
    return mains[index] > main || (mains[index] == main && subs[index] > sub);
  }

  private void set(int index, long main, int sub) {
    mains[index] = main;
    subs[index] = sub;
  }

  private void resize(int capacity) {
    mains = Arrays.copyOf(mains, capacity);
    subs = Arrays.copyOf(subs, capacity);
  }
}
