package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeEditor;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Removes rows from the heap state once the store contains them. It spreads a large transaction
 * over several calls to keep each call short. Apply thread only, except for {@link #add}.
 */
final class Trimmer {

  private final SlabAllocator slabs;

  /** Passes transaction results from the writer thread to the apply thread. */
  private final ConcurrentLinkedQueue<FlushResult> stored = new ConcurrentLinkedQueue<>();

  /** The transaction being trimmed, and how many of its rows have been removed so far. */
  private @Nullable FlushResult current;

  private int droppedTableRows;
  private int droppedRows;

  Trimmer(SlabAllocator slabs) {
    this.slabs = slabs;
  }

  /** Queues the result of a transaction. The writer thread calls this in transaction order. */
  void add(FlushResult result) {
    stored.add(result);
  }

  boolean hasWork() {
    return current != null || !stored.isEmpty();
  }

  /**
   * Removes up to {@code maxRows} rows. A key that has been written again in the meantime keeps its
   * newer row.
   *
   * @param logicalBytes the current logical size, to record in the new state
   * @return the trimmed state, which the caller must publish and then {@linkplain
   *     SlabAllocator#onPublished report to the allocator}, or the same state if nothing has
   *     changed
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
      // Copy the window: large values are not in slabs, so dropped rows would keep them on the
      // heap.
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
   * The rows that the heap no longer needs after a store transaction.
   *
   * @param merged rows that are now in {@code latest} or {@code dead}
   * @param superseded rows that will never be merged, because their keys have changed again
   * @param tables table rows that the store now contains
   * @param historyThrough the main revision up to which the stored history contains every change
   */
  @SuppressWarnings("ArrayRecordComponent") // never modified or compared
  record FlushResult(Row[] merged, Row[] superseded, TableRow[] tables, long historyThrough) {}
}
