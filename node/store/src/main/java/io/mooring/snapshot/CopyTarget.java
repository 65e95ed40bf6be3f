package io.mooring.snapshot;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.verify.StoreCorruption;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Writes to the destination engine of a {@link StoreCopy}, in batches of bounded size. Only one
 * thread may use it at a time.
 */
final class CopyTarget {

  private static final long BATCH_BYTES = 2 << 20;
  private static final int RECORD_OVERHEAD_BYTES = 64;
  private static final byte[] FIRST_KEY = {};

  private final MvccEngine engine;
  private @Nullable WriteBatch batch;
  private long batchBytes;

  CopyTarget(MvccEngine engine) {
    this.engine = engine;
  }

  /** Returns the open batch, after accounting for a record of the given size. */
  WriteBatch batchFor(long bytes) {
    if (batch == null) {
      batch = engine.begin();
    }
    batchBytes += bytes + RECORD_OVERHEAD_BYTES;
    return batch;
  }

  boolean isBatchFull() {
    return batchBytes >= BATCH_BYTES;
  }

  /** Returns whether a single revision has grown the batch far beyond its normal size. */
  boolean isBatchOversized() {
    return batchBytes >= 2 * BATCH_BYTES;
  }

  /**
   * Commits complete revisions without advancing the applied index. The result need not be a valid
   * member state yet.
   */
  void commit(long revision, long compactRevision) {
    EngineState last = engine.state();
    takeBatch().commit(last.appliedIndex(), last.appliedTerm(), revision, compactRevision);
  }

  /**
   * Copies the rest of the source's state and commits it. The engine must already have all of the
   * source's changes.
   */
  void copyRemainingState(Snapshot source) {
    EngineState state = source.state();
    try (Snapshot destination = engine.snapshot()) {
      for (Table table : Table.values()) {
        copyDifferences(table, source, destination);
      }
    }
    long keyCount =
        takeBatch()
            .commit(
                state.appliedIndex(),
                state.appliedTerm(),
                state.revision(),
                state.compactRevision())
            .keyCount();
    if (keyCount != state.keyCount()) {
      throw StoreCorruption.exception(
          "its copy has " + keyCount + " keys, expected " + state.keyCount());
    }
  }

  /**
   * Updates a small table to match the source by comparing all rows, because small tables have no
   * history to replay.
   */
  private void copyDifferences(Table table, Snapshot source, Snapshot destination) {
    try (TableCursor sourceRows = source.tableScan(table, FIRST_KEY, null);
        TableCursor destinationRows = destination.tableScan(table, FIRST_KEY, null)) {
      boolean hasSourceRow = sourceRows.next();
      boolean hasDestinationRow = destinationRows.next();
      while (hasSourceRow || hasDestinationRow) {
        // An exhausted cursor sorts after every key.
        int order =
            hasSourceRow && hasDestinationRow
                ? Arrays.compareUnsigned(sourceRows.key(), destinationRows.key())
                : Boolean.compare(hasDestinationRow, hasSourceRow);
        if (order > 0) {
          batchFor(destinationRows.key().length).tableDelete(table, destinationRows.key());
        } else if (order < 0 || !Arrays.equals(sourceRows.value(), destinationRows.value())) {
          batchFor((long) sourceRows.key().length + sourceRows.value().length)
              .tablePut(table, sourceRows.key(), sourceRows.value());
        }
        hasSourceRow = order <= 0 ? sourceRows.next() : hasSourceRow;
        hasDestinationRow = order >= 0 ? destinationRows.next() : hasDestinationRow;
        if (isBatchFull()) {
          commit(source.state().revision(), source.state().compactRevision());
        }
      }
    }
  }

  private WriteBatch takeBatch() {
    WriteBatch open = batchFor(0);
    batch = null;
    batchBytes = 0;
    return open;
  }

  /** Discards any batch that a failed step left open. */
  void discard() {
    if (batch != null) {
      takeBatch().discard();
    }
  }
}
