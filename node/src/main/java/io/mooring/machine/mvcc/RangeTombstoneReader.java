package io.mooring.machine.mvcc;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.HeapRow;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeReader;
import io.mooring.base.Check;
import io.mooring.machine.lease.LeaseRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reads of a {@link RangeTombstoneEngine}. The base engine answers for the revisions that it
 * has. For a later one, the first of these that knows a key decides:
 *
 * <ol>
 *   <li>the changes on the heap, which are all changes after the delete;
 *   <li>the range tombstone;
 *   <li>the newest version in the base engine.
 * </ol>
 *
 * <p>No read of keys walks the deleted range. One thread at a time.
 */
abstract class RangeTombstoneReader implements VersionReader {

  private static final byte[] NO_BYTES = {};

  /** The delete of a range at a main revision. */
  record Tombstone(KeyRange keys, long revision) {}

  /** A change after the delete. */
  static final class Change extends HeapRow {
    final Version whole;

    /** The change of the same key before this one, unless that was before the delete. */
    final @Nullable Change previous;

    Change(Version whole, @Nullable Change previous) {
      super(
          whole.key(),
          whole.modRevision(),
          whole.modSub(),
          whole.createRevision(),
          whole.version(),
          whole.leaseId());
      this.whole = whole;
      this.previous = previous;
    }

    /** Returns the last change of a key up to a revision, or null if all are later. */
    static @Nullable Change at(@Nullable Change newest, long revision) {
      Change change = newest;
      while (change != null && change.main > revision) {
        change = change.previous;
      }
      return change;
    }

    /** Returns whether the key existed at a revision since the delete. */
    boolean existedAt(long revision) {
      Change change = this;
      while (change.main > revision && change.previous != null) {
        change = change.previous;
      }
      // Only version 1 has no living predecessor.
      return change.main > revision ? change.version != 1 : !change.tombstone();
    }
  }

  /** A row of a small table that was written after the delete; without a value it is removed. */
  @SuppressWarnings("ArrayRecordComponent") // frozen, and never compared
  record TableRow(byte[] key, byte @Nullable [] value) {

    /** All tables share one tree. */
    static byte[] treeKey(Table table, byte[] key) {
      return ByteBuffer.allocate(1 + key.length).put((byte) table.id()).put(key).array();
    }
  }

  private final VersionReader base;
  private final long baseRevision;
  private final Tombstone deleted;

  RangeTombstoneReader(VersionReader base, Tombstone deleted) {
    this.base = base;
    this.baseRevision = base.state().revision();
    this.deleted = deleted;
  }

  /** The newest change of each key that has changed after the delete. */
  abstract TreeReader<Change> newest();

  /** All changes after the delete. */
  abstract ChangeWindow<Change> history();

  abstract TreeReader<TableRow> tables();

  static Version tombstoneOf(byte[] key, long main, int sub) {
    return new Version(key, main, main, sub, 0, 0, NO_BYTES);
  }

  @Override
  public @Nullable Version get(byte[] key, long atRevision, boolean withPayload) {
    if (atRevision <= baseRevision) {
      return base.get(key, atRevision, withPayload);
    }
    Change change = Change.at(newest().get(key), atRevision);
    if (change != null) {
      return change.tombstone() ? null : change.whole;
    }
    return deleted.keys().contains(key) ? null : base.get(key, baseRevision, withPayload);
  }

