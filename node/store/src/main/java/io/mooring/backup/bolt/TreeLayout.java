package io.mooring.backup.bolt;

import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Assigns a bucket's entries to pages, based only on the lengths of their keys and values.
 *
 * <p>Pages are filled left to right and completed bottom-up. A leaf is complete when the next entry
 * does not fit, and a branch page when it has enough children. The last page is the root of the
 * tree.
 *
 * <p>bbolt requires every branch page to have at least two children, and panics when it later
 * deletes from a tree that violates this. A branch page is therefore completed only once two more
 * children are waiting for the next branch page.
 */
final class TreeLayout {

  /**
   * The page size of every file that Mooring writes. bbolt can read any page size on any machine.
   */
  static final int PAGE_BYTES = 4096;

  private static final int MIN_CHILDREN = 2;

  private final PageListener pages;
  private final List<Children> levels = new ArrayList<>();

  private long leafBytes = PageFormat.HEADER_BYTES;
  private int leafEntryCount;
  private int firstKeyBytes;

  TreeLayout(PageListener pages) {
    this.pages = pages;
  }

  /** Notified of each completed page. */
  interface PageListener {

    /**
     * Completes a leaf page with all entries since the previous leaf. It becomes the next child on
     * level 0.
     */
    void onLeaf(long pageCount);

    /**
     * Completes a branch page with the level's oldest children that have no parent yet. It becomes
     * the next child on the level above.
     */
    void onBranch(int level, int childCount, long pageCount);
  }

  /**
   * Adds the next entry. This may complete pages that hold earlier entries, so the caller must
   * append the entry's bytes after this call.
   */
  void addEntry(int keyBytes, int valueBytes) {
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

  /**
   * Completes all remaining pages, ending with the root. An empty tree consists of one empty leaf.
   */
  void finish() {
    completeLeaf();
    // A level with a single child holds the root. By then all lower levels are complete, and each
    // had at least two children.
    for (int level = 0; levels.get(level).count > 1; level++) {
      completeRemaining(level, levels.get(level));
    }
  }

  private void completeLeaf() {
    pages.onLeaf(pageCount(leafBytes));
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
    if (waiting.childrenPerPage > 0 && waiting.count == waiting.childrenPerPage + MIN_CHILDREN) {
      completeBranch(level, waiting, waiting.childrenPerPage);
    }
  }

  /** Distributes a level's remaining children over one or two pages. */
  private void completeRemaining(int level, Children waiting) {
    if (waiting.childrenPerPage > MIN_CHILDREN) {
      // There is one child too many for a page, so the last page gets two.
      completeBranch(level, waiting, waiting.count - MIN_CHILDREN);
    }
    completeBranch(level, waiting, waiting.count);
  }

  private void completeBranch(int level, Children waiting, int childCount) {
    Check.that(childCount >= MIN_CHILDREN, "the branch page has too few children", childCount);
    int keyBytes = waiting.keyBytes[0];
    pages.onBranch(level, childCount, pageCount(waiting.remove(childCount)));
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

    /**
     * The number of children that fit in one page, or 0 while all the waiting children still fit.
     */
    private int childrenPerPage;

    void add(int length) {
      if (count == keyBytes.length) {
        keyBytes = Arrays.copyOf(keyBytes, 2 * count);
      }
      keyBytes[count++] = length;
      pageBytes += PageFormat.ELEMENT_BYTES + length;
      if (childrenPerPage == 0 && pageBytes > PAGE_BYTES && count > MIN_CHILDREN) {
        childrenPerPage = count - 1;
      }
    }

    /** Removes the oldest children, and returns the size of a page that holds them. */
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
      childrenPerPage = 0;
      for (int i = childCount; i < oldCount; i++) {
        add(old[i]);
      }
      return removedBytes;
    }
  }
}
