package io.mooring.api.storage.transfer;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionCursor.Step;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A run of consecutive records in a stream, together with the position up to which it has been
 * read. A stream's ranges are independent, so different threads may read them concurrently.
 *
 * <pre>
 *   | state, rows | seeds a..f | seeds f..p | seeds p.. | changes 70..89 | changes 90..104 |
 * </pre>
 *
 * <p>A range keeps no cursor open between reads. Tables are not versioned, so the first range must
 * be read from the snapshot that was passed to {@link #all}. The other ranges may be read from any
 * later snapshot, as long as their {@link #oldestRevision} is pinned.
 */
public abstract sealed class RecordRange {

  private static final byte[] EMPTY_KEY = {};

  /** The maximum number of change ranges. A longer history gets longer ranges instead. */
  private static final int MAX_CHANGE_RANGES = 1 << 15;

  private RecordRange() {}

  /**
   * Splits the contents of a snapshot into ranges, without reading from disk.
   *
   * @param rangeBytes the target size of a range; must be positive. The split is an estimate, and
   *     an engine that does not implement {@link Snapshot#splitKeys} gets a single range for all
   *     seeds
   * @return the ranges in stream order
   */
  public static List<RecordRange> all(Snapshot snapshot, long rangeBytes) {
    EngineState state = snapshot.state();
    long firstRevision = Math.max(1, state.compactRevision());
    RevisionGaps gaps = RevisionGaps.of(snapshot);
    long revisions = gaps.count(firstRevision, state.revision()) + 1;
    long recordBytes = state.logicalBytes() / Math.max(1, Math.max(state.keyCount(), revisions));
    long recordsPerRange = Math.max(1, rangeBytes / (TransferFormat.VERSION_BYTES + recordBytes));

    List<RecordRange> ranges = new ArrayList<>();
    ranges.add(new Tables(state));
    if (state.compactRevision() >= 1) {
      byte[] from = EMPTY_KEY;
      for (byte[] to : snapshot.splitKeys(recordsPerRange)) {
        ranges.add(new Seeds(from, to, state.compactRevision()));
        from = to;
      }
      ranges.add(new Seeds(from, null, state.compactRevision()));
    }
    long revisionsPerRange =
        Math.min(revisions, Math.max(recordsPerRange, revisions / MAX_CHANGE_RANGES + 1));
    for (long from = firstRevision, next; from <= state.revision(); from = next) {
      next = gaps.plus(from, revisionsPerRange);
      ranges.add(new Changes(from, Math.min(next - 1, state.revision())));
    }
    return ranges;
  }

  /**
   * Reads the next records until the buffer is full. The work per call is bounded: a call returns
   * early, possibly without adding a record, after skipping many keys that are newer than the
   * compact revision.
   *
   * @return whether the range is exhausted, in which case it must not be read again
   */
  public abstract boolean read(Snapshot snapshot, RecordBuffer into);

  /**
   * Returns the oldest revision that this range and all later ones need, or 0 for the compact
   * revision of the snapshot that was split. May be called on any thread.
   */
  public long oldestRevision() {
    return 0;
  }

  private static boolean addVersion(RecordBuffer buffer, byte kind, VersionCursor cursor) {
    ByteBuffer key = cursor.key();
    ByteBuffer payload = cursor.payload();
    ByteBuffer into =
        buffer.add(TransferFormat.VERSION_BYTES + key.remaining() + payload.remaining());
    if (into == null) {
      return false;
    }
    into.put(kind)
        .putLong(cursor.modRevision())
        .putInt(cursor.modSub())
        .putLong(cursor.createRevision());
    into.putLong(cursor.version()).putLong(cursor.leaseId());
    into.putInt(key.remaining()).putInt(payload.remaining()).put(key).put(payload);
    return true;
  }

  /** The engine state and the rows of all tables. */
  private static final class Tables extends RecordRange {

    private static final Table[] TABLES = Table.values();

    /** Null once it has been read. */
    private @Nullable EngineState state;

    private int tableIndex;
    private byte[] from = EMPTY_KEY;

    Tables(EngineState state) {
      this.state = state;
    }

    @Override
    public boolean read(Snapshot snapshot, RecordBuffer buffer) {
      if (state != null && !addState(buffer, state)) {
        return false;
      }
      state = null;
      for (; tableIndex < TABLES.length; tableIndex++) {
        try (TableCursor rows = snapshot.tableScan(TABLES[tableIndex], from, null)) {
          while (rows.next()) {
            if (!addRow(buffer, TABLES[tableIndex], rows.key(), rows.value())) {
              from = rows.key();
              return false;
            }
          }
        }
        from = EMPTY_KEY;
      }
      return true;
    }

    private static boolean addState(RecordBuffer buffer, EngineState state) {
      ByteBuffer into = buffer.add(TransferFormat.STATE_BYTES);
      if (into == null) {
        return false;
      }
      into.put(TransferFormat.STATE).putLong(state.appliedIndex()).putLong(state.appliedTerm());
      into.putLong(state.revision()).putLong(state.compactRevision()).putLong(state.keyCount());
      return true;
    }

    private static boolean addRow(RecordBuffer buffer, Table table, byte[] key, byte[] value) {
      ByteBuffer into = buffer.add(TransferFormat.ROW_BYTES + key.length + value.length);
      if (into == null) {
        return false;
      }
      into.put(TransferFormat.ROW).put((byte) table.id());
      into.putInt(key.length).putInt(value.length).put(key).put(value);
      return true;
    }
  }

  /**
   * The versions in a key range that are older than the compact revision but still readable at it.
   */
  private static final class Seeds extends RecordRange {

    /**
     * The maximum number of non-seed keys that one read may skip, which takes a few milliseconds.
     */
    private static final int MAX_SKIPPED_KEYS = 4_096;

    private byte[] from;
    private final byte @Nullable [] to;
    private final long compactRevision;

    Seeds(byte[] from, byte @Nullable [] to, long compactRevision) {
      this.from = from;
      this.to = to;
      this.compactRevision = compactRevision;
    }

    @Override
    public boolean read(Snapshot snapshot, RecordBuffer buffer) {
      int skippedKeys = 0;
      try (VersionCursor seeds = snapshot.range(from, to, compactRevision)) {
        for (Step step = seeds.step(); step != Step.END; step = seeds.step()) {
          boolean isSeed = step == Step.VERSION && seeds.modRevision() < compactRevision;
          boolean consumed =
              isSeed
                  ? addVersion(buffer, TransferFormat.SEED, seeds)
                  : skippedKeys++ < MAX_SKIPPED_KEYS;
          if (!consumed) {
            from = Buffers.toArray(seeds.key());
            return false;
          }
        }
      }
      return true;
    }
  }

  /** The changes in a range of revisions. */
  private static final class Changes extends RecordRange {

    private volatile Revision from;
    private final long toMain;

    Changes(long fromMain, long toMain) {
      this.from = new Revision(fromMain, 0);
      this.toMain = toMain;
    }

    @Override
    public long oldestRevision() {
      return from.main();
    }

    @Override
    public boolean read(Snapshot snapshot, RecordBuffer buffer) {
      try (ChangeCursor changes = snapshot.changes(from, toMain)) {
        while (changes.next()) {
          boolean added =
              changes.tombstone()
                  ? addTombstone(buffer, changes)
                  : addVersion(buffer, TransferFormat.PUT, changes);
          if (!added) {
            from = new Revision(changes.modRevision(), changes.modSub());
            return false;
          }
        }
      }
      return true;
    }

    private static boolean addTombstone(RecordBuffer buffer, ChangeCursor change) {
      ByteBuffer key = change.key();
      ByteBuffer into = buffer.add(TransferFormat.TOMBSTONE_BYTES + key.remaining());
      if (into == null) {
        return false;
      }
      into.put(TransferFormat.TOMBSTONE).putLong(change.modRevision()).putInt(change.modSub());
      into.putInt(key.remaining()).put(key);
      return true;
    }
  }
}
