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
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.RangeTombstones.Tombstone;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements the reads of a {@link RangeTombstoneEngine}. The base engine serves the revisions that
 * it has reached. At a later revision, a key's version is its last change on the heap, or else its
 * version in the base engine. In either case, a later range tombstone may hide it.
 *
 * <p>Reads never scan a deleted range. The keys of a revoked lease are interleaved with other keys,
 * however, so a range has to skip them one by one. Only one thread may use a reader at a time.
 */
abstract class RangeTombstoneReader implements VersionReader {

  private static final byte[] NO_BYTES = {};

  /** A change that the engine keeps on the heap. */
  static final class Change extends HeapRow {
    final Version fullVersion;

    /** The previous change to the same key, if it is on the heap. */
    final @Nullable Change previous;

    Change(Version fullVersion, @Nullable Change previous) {
      super(
          fullVersion.key(),
          fullVersion.modRevision(),
          fullVersion.modSub(),
          fullVersion.createRevision(),
          fullVersion.version(),
          fullVersion.leaseId());
      this.fullVersion = fullVersion;
      this.previous = previous;
    }

    /**
     * Returns a key's last change after main revision {@code afterMain} and before {@code before},
     * or null.
     */
    static @Nullable Change last(@Nullable Change newest, long afterMain, Revision before) {
      Change change = newest;
      while (change != null && change.compareRevision(before.main(), before.sub()) >= 0) {
        change = change.previous;
      }
      return change == null || change.main <= afterMain ? null : change;
    }

    /**
     * Returns whether the key exists immediately before a revision, given that this is its last
     * change up to that point.
     */
    boolean isAlive(RangeTombstones tombstones, Revision before) {
      return !tombstone()
          && !tombstones.between(new Revision(main, sub), before).hides(key, leaseId);
    }

    /** Returns whether the key already existed when it was first changed after a main revision. */
    boolean existedBeforeFirstChangeAfter(long revision) {
      Change change = this;
      while (change.previous != null && change.previous.main > revision) {
        change = change.previous;
      }
      return change.version != 1;
    }
  }

  /**
   * A small table's row on the heap.
   *
   * @param value null if the row has been deleted
   * @param earlierTombstones the number of range tombstones written before the row
   */
  @SuppressWarnings("ArrayRecordComponent") // the arrays are never modified or compared
  record TableRow(byte[] key, byte @Nullable [] value, int earlierTombstones) {

    /** Prefixes a row key with its table ID, because all tables share one tree. */
    static byte[] treeKey(Table table, byte[] key) {
      return ByteBuffer.allocate(1 + key.length).put((byte) table.id()).put(key).array();
    }
  }

  private final VersionReader base;
  private final long baseRevision;

  RangeTombstoneReader(VersionReader base) {
    this.base = base;
    this.baseRevision = base.state().revision();
  }

  abstract RangeTombstones tombstones();

  /** Returns each key's latest change on the heap. */
  abstract TreeReader<Change> newest();

  /** Returns all changes on the heap. */
  abstract ChangeWindow<Change> history();

  abstract TreeReader<TableRow> tables();

  static Version tombstoneOf(byte[] key, long main, int sub) {
    return new Version(key, main, main, sub, 0, 0, NO_BYTES);
  }

  /** Returns a revision that sorts after every change in a main revision. */
  static Revision endOf(long main) {
    return new Revision(main, Integer.MAX_VALUE);
  }

  /**
   * Returns the range tombstones that precede {@code before} and that the base engine has not
   * applied yet.
   */
  private RangeTombstones unappliedTombstones(Revision before) {
    return tombstones().between(endOf(baseRevision), before);
  }

  @Override
  public @Nullable Version get(byte[] key, long atRevision, boolean withPayload) {
    if (atRevision <= baseRevision) {
      return base.get(key, atRevision, withPayload);
    }
    Revision before = endOf(atRevision);
    Change change = Change.last(newest().get(key), baseRevision, before);
    if (change != null) {
      return change.isAlive(tombstones(), before) ? change.fullVersion : null;
    }
    return getStored(key, unappliedTombstones(before), withPayload);
  }

  private @Nullable Version getStored(
      byte[] key, RangeTombstones laterTombstones, boolean withPayload) {
    Version version =
        laterTombstones.hides(key, 0) ? null : base.get(key, baseRevision, withPayload);
    return version == null || laterTombstones.hides(key, version.leaseId()) ? null : version;
  }

