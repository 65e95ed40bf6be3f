package io.mooring.backup.bolt;

import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Decides which entries of a bucket share a page, from the lengths of keys and values alone.
 *
 * <p>Pages are filled from the left and completed from the bottom up: a leaf when the next entry
 * does not fit, and the branch page above it when it has enough children. The last page is the root
 * of the tree.
 *
 * <p>bbolt demands two children of each branch page; it panics later, when it deletes from a tree
 * that breaks this rule. A branch page is therefore completed only when two more children wait
 * behind it.
 */
final class TreeLayout {

  /** Page size of all written files. bbolt reads any size on any machine. */
  static final int PAGE_BYTES = 4096;

  private static final int LEAST_CHILDREN = 2;

  private final Pages pages;
  private final List<Children> levels = new ArrayList<>();

  private long leafBytes = PageFormat.HEADER_BYTES;
  private int leafEntryCount;
  private int firstKeyBytes;

  TreeLayout(Pages pages) {
    this.pages = pages;
  }

  /** Receives the decisions. */
  interface Pages {

    /** All entries since the last leaf form a page. It is the next child on level 0. */
    void leaf(long pageCount);

    /**
     * The oldest children of a level that have no parent yet form a branch page, which is the next
     * child on the level above.
     */
    void branch(int level, int childCount, long pageCount);
  }

  /**
   * Adds the next entry. It may complete pages with earlier entries, so the caller must add the
   * entry's bytes afterwards.
   */
  void entry(int keyBytes, int valueBytes) {
    long entryBytes = (long) PageFormat.ELEMENT_BYTES + keyBytes + valueBytes;
    if (leafEntryCount > 0 && leafBytes + entryBytes > PAGE_BYTES) {
      completeLeaf();
    }
    if (leafEntryCount == 0) {
      firstKeyBytes = keyBytes;
    }
    leafEntryCount++;
    leafBytes += entryBytes;
  }

  /** Completes all pages; the last one is the root. A tree without entries is one empty leaf. */
  void finish() {
    completeLeaf();
    // A single child is the root: all lower levels have been completed, with two children or more.
    for (int level = 0; levels.get(level).count > 1; level++) {
      completeRest(level, levels.get(level));
    }
  }

  private void completeLeaf() {
    pages.leaf(pageCount(leafBytes));
    leafBytes = PageFormat.HEADER_BYTES;
    leafEntryCount = 0;
    addChild(0, firstKeyBytes);
  }

  private void addChild(int level, int keyBytes) {
    if (level == levels.size()) {
      levels.add(new Children());
    }
    Children waiting = levels.get(level);
    waiting.add(keyBytes);
    if (waiting.fitting > 0 && waiting.count == waiting.fitting + LEAST_CHILDREN) {
      completeBranch(level, waiting, waiting.fitting);
    }
  }

  /** Distributes the last children of a level over one or two pages. */
  private void completeRest(int level, Children waiting) {
    if (waiting.fitting > LEAST_CHILDREN) {
      // One child more than fits: the last page takes two.
      completeBranch(level, waiting, waiting.count - LEAST_CHILDREN);
    }
    completeBranch(level, waiting, waiting.count);
  }

  private void completeBranch(int level, Children waiting, int childCount) {
    Check.that(childCount >= LEAST_CHILDREN, "a branch page with too few children", childCount);
    int keyBytes = waiting.keyBytes[0];
    pages.branch(level, childCount, pageCount(waiting.remove(childCount)));
    addChild(level + 1, keyBytes);
  }

  private static long pageCount(long byteCount) {
    return (byteCount + PAGE_BYTES - 1) / PAGE_BYTES;
  }

  /** The children of one level that have no parent yet. */
  private static final class Children {
    private int[] keyBytes = new int[64];
    private int count;
    private long pageBytes = PageFormat.HEADER_BYTES;

    /** Number of children that fit in a page; 0 while all of them do. */
    private int fitting;

    void add(int length) {
      if (count == keyBytes.length) {
        keyBytes = Arrays.copyOf(keyBytes, 2 * count);
      }
      keyBytes[count++] = length;
      pageBytes += PageFormat.ELEMENT_BYTES + length;
      if (fitting == 0 && pageBytes > PAGE_BYTES && count > LEAST_CHILDREN) {
        fitting = count - 1;
      }
    }

    /** Removes the oldest children and returns the size of a page with them. */
    long remove(int childCount) {
      int[] old = keyBytes;
      int oldCount = count;
      long removedBytes = PageFormat.HEADER_BYTES;
      for (int i = 0; i < childCount; i++) {
        removedBytes += PageFormat.ELEMENT_BYTES + old[i];
      }
      keyBytes = new int[old.length];
      count = 0;
      pageBytes = PageFormat.HEADER_BYTES;
      fitting = 0;
      for (int i = childCount; i < oldCount; i++) {
        add(old[i]);
      }
      return removedBytes;
    }
  }
}