  @Override
  public VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision) {
    return atRevision <= baseRevision
        ? base.range(from, to, atRevision)
        : new Versions(from, to, atRevision);
  }

  @Override
  public long count(byte[] from, byte @Nullable [] to, long atRevision) {
    if (atRevision <= baseRevision) {
      return base.count(from, to, atRevision);
    }
    long count = 0;
    for (KeyRange part : undeletedParts(from, to)) {
      count += base.count(part.from(), part.to(), baseRevision);
    }
    for (TreeCursor<Change> changed = newest().cursor(from, to); changed.next(); ) {
      Change change = changed.value();
      boolean counted = !deleted.keys().contains(change.key) && change.existedAt(baseRevision);
      count += (change.existedAt(atRevision) ? 1 : 0) - (counted ? 1 : 0);
    }
    return count;
  }

  /** Returns the parts of a range before and after the deleted one; they may be empty. */
  private List<KeyRange> undeletedParts(byte[] from, byte @Nullable [] to) {
    byte[] gapFrom = deleted.keys().from();
    byte[] gapTo = deleted.keys().to();
    List<KeyRange> parts = new ArrayList<>(2);
    parts.add(new KeyRange(from, KeyRange.compareEnds(to, gapFrom) < 0 ? to : gapFrom, false));
    if (gapTo != null) {
      parts.add(new KeyRange(Arrays.compareUnsigned(from, gapTo) > 0 ? from : gapTo, to, false));
    }
    return parts;
  }

  @Override
  public ChangeCursor changes(Revision from, long toMain) {
    return toMain <= baseRevision ? base.changes(from, toMain) : new Changes(from, toMain);
  }

  @Override
  public byte @Nullable [] tableGet(Table table, byte[] key) {
    TableRow row = tables().get(TableRow.treeKey(table, key));
    if (row != null) {
      return row.value();
    }
    return isDetached(table, key) ? null : base.tableGet(table, key);
  }

  @Override
  public TableCursor tableScan(Table table, byte[] from, byte @Nullable [] to) {
    return new TableRows(table, from, to);
  }

  /** Returns whether a row of the base engine attaches a deleted key to a lease (L1). */
  private boolean isDetached(Table table, byte[] key) {
    return table == Table.LEASE_KEY && deleted.keys().contains(LeaseRows.attachedKey(key));
  }

  /** Merges the changed keys with the stored keys outside the deleted range. */
  private final class Versions extends MixedCursor {
    private final long atRevision;
    private final TreeCursor<Change> changed;
    private final Iterator<KeyRange> parts;
    private @Nullable Change change;
    private @Nullable VersionCursor stored;

    /** The key of {@link #stored}; null when that has been shown or skipped. */
    private byte @Nullable [] storedKey;

    Versions(byte[] from, byte @Nullable [] to, long atRevision) {
      this.atRevision = atRevision;
      changed = newest().cursor(from, to);
      parts = undeletedParts(from, to).iterator();
      change = nextChange();
    }

    @Override
    public boolean next() {
      while (true) {
        byte[] key = storedKey == null ? nextStoredKey() : storedKey;
        Change first = change;
        int order = first == null ? 1 : KeyRange.compareEnds(first.key, key);
        storedKey = order < 0 ? key : null;
        if (first == null || order > 0) {
          return key != null && show(Check.present(stored, "a key without its cursor"));
        }
        change = nextChange();
        if (!first.tombstone()) {
          return show(first.whole);
        }
      }
    }

    private @Nullable Change nextChange() {
      Change next = null;
      while (next == null && changed.next()) {
        next = Change.at(changed.value(), atRevision);
      }
      return next;
    }

    private byte @Nullable [] nextStoredKey() {
      while (stored == null || !stored.next()) {
        close();
        if (!parts.hasNext()) {
          return null;
        }
        KeyRange part = parts.next();
        stored = base.range(part.from(), part.to(), baseRevision);
      }
      return RangeScan.bytes(stored.key());
    }

    @Override
    public void close() {
      if (stored != null) {
        stored.close();
        stored = null;
      }
    }
  }

  /**
   * The changes of the base engine; then, unless those include it, the delete as a tombstone for
   * each key; then the changes on the heap that the base engine lacks.
   */
  private final class Changes extends MixedCursor {
    private final long toMain;
    private final ChangeWindow<Change> onHeap = history();
    private final @Nullable ChangeCursor stored;
    private final @Nullable VersionCursor deletedKeys;
    private final int firstSub;
    private int nextSub;
    private int position;

    Changes(Revision from, long toMain) {
      this.toMain = toMain;
      boolean beginsInBase = from.main() <= baseRevision;
      boolean withDelete = baseRevision < deleted.revision() && from.main() <= deleted.revision();
      KeyRange keys = deleted.keys();
      stored = beginsInBase ? base.changes(from, baseRevision) : null;
      deletedKeys = withDelete ? base.range(keys.from(), keys.to(), baseRevision) : null;
      firstSub = from.main() == deleted.revision() ? from.sub() : 0;
      position =
          beginsInBase
              ? onHeap.lowerBound(baseRevision + 1, 0)
              : onHeap.lowerBound(from.main(), from.sub());
    }

    @Override
    public boolean next() {
      if (stored != null && stored.next()) {
        return show(stored);
      }
      while (deletedKeys != null && deletedKeys.next()) {
        int sub = nextSub++;
        if (sub >= firstSub) {
          return show(tombstoneOf(RangeScan.bytes(deletedKeys.key()), deleted.revision(), sub));
        }
      }
      boolean more = position < onHeap.size() && onHeap.at(position).main <= toMain;
      return more && show(onHeap.at(position++).whole);
    }

    @Override
    public void close() {
      if (stored != null) {
        stored.close();
      }
      if (deletedKeys != null) {
        deletedKeys.close();
      }
    }
  }

  /** Merges the rows on the heap with the stored rows of a table. */
  private final class TableRows implements TableCursor {
    private final Table table;
    private final TreeCursor<TableRow> written;
    private final TableCursor stored;
    private @Nullable TableRow writtenRow;
    private @Nullable TableRow storedRow;
    private byte[] key = NO_BYTES;
    private byte[] value = NO_BYTES;

    TableRows(Table table, byte[] from, byte @Nullable [] to) {
      this.table = table;
      byte[] end = to == null ? new byte[] {(byte) (table.id() + 1)} : TableRow.treeKey(table, to);
      written = tables().cursor(TableRow.treeKey(table, from), end);
      stored = base.tableScan(table, from, to);
      writtenRow = nextWritten();
      storedRow = nextStored();
    }

    @Override
    public boolean next() {
      while (writtenRow != null || storedRow != null) {
        int order = KeyRange.compareEnds(keyOf(writtenRow), keyOf(storedRow));
        TableRow row = Check.present(order <= 0 ? writtenRow : storedRow, "no next row");
        writtenRow = order <= 0 ? nextWritten() : writtenRow;
        storedRow = order >= 0 ? nextStored() : storedRow;
        if (row.value() != null) {
          key = row.key();
          value = row.value();
          return true;
        }
      }
      return false;
    }

    private static byte @Nullable [] keyOf(@Nullable TableRow row) {
      return row == null ? null : row.key();
    }

    private @Nullable TableRow nextWritten() {
      return written.next() ? written.value() : null;
    }

    private @Nullable TableRow nextStored() {
      while (stored.next()) {
        if (!isDetached(table, stored.key())) {
          return new TableRow(stored.key(), stored.value());
        }
      }
      return null;
    }

    @Override
    public byte[] key() {
      return key;
    }

    @Override
    public byte[] value() {
      return value;
    }

    @Override
    public void close() {
      stored.close();
    }
  }
}
