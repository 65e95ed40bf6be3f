package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Revision;

/**
 * Revisions that compaction is about to delete one by one. It collects many and deletes them in
 * ascending order, so that those on one page of the store go in one transaction.
 *
 * <p>The order also makes it safe to lose the queue in a crash: a version is found through the
 * change that replaced it, and that change is never deleted first. Writer thread.
 */
final class PruneQueue {

  /** 12 MiB of heap. A change adds up to two revisions, which must not double the arrays. */
  private static final int CAPACITY = (1 << 20) - 1;

  /** Consecutive revisions that count as one page. */
  private static final int PAGE_ROWS = 8;

  private final RevisionSorter revisions = new RevisionSorter();
  private boolean draining;

  void add(long main, int sub) {
    revisions.add(main, sub);
    draining |= revisions.size() >= CAPACITY;
  }

  /** Whether the queue must be emptied before more is collected. */
  boolean isDraining() {
    return draining;
  }

  /**
   * Deletes the lowest revisions, and keeps draining while any are left.
   *
   * @param truncatedBelow versions below this main revision are in {@code base}
   * @param pages about how many pages of a B-tree the deletes may touch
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
