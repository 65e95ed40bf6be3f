package io.mooring.storage.memory;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeCursor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A cursor over rows. The nested classes differ in how they find the next row. */
abstract class RowCursor implements ChangeCursor {

  private final MemoryReader reader;
  private @Nullable LinkedRow row;
  private boolean exhausted;

  private RowCursor(MemoryReader reader) {
    this.reader = reader;
  }

  /** Returns the next row, or null at the end. It is not called again after returning null. */
  abstract @Nullable LinkedRow advance();

  @Override
  public final boolean next() {
    reader.checkOpen();
    if (!exhausted) {
      row = advance();
      exhausted = row == null;
    }
    return !exhausted;
  }

  private LinkedRow row() {
    reader.checkOpen();
    LinkedRow current = row;
    if (current == null) {
      throw new EngineException(
          EngineException.Kind.CLOSED,
          "cursor is not at a row: it is closed, at its end, or was never moved",
          null);
    }
    return current;
  }

  @Override
  public final ByteBuffer key() {
    return ByteBuffer.wrap(row().key).asReadOnlyBuffer();
  }

  @Override
  public final long createRevision() {
    return row().createRevision;
  }

  @Override
  public final long modRevision() {
    return row().main;
  }

  @Override
  public final int modSub() {
    return row().sub;
  }

  @Override
  public final long version() {
    return row().version;
  }

  @Override
  public final long leaseId() {
    return row().leaseId;
  }

  /**
   * Verifies the row's checksum. Checkpoints, backups, Raft snapshots and verification all read
   * values through this method.
   */
  @Override
  public final ByteBuffer payload() {
    LinkedRow current = row();
    reader.engine().verify(current);
    return ByteBuffer.wrap(current.payload).asReadOnlyBuffer();
  }

  @Override
  public final boolean tombstone() {
    return row().tombstone();
  }

  @Override
  public final void close() {
    row = null;
    exhausted = true;
  }

  /** Iterates over the newest version of each existing key. */
  static final class Newest extends RowCursor {
    private final TreeCursor<LinkedRow> live;

    Newest(MemoryReader reader, TreeCursor<LinkedRow> live) {
      super(reader);
      this.live = live;
    }

    @Override
    @Nullable LinkedRow advance() {
      return live.next() ? live.value() : null;
    }
  }

  /**
   * Iterates over the versions at an older revision, by merging the existing and deleted keys and
   * following each key back to that revision.
   */
  static final class Historical extends RowCursor {
    private final TreeCursor<LinkedRow> live;
    private final TreeCursor<LinkedRow> dead;
    private final long atRevision;
    private boolean hasLive;
    private boolean hasDead;

    Historical(
        MemoryReader reader,
        TreeCursor<LinkedRow> live,
        TreeCursor<LinkedRow> dead,
        long atRevision) {
      super(reader);
      this.live = live;
      this.dead = dead;
      this.atRevision = atRevision;
      hasLive = live.next();
      hasDead = dead.next();
    }

    @Override
    @Nullable LinkedRow advance() {
      while (hasLive || hasDead) {
        LinkedRow newest;
        if (!hasDead || (hasLive && Arrays.compareUnsigned(live.key(), dead.key()) < 0)) {
          newest = live.value();
          hasLive = live.next();
        } else {
          newest = dead.value();
          hasDead = dead.next();
        }
        LinkedRow found = LinkedRow.aliveAt(newest, atRevision);
        if (found != null) {
          return found;
        }
      }
      return null;
    }
  }

  /** Iterates over changes in revision order. */
  static final class Changes extends RowCursor {
    private static final int PREFETCH_ROWS = 16;
    private static final int PREFETCH_PAYLOAD_BYTES = 1024;
    private static final int CACHE_LINE_BYTES = 64;

    private final ChangeWindow<LinkedRow> history;
    private final long toMain;
    private int position;

    /** Never read. It keeps the JIT compiler from eliminating the prefetch. */
    @SuppressWarnings("unused")
    private int prefetched;

    Changes(MemoryReader reader, ChangeWindow<LinkedRow> history, Revision from, long toMain) {
      super(reader);
      this.history = history;
      this.toMain = toMain;
      this.position = history.lowerBound(from.main(), from.sub());
    }

    @Override
    @Nullable LinkedRow advance() {
      if (position >= history.size()) {
        return null;
      }
      if (position % PREFETCH_ROWS == 0) {
        prefetch();
      }
      LinkedRow found = history.at(position++);
      return found.main <= toMain ? found : null;
    }

    /** Rows are scattered over the heap. Independent loads let their cache misses overlap. */
    private void prefetch() {
      int sum = 0;
      int end = Math.min(history.size(), position + PREFETCH_ROWS);
      for (int i = position; i < end; i++) {
        LinkedRow ahead = history.at(i);
        sum += ahead.key.length + ahead.payload.length;
      }
      for (int i = position; i < end; i++) {
        byte[] payload = history.at(i).payload;
        int length = Math.min(payload.length, PREFETCH_PAYLOAD_BYTES);
        for (int at = 0; at < length; at += CACHE_LINE_BYTES) {
          sum += payload[at];
        }
      }
      prefetched = sum;
    }
  }
}
