package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeEditor;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Removes from the heap state what the store contains. It spreads a large transaction over several
 * calls, so that none takes long. Belongs to the apply thread, except for {@link #add}.
 */
final class Trimmer {

  private final SlabAllocator slabs;

  /** Results of store transactions, from the writer thread to the apply thread. */
  private final ConcurrentLinkedQueue<FlushResult> stored = new ConcurrentLinkedQueue<>();

  /**
   * The transaction whose rows are being removed, and how many of them are removed already: first
   * those of tables, then the merged ones.
   */
  private @Nullable FlushResult current;

  private int dropped;

  Trimmer(SlabAllocator slabs) {
    this.slabs = slabs;
  }

  /** Adds the result of a transaction. Writer thread, in the order of the transactions. */
  void add(FlushResult done) {
    stored.add(done);
  }

  /** Whether there is anything to remove. */
  boolean hasWork() {
    return current != null || !stored.isEmpty();
  }

  /**
   * Removes a limited number of rows.
   *
   * @param logicalBytes the current byte count, for the state
   * @return a state without the rows, to be published and then {@linkplain SlabAllocator#published
   *     announced}; the same state when nothing has changed
   */
  HeapState trim(HeapState old, long logicalBytes, int maxRows) {
    if (!hasWork() && logicalBytes == old.state().logicalBytes()) {
      return old;
    }
    TreeEditor<Row> overlay = old.overlay().edit();
    TreeEditor<TableRow> tables = old.tables().edit();
    long storedThrough = 0;
    int left = maxRows;
    while (left > 0) {
      FlushResult next = current;
      if (next == null) {
        next = stored.poll();
        if (next == null) {
          break;
        }
        current = next;
        dropped = 0;
        storedThrough = next.historyThrough();
        slabs.releaseAll(next.superseded());
      }
      int tableRows = next.tables().length;
      int rows = tableRows + next.merged().length;
      for (; dropped < rows && left > 0; dropped++, left--) {
        if (dropped < tableRows) {
          dropTableRow(next.tables()[dropped], tables);
        } else {
          Row merged = next.merged()[dropped - tableRows];
          dropMerged(merged, overlay);
          slabs.release(merged);
        }
      }
      if (dropped == rows) {
        current = null;
      }
    }
    ChangeWindow<Row> tail = old.tail();
    if (storedThrough > 0) {
      // A large value is not in a slab, so its row would keep it on the heap.
      tail = tail.copyFrom(tail.lowerBound(storedThrough + 1, 0));
    }
    EngineState state = old.state().withLogicalBytes(logicalBytes);
    return new HeapState(
        state, overlay.freeze(), tail, tables.freeze(), old.counts(), slabs.nextEpoch());
  }

  /** A row that was written again meanwhile is a different object and stays. */
  @SuppressWarnings("ReferenceEquality")
  private static void dropTableRow(TableRow row, TreeEditor<TableRow> tables) {
    if (tables.get(row.storeKey()) == row) {
      tables.remove(row.storeKey());
    }
  }

  @SuppressWarnings("ReferenceEquality")
  private static void dropMerged(Row row, TreeEditor<Row> overlay) {
    Row removed = overlay.remove(row.key);
    if (removed != row && removed != null) {
      // The key has changed since it was merged. This is rare, so removing first and putting back
      // is cheaper than a lookup for each row.
      overlay.put(removed.key, removed);
    }
  }

  /**
   * The rows that the heap does not need any more after a store transaction.
   *
   * @param merged rows that are now in {@code latest} or {@code dead}
   * @param superseded rows that will never be merged, because their keys have changed again
   * @param tables table rows that the store now contains
   * @param historyThrough the store's history contains every change up to this main revision
   */
  @SuppressWarnings("ArrayRecordComponent") // frozen, and never compared
  record FlushResult(Row[] merged, Row[] superseded, TableRow[] tables, long historyThrough) {}
}
