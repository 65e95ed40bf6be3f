package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeEditor;
import java.util.Arrays;
import java.util.List;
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

  /** The transaction whose rows are being removed, and how many of them are removed already. */
  private @Nullable FlushResult current;

  private int droppedTableRows;
  private int droppedRows;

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
   * Removes a limited number of rows. A key that was written again meanwhile keeps its new row.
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
        droppedTableRows = 0;
        droppedRows = 0;
        storedThrough = next.historyThrough();
        slabs.releaseAll(next.superseded());
      }
      List<TableRow> tableRows = slice(next.tables(), droppedTableRows, left);
      tables.removeValues(tableRows, TableRow::storeKey);
      droppedTableRows += tableRows.size();
      left -= tableRows.size();
      List<Row> merged = slice(next.merged(), droppedRows, left);
      overlay.removeValues(merged, row -> row.key);
      merged.forEach(slabs::release);
      droppedRows += merged.size();
      left -= merged.size();
      if (droppedTableRows == next.tables().length && droppedRows == next.merged().length) {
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
        state,
        overlay.freeze(),
        tail,
        tables.freeze(),
        old.counts(),
        old.checkpoints(),
        slabs.nextEpoch());
  }

  private static <T> List<T> slice(T[] rows, int from, int maxRows) {
    return Arrays.asList(rows).subList(from, from + Math.min(rows.length - from, maxRows));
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