  @Override
  public VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision) {
    return atRevision <= baseRevision
        ? base.range(from, to, atRevision)
        : new MergedVersionCursor(
            new KeyRange(from, to, false), endOf(atRevision), this::storedRange);
  }

  private VersionCursor storedRange(KeyRange keys) {
    return base.range(keys.from(), keys.to(), baseRevision);
  }

  @Override
  public long count(byte[] from, byte @Nullable [] to, long atRevision) {
    return atRevision <= baseRevision
        ? base.count(from, to, atRevision)
        : count(new KeyRange(from, to, false), endOf(atRevision));
  }

  /**
   * Counts the keys in a range immediately before a revision that the base engine has not reached.
   */
  final long count(KeyRange keys, Revision before) {
    RangeTombstones laterTombstones = unappliedTombstones(before);
    long[] revoked = laterTombstones.leaseIds();
    long count = 0;
    for (KeyRange part : laterTombstones.outsideRanges(keys)) {
      count += base.count(part.from(), part.to(), baseRevision);
      for (long leaseId : revoked) {
        try (TableCursor rows = LeaseRows.attachments(base, leaseId, part.from(), part.to())) {
          while (rows.next()) {
            count--;
          }
        }
      }
    }
    for (TreeCursor<Change> all = newest().cursor(keys.from(), keys.to()); all.next(); ) {
      Change change = Change.last(all.value(), baseRevision, before);
      if (change != null) {
        // Only the base engine knows which lease a stored key has.
        boolean countedInBase =
            revoked.length == 0
                ? !laterTombstones.hides(change.key, 0)
                    && change.existedBeforeFirstChangeAfter(baseRevision)
                : getStored(change.key, laterTombstones, false) != null;
        count += (change.isAlive(tombstones(), before) ? 1 : 0) - (countedInBase ? 1 : 0);
      }
    }
    return count;
  }

  @Override
  public ChangeCursor changes(Revision from, long toMain) {
    return toMain <= baseRevision
        ? base.changes(from, toMain)
        : new MergedChangeCursor(from, toMain);
  }

  @Override
  public byte @Nullable [] tableGet(Table table, byte[] key) {
    TableRow row = tables().get(TableRow.treeKey(table, key));
    if (row != null) {
      return valueOf(table, row);
    }
    boolean detached =
        findDetachingDelete(table, key, unappliedTombstones(endOf(Long.MAX_VALUE))) != null;
    return detached ? null : base.tableGet(table, key);
  }

  @Override
  public TableCursor tableScan(Table table, byte[] from, byte @Nullable [] to) {
    return new MergedTableCursor(table, from, to);
  }

  private byte @Nullable [] valueOf(Table table, TableRow row) {
    RangeTombstones laterTombstones = tombstones().skip(row.earlierTombstones());
    return findDetachingDelete(table, row.key(), laterTombstones) == null ? row.value() : null;
  }

  /**
   * For a row that attaches a key to a lease, returns the delete that removed it (L1). Returns null
   * if there is none.
   */
  private static @Nullable DeleteTarget findDetachingDelete(
      Table table, byte[] row, RangeTombstones laterTombstones) {
    return table == Table.LEASE_KEY
        ? laterTombstones.findHidingTarget(LeaseRows.attachedKey(row), LeaseRows.attachedLease(row))
        : null;
  }

  /** Merges the changed keys with the stored keys that no range tombstone hides. */
  private final class MergedVersionCursor extends MixedCursor {
    private final Revision before;
    private final Function<KeyRange, VersionCursor> openStored;
    private final RangeTombstones laterTombstones;
    private final TreeCursor<Change> changed;
    private final Iterator<KeyRange> parts;
    private @Nullable Change change;
    private @Nullable VersionCursor stored;

    /** The current key of {@link #stored}, or null once that key has been returned or skipped. */
    private byte @Nullable [] storedKey;

    MergedVersionCursor(
        KeyRange keys, Revision before, Function<KeyRange, VersionCursor> openStored) {
      this.before = before;
      this.openStored = openStored;
      laterTombstones = unappliedTombstones(before);
      changed = newest().cursor(keys.from(), keys.to());
      parts = laterTombstones.outsideRanges(keys).iterator();
      change = nextChange();
    }

    @Override
    public boolean next() {
      while (true) {
        byte[] key = storedKey == null ? nextStoredKey() : storedKey;
        Change first = change;
        int order = first == null ? 1 : KeyRange.compareEnds(first.key, key);
        storedKey = order < 0 ? key : null;
        if (first != null && order <= 0) {
          change = nextChange();
          if (first.isAlive(tombstones(), before)) {
            return moveTo(first.fullVersion);
          }
        } else if (key == null) {
          return false;
        } else {
          VersionCursor at = Check.present(stored, "stored key has no open cursor");
          if (at.leaseId() == 0 || !laterTombstones.hides(key, at.leaseId())) {
            return moveTo(at);
          }
        }
      }
    }

    private @Nullable Change nextChange() {
      Change next = null;
      while (next == null && changed.next()) {
        next = Change.last(changed.value(), baseRevision, before);
      }
      return next;
    }

    private byte @Nullable [] nextStoredKey() {
      while (stored == null || !stored.next()) {
        close();
        if (!parts.hasNext()) {
          return null;
        }
        stored = openStored.apply(parts.next());
      }
      return Buffers.toArray(stored.key());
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
   * A cursor over a lease's stored keys within a range. Only the key and lease of each version are
   * valid.
   */
  private final class AttachedKeyCursor extends MixedCursor {
    private final long leaseId;
    private final TableCursor rows;

    AttachedKeyCursor(long leaseId, KeyRange keys) {
      this.leaseId = leaseId;
      rows = LeaseRows.attachments(base, leaseId, keys.from(), keys.to());
    }

    @Override
    public boolean next() {
      return rows.next()
          && moveTo(new Version(LeaseRows.attachedKey(rows.key()), 0, 0, 0, 1, leaseId, NO_BYTES));
    }

    @Override
    public void close() {
      rows.close();
    }
  }

  /**
   * A cursor over the base engine's changes, followed by those that it does not have yet. A range
   * tombstone is expanded into one tombstone per key.
   */
  private final class MergedChangeCursor extends MixedCursor {
    private final Revision from;
    private final long toMain;
    private final ChangeWindow<Change> onHeap = history();
    private final @Nullable ChangeCursor stored;
    private final ArrayDeque<Tombstone> deletes;
    private int position;

    /**
     * The keys deleted by the first element of {@link #deletes}, once the cursor has reached it.
     */
    private @Nullable VersionCursor deletedKeys;

    private int nextSub;

    MergedChangeCursor(Revision from, long toMain) {
      this.from = from;
      this.toMain = toMain;
      boolean beginsInBase = from.main() <= baseRevision;
      Revision first = beginsInBase ? new Revision(baseRevision + 1, 0) : from;
      stored = beginsInBase ? base.changes(from, baseRevision) : null;
      deletes =
          new ArrayDeque<>(tombstones().between(endOf(first.main() - 1), endOf(toMain)).all());
      position = onHeap.lowerBound(first.main(), first.sub());
    }

    @Override
    public boolean next() {
      if (stored != null && stored.next()) {
        return moveTo(stored);
      }
      boolean hasHeapChange = position < onHeap.size() && onHeap.at(position).main <= toMain;
      while (!deletes.isEmpty()) {
        Revision at = deletes.element().at();
        if (hasHeapChange && onHeap.at(position).compareRevision(at.main(), at.sub()) < 0) {
          break;
        }
        if (nextKeyOf(deletes.element())) {
          return true;
        }
        deletes.remove();
      }
      return hasHeapChange && moveTo(onHeap.at(position++).fullVersion);
    }

    private boolean nextKeyOf(Tombstone delete) {
      DeleteTarget target = delete.target();
      long main = delete.at().main();
      VersionCursor keys = deletedKeys;
      if (keys == null) {
        keys =
            new MergedVersionCursor(
                target.range(),
                delete.at(),
                part ->
                    target.isLease()
                        ? new AttachedKeyCursor(target.leaseId(), part)
                        : storedRange(part));
        deletedKeys = keys;
        nextSub = delete.at().sub();
      }
      while (keys.next()) {
        if (!target.isLease() || keys.leaseId() == target.leaseId()) {
          int sub = nextSub++;
          if (main > from.main() || sub >= from.sub()) {
            return moveTo(tombstoneOf(Buffers.toArray(keys.key()), main, sub));
          }
        }
      }
      keys.close();
      deletedKeys = null;
      return false;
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

  /** Merges a table's heap rows with its stored rows. */
  private final class MergedTableCursor implements TableCursor {
    private final Table table;
    private final byte @Nullable [] to;
    private final RangeTombstones laterTombstones = unappliedTombstones(endOf(Long.MAX_VALUE));
    private final TreeCursor<TableRow> written;
    private TableCursor stored;
    private @Nullable TableRow writtenRow;
    private byte @Nullable [] storedKey;
    private byte[] key = NO_BYTES;
    private byte[] value = NO_BYTES;

    MergedTableCursor(Table table, byte[] from, byte @Nullable [] to) {
      this.table = table;
      this.to = to;
      byte[] end = to == null ? new byte[] {(byte) (table.id() + 1)} : TableRow.treeKey(table, to);
      written = tables().cursor(TableRow.treeKey(table, from), end);
      stored = base.tableScan(table, from, to);
      writtenRow = nextWritten();
      storedKey = nextStoredKey();
    }

    @Override
    public boolean next() {
      while (writtenRow != null || storedKey != null) {
        TableRow row = writtenRow;
        int order = row == null ? 1 : KeyRange.compareEnds(row.key(), storedKey);
        byte[] found;
        if (row != null && order <= 0) {
          key = row.key();
          found = valueOf(table, row);
          writtenRow = nextWritten();
        } else {
          key = stored.key();
          found = stored.value();
        }
        storedKey = order >= 0 ? nextStoredKey() : storedKey;
        if (found != null) {
          value = found;
          return true;
        }
      }
      return false;
    }

    private @Nullable TableRow nextWritten() {
      return written.next() ? written.value() : null;
    }

    /**
     * Advances to the next stored row. Seeks past detached rows, because one lease may have
     * millions.
     */
    private byte @Nullable [] nextStoredKey() {
      while (stored.next()) {
        byte[] row = stored.key();
        DeleteTarget delete = findDetachingDelete(table, row, laterTombstones);
        if (delete == null) {
          return row;
        }
        byte[] endKey = delete.isLease() ? null : delete.range().to();
        byte[] resumeKey = LeaseRows.attachmentsEnd(LeaseRows.attachedLease(row), endKey);
        if (resumeKey == null || KeyRange.compareEnds(resumeKey, to) >= 0) {
          return null;
        }
        stored.close();
        stored = base.tableScan(table, resumeKey, to);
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
