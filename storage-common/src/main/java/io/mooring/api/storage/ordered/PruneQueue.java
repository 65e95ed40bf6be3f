package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Revision;

/**
 * The revisions that compaction is about to delete individually. The queue collects many revisions
 * and deletes them in ascending order, so that those on the same store page are deleted in the same
 * transaction.
 *
 * <p>This order also makes it safe to lose the queue in a crash: a version is found through the
 * change that replaced it, and that change is never deleted first. Writer thread only.
 */
final class PruneQueue {

  /**
   * A full queue uses 12 MiB of heap. The capacity is one below a power of two because a change may
   * add two revisions, and the second must not double the arrays.
   */
  private static final int CAPACITY = (1 << 20) - 1;

  /** Number of consecutive revisions that are assumed to share a page. */
  private static final int PAGE_ROWS = 8;

  private final RevisionSorter revisions = new RevisionSorter();
  private boolean draining;

  void add(long main, int sub) {
    revisions.add(main, sub);
    draining |= revisions.size() >= CAPACITY;
  }

  /** Whether the queue must be drained before more revisions are added. */
  boolean isDraining() {
    return draining;
  }

  /**
   * Deletes the lowest revisions. The queue stays in the draining state until it is empty.
   *
   * @param truncatedBelow versions below this main revision are in {@code base}
   * @param pages the approximate number of B-tree pages that the deletes may touch
   */
  void drain(StoreTxn txn, long truncatedBelow, int pages) {
    Revision last = new Revision(0, 0);
    for (long left = (long) pages * PAGE_ROWS; left > 0 && revisions.size() > 0; ) {
      Revision next = revisions.remove();
      left -= follows(next, last) ? 1 : PAGE_ROWS;
      last = next;
      Space space = next.main() < truncatedBelow ? Space.BASE : Space.HISTORY;
      txn.delete(space, RevisionKey.of(next.main(), next.sub()));
    }
    draining = revisions.size() > 0;
  }

  private static boolean follows(Revision next, Revision last) {
    return next.sub() == 0
        ? next.main() == last.main() + 1
        : next.main() == last.main() && next.sub() == last.sub() + 1;
  }
}
