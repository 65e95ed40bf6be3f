package io.mooring.storage.memory;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Implements reads on the trees. A snapshot reads frozen trees, and a batch reads the trees that it
 * is editing.
 */
abstract class MemoryReader implements VersionReader {

  /** Throws if this reader is closed. */
  abstract void checkOpen();

  abstract MemoryEngine engine();

  /** Returns the highest main revision that this reader can see. */
  abstract long newestMainRevision();

  abstract TreeReader<LinkedRow> live();

  abstract TreeReader<LinkedRow> dead();

  abstract ChangeWindow<LinkedRow> history();

  abstract TreeReader<byte[]> table(Table table);

  @Override
  public final @Nullable Version get(byte[] key, long atRevision, boolean withPayload) {
    checkOpen();
    LinkedRow newest = live().get(key);
    if (newest == null && atRevision < newestMainRevision()) {
      newest = dead().get(key);
    }
    LinkedRow found = LinkedRow.aliveAt(newest, atRevision);
    if (found != null && withPayload && this instanceof WriteBatch) {
      engine().verify(found); // a write may copy the value or depend on it
    }
    return found == null ? null : found.toVersion(withPayload);
  }

  @Override
  public final VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision) {
    checkOpen();
    TreeCursor<LinkedRow> liveRows = live().cursor(from, to);
    return atRevision >= newestMainRevision()
        ? new RowCursor.Newest(this, liveRows)
        : new RowCursor.Historical(this, liveRows, dead().cursor(from, to), atRevision);
  }

  @Override
  public final long count(byte[] from, byte @Nullable [] to, long atRevision) {
    checkOpen();
    long count = live().count(from, to);
    if (atRevision >= newestMainRevision()) {
      return count;
    }
    // Undo the later creations and deletions, unless scanning the keys is cheaper.
    ChangeWindow<LinkedRow> history = history();
    int first = history.lowerBound(atRevision + 1, 0);
    if (history.size() - first > count) {
      return VersionReader.super.count(from, to, atRevision);
    }
    for (int i = first; i < history.size(); i++) {
      LinkedRow row = history.at(i);
      if ((row.tombstone() || row.version == 1)
          && Arrays.compareUnsigned(row.key, from) >= 0
          && (to == null || Arrays.compareUnsigned(row.key, to) < 0)) {
        count += row.tombstone() ? 1 : -1;
      }
    }
    return count;
  }

  @Override
  public final ChangeCursor changes(Revision from, long toMain) {
    checkOpen();
    return new RowCursor.Changes(this, history(), from, toMain);
  }

  @Override
  public final byte @Nullable [] tableGet(Table table, byte[] key) {
    checkOpen();
    return table(table).get(key);
  }

  @Override
  public final TableCursor tableScan(Table table, byte[] from, byte @Nullable [] to) {
    checkOpen();
    return new TreeTableCursor(this, table(table).cursor(from, to));
  }

  private static final class TreeTableCursor implements TableCursor {
    private final MemoryReader reader;
    private final TreeCursor<byte[]> rows;
    private boolean exhausted;

    TreeTableCursor(MemoryReader reader, TreeCursor<byte[]> rows) {
      this.reader = reader;
      this.rows = rows;
    }

    @Override
    public boolean next() {
      reader.checkOpen();
      exhausted = exhausted || !rows.next();
      return !exhausted;
    }

    @Override
    public byte[] key() {
      reader.checkOpen();
      return rows.key();
    }

    @Override
    public byte[] value() {
      reader.checkOpen();
      return rows.value();
    }

    @Override
    public void close() {
      exhausted = true;
    }
  }
}
