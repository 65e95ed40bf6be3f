package io.mooring.api.storage.ordered;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.TableCursor;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The base class for cursors that combine heap rows with stored rows. A cursor reuses one {@link
 * VersionSlot} for all versions or changes, reports failures to the engine, and never touches
 * native memory after it is closed. Not thread-safe.
 */
abstract class ReadCursor implements ChangeCursor {

  final StoreReader storeReader;
  final VersionSlot slot = new VersionSlot();
  final OrderedEngine engine;
  private boolean closed;

  ReadCursor(OrderedEngine engine, StoreReader storeReader) {
    this.engine = engine;
    this.storeReader = storeReader;
  }

  /** Opens a scan over a key range of a space. */
  final StoreScan openScan(Space space, byte[] from, byte @Nullable [] to) {
    try {
      return new StoreScan(storeReader.view(), space, from, to);
    } catch (EngineException e) {
      throw engine.reportFailure(e);
    }
  }

  /**
   * Loads the next change into the slot.
   *
   * @return false at the end, and on every later call
   */
  abstract boolean advance();

  /**
   * Like {@link #advance}, but stops at every key, even one that is absent at the cursor's
   * revision.
   */
  Step advanceOneKey() {
    return advance() ? Step.VERSION : Step.END;
  }

  /** Closes the store cursors. Called once. */
  abstract void release();

  /** Returns the current change's key as a borrowed buffer, which the caller makes read-only. */
  abstract ByteBuffer currentKey();

  @Override
  public final boolean next() {
    if (closed) {
      return false;
    }
    try {
      storeReader.view(); // throws if the snapshot is closed
      return advance();
    } catch (EngineException e) {
      throw engine.reportFailure(e);
    }
  }

  @Override
  public final Step step() {
    if (closed) {
      return Step.END;
    }
    try {
      storeReader.view();
      return advanceOneKey();
    } catch (EngineException e) {
      throw engine.reportFailure(e);
    }
  }

  @Override
  public final boolean tombstone() {
    return slot.tombstone();
  }

  @Override
  public final ByteBuffer key() {
    return currentKey().asReadOnlyBuffer();
  }

  @Override
  public final long createRevision() {
    return slot.createRevision;
  }

  @Override
  public long modRevision() {
    return slot.main;
  }

  @Override
  public int modSub() {
    return slot.sub;
  }

  @Override
  public long version() {
    return slot.version;
  }

  @Override
  public long leaseId() {
    return slot.leaseId;
  }

  @Override
  public ByteBuffer payload() {
    try {
      checkOpen();
      if (slot.reference) {
        storeReader.fetchPayload(slot);
        slot.detach(
            storeReader.codec); // the caller may hold the payload across other snapshot reads
      }
      return slot.payloadInPlace(storeReader.codec);
    } catch (EngineException e) {
      throw engine.reportFailure(e);
    }
  }

  /** Throws if the cursor or its snapshot is closed. */
  final void checkOpen() {
    if (closed) {
      throw engine.closedException();
    }
    storeReader.view();
  }

  @Override
  public final void close() {
    if (!closed) {
      closed = true;
      release();
    }
  }

  /**
   * Iterates over the versions in a key range at a revision, by merging the overlay, {@code latest}
   * and {@code dead}. {@code dead} is scanned only if it has tombstones above the revision, which
   * may hide older versions. The overlay takes precedence over the store, because it is at least as
   * new for every revision that these reads can see.
   *
   * <p>If a key was updated after the revision, its old version is read from the history only on
   * demand. The newest version already shows that the key existed, and its links usually give the
   * old version's revision and version number, which is all that counts and keys-only ranges need.
   */
  static final class Versions extends ReadCursor {

    private final long atRevision;

    private final TreeCursor<Row> overlay;
    private @Nullable Row overlayRow;

    /** The key of {@link #overlayRow}, wrapped once for comparisons with many stored keys. */
    private ByteBuffer overlayKey = ByteBuffer.wrap(Row.NO_BYTES);

    private final StoreScan latest;
    private final @Nullable StoreScan dead;

    private @Nullable ByteBuffer storedKey;
    private byte @Nullable [] heapKey;

    /**
     * Whether the slot holds a later update of the key, with its links decoded, rather than the
     * version at the cursor's revision.
     */
    private boolean unresolved;

    Versions(
        OrderedEngine engine,
        StoreReader storeReader,
        byte[] from,
        byte @Nullable [] to,
        long atRevision) {
      super(engine, storeReader);
      this.atRevision = atRevision;
      byte[] end = to != null && Arrays.compareUnsigned(from, to) >= 0 ? from : to;
      overlay = storeReader.overlayCursor(from, end);
      nextInOverlay();
      latest = openScan(Space.LATEST, from, end);
      dead =
          storeReader.highestTombstoneMain() > atRevision ? openScan(Space.DEAD, from, end) : null;
    }

    @Override
    boolean advance() {
      while (loadNextKey()) {
        if (loadVersion()) {
          return true;
        }
      }
      return false;
    }

    @Override
    Step advanceOneKey() {
      if (!loadNextKey()) {
        return Step.END;
      }
      return loadVersion() ? Step.VERSION : Step.ABSENT;
    }

    /** Returns whether the key in the slot existed at the cursor's revision. */
    private boolean loadVersion() {
      if (slot.main <= atRevision) {
        return !slot.tombstone();
      }
      if (slot.version > 1 && slot.createRevision <= atRevision) {
        RecordCodec.decodeLinks(slot);
        unresolved = slot.previousMain != 0;
        return unresolved;
      }
      return resolve();
    }

    @Override
    public long modRevision() {
      return isPredecessor() ? slot.previousMain : slot.main;
    }

    @Override
    public int modSub() {
      return isPredecessor() ? slot.previousSub : slot.sub;
    }

    @Override
    public long version() {
      return isPredecessor() ? slot.version - 1 : slot.version;
    }

    @Override
    public long leaseId() {
      resolveOnDemand();
      return slot.leaseId;
    }

    @Override
    public ByteBuffer payload() {
      resolveOnDemand();
      return super.payload();
    }

    /**
     * Returns whether the cursor's version is the direct predecessor of the change in the slot. If
     * it returns false, the slot holds the cursor's version itself.
     */
    private boolean isPredecessor() {
      if (unresolved && slot.previousMain > atRevision) {
        resolveOnDemand();
      }
      return unresolved;
    }

    private void resolveOnDemand() {
      if (!unresolved) {
        return;
      }
      try {
        checkOpen();
        if (!resolve()) {
          throw storeReader.codec.corrupt(
              "at or before revision " + atRevision + " is missing", null);
        }
        unresolved = false;
      } catch (EngineException e) {
        throw engine.reportFailure(e);
      }
    }

    /**
     * Follows the slot's links back to the cursor's revision, and returns whether the key existed
     * then.
     */
    private boolean resolve() {
      if (!storeReader.resolve(keyBytes(), atRevision, slot)) {
        return false;
      }
      // The caller may access the payload after other reads of the same snapshot.
      slot.detach(storeReader.codec);
      return true;
    }

    /** Loads the newest change of the next key into the slot. */
    private boolean loadNextKey() {
      unresolved = false;
      StoreScan stored = lowestStored();
      Row row = overlayRow;
      if (row == null) {
        return stored != null && loadStored(stored);
      }
      int order = stored == null ? -1 : -stored.compareTo(overlayKey);
      if (order > 0) {
        return stored != null && loadStored(stored);
      }
      slot.load(row);
      heapKey = row.key;
      storedKey = null;
      ByteBuffer taken = overlayKey;
      nextInOverlay();
      // The store view may be newer than the heap state. The key may even appear in both spaces, if
      // it existed in one transaction and was deleted in another.
      latest.skip(taken);
      if (dead != null) {
        dead.skip(taken);
      }
      return true;
    }

    private void nextInOverlay() {
      if (overlay.next()) {
        overlayRow = overlay.value();
        overlayKey = ByteBuffer.wrap(overlay.key());
      } else {
        overlayRow = null;
      }
    }

    private @Nullable StoreScan lowestStored() {
      StoreScan tombstones = dead;
      if (tombstones == null || tombstones.atEnd()) {
        return latest.atEnd() ? null : latest;
      }
      return latest.atEnd() || tombstones.compareTo(latest) < 0 ? tombstones : latest;
    }

    private boolean loadStored(StoreScan stored) {
      ByteBuffer key = stored.takeKey();
      storedKey = key;
      heapKey = null;
      storeReader.codec.decode(key, stored.value(), slot);
      storeReader.onRowScanned(key, slot);
      return true;
    }

    private byte[] keyBytes() {
      byte[] copiedKey = heapKey;
      if (copiedKey == null) {
        ByteBuffer stored = storedKey;
        if (stored == null) {
          throw new IllegalStateException("no current row");
        }
        copiedKey = Buffers.toArray(stored);
        heapKey = copiedKey;
      }
      return copiedKey;
    }

    @Override
    ByteBuffer currentKey() {
      ByteBuffer stored = storedKey;
      return stored != null ? stored : ByteBuffer.wrap(keyBytes());
    }

    @Override
    void release() {
      latest.close();
      StoreScan tombstones = dead;
      if (tombstones != null) {
        tombstones.close();
      }
    }
  }

  /**
   * Iterates over the changes in a revision range: first the stored history, then the tail on the
   * heap.
   */
  static final class Changes extends ReadCursor {

    private final ChangeWindow<Row> tail;
    private final long toMain;
    private @Nullable StoreScan stored;
    private int tailPosition;

    Changes(OrderedEngine engine, StoreReader storeReader, Revision from, long toMain) {
      super(engine, storeReader);
      this.toMain = toMain;
      tail = storeReader.tail();
      tailPosition = tail.lowerBound(from.main(), from.sub());
      long storedEnd = Math.min(toMain == Long.MAX_VALUE ? toMain : toMain + 1, tail.firstMain());
      if (from.main() < storedEnd) {
        byte[] first = RevisionKey.of(Math.max(0, from.main()), from.sub());
        stored = openScan(Space.HISTORY, first, RevisionKey.floor(storedEnd));
      }
    }

    @Override
    boolean advance() {
      StoreScan scan = stored;
      if (scan != null) {
        if (!scan.atEnd()) {
          loadStored(scan);
          return true;
        }
        release();
      }
      if (tailPosition < tail.size() && tail.at(tailPosition).main <= toMain) {
        slot.load(tail.at(tailPosition++));
        return true;
      }
      tailPosition = tail.size();
      return false;
    }

    @Override
    public long replacedBytes() {
      return slot.version == 1 ? 0 : slot.links().previousBytes;
    }

    @Override
    public byte @Nullable [] previousPayload(VersionReader reader) {
      try {
        checkOpen();
        Version previous = storeReader.versionBefore(Buffers.toArray(currentKey()), slot);
        return previous == null ? null : previous.payload();
      } catch (EngineException e) {
        throw engine.reportFailure(e);
      }
    }

    private void loadStored(StoreScan scan) {
      ByteBuffer revision = scan.takeKey();
      long main = RevisionKey.main(revision);
      int sub = RevisionKey.sub(revision);
      storeReader.codec.decode(scan.value(), slot);
      if (slot.main != main || slot.sub != sub) {
        throw storeReader.codec.corrupt(
            "at revision " + main + "." + sub + " refers to a different revision", null);
      }
    }

    @Override
    ByteBuffer currentKey() {
      Row row = slot.row;
      return row == null ? slot.key : ByteBuffer.wrap(row.key);
    }

    @Override
    void release() {
      StoreScan scan = stored;
      if (scan != null) {
        scan.close();
        stored = null;
      }
    }
  }

  /** Iterates over the rows of a small table. Heap rows take precedence over stored rows. */
  static final class TableRows implements TableCursor {

    private final OrderedEngine engine;
    private final StoreReader storeReader;
    private final TreeCursor<TableRow> pending;
    private @Nullable TableRow pendingRow;
    private final StoreScan stored;
    private byte[] key = Row.NO_BYTES;
    private byte[] value = Row.NO_BYTES;
    private boolean closed;

    TableRows(OrderedEngine engine, StoreReader storeReader, byte[] storeFrom, byte[] storeTo) {
      this.engine = engine;
      this.storeReader = storeReader;
      pending = storeReader.tableOverlayCursor(storeFrom, storeTo);
      pendingRow = pending.next() ? pending.value() : null;
      try {
        stored = new StoreScan(storeReader.view(), Space.TABLE, storeFrom, storeTo);
      } catch (EngineException e) {
        throw engine.reportFailure(e);
      }
    }

    @Override
    public boolean next() {
      if (closed) {
        return false;
      }
      try {
        while (true) {
          TableRow row = pendingRow;
          if (row == null
              || (!stored.atEnd() && stored.compareTo(ByteBuffer.wrap(row.storeKey())) < 0)) {
            return nextStored();
          }
          stored.skip(ByteBuffer.wrap(row.storeKey()));
          pendingRow = pending.next() ? pending.value() : null;
          byte[] pendingValue = row.value();
          if (pendingValue != null) {
            setCurrent(row.storeKey(), pendingValue);
            return true;
          }
        }
      } catch (EngineException e) {
        throw engine.reportFailure(e);
      }
    }

    private boolean nextStored() {
      if (stored.atEnd()) {
        return false;
      }
      byte[] storeKey = Buffers.toArray(stored.takeKey());
      setCurrent(storeKey, storeReader.tableValue(storeKey, stored.value()));
      return true;
    }

    private void setCurrent(byte[] storeKey, byte[] rowValue) {
      key = Arrays.copyOfRange(storeKey, 1, storeKey.length);
      value = rowValue;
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
      if (!closed) {
        closed = true;
        stored.close();
      }
    }
  }

  /**
   * A scan over a key range of one space, with one row of lookahead. The caller can compare the
   * next key before taking it. The store cursor advances only after that row has been taken and
   * another is needed.
   */
  static final class StoreScan implements AutoCloseable {

    private final StoreCursor cursor;
    private final @Nullable ByteBuffer end;
    private boolean atEnd;

    /**
     * Whether the current row has been consumed, so that the cursor must advance before the next
     * comparison.
     */
    private boolean taken;

    StoreScan(StoreView view, Space space, byte[] from, byte @Nullable [] to) {
      cursor = view.cursor(space, to);
      end = to == null ? null : ByteBuffer.wrap(to);
      onMoved(from.length == 0 ? cursor.next() : cursor.seek(from));
    }

    private void onMoved(boolean hasRow) {
      ByteBuffer limit = end;
      atEnd = !hasRow || (limit != null && Space.compareKeys(cursor.key(), limit) >= 0);
      taken = false;
    }

    private void advanceIfTaken() {
      if (taken) {
        onMoved(cursor.next());
      }
    }

    boolean atEnd() {
      advanceIfTaken();
      return atEnd;
    }

    /** Compares the next row's key with the given key. There must be a next row. */
    int compareTo(ByteBuffer key) {
      advanceIfTaken();
      return Space.compareKeys(cursor.key(), key);
    }

    /** Compares the next keys of two scans. Both must have a next row. */
    int compareTo(StoreScan other) {
      advanceIfTaken();
      other.advanceIfTaken();
      return Space.compareKeys(cursor.key(), other.cursor.key());
    }

    /**
     * Consumes the next row.
     *
     * @return its key, valid until the scan advances again
     */
    ByteBuffer takeKey() {
      advanceIfTaken();
      taken = true;
      return cursor.key();
    }

    /** Returns the value of the most recently taken row. */
    ByteBuffer value() {
      return cursor.value();
    }

    /** Skips the next row if it has this key. */
    void skip(ByteBuffer key) {
      if (!atEnd() && compareTo(key) == 0) {
        taken = true;
      }
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
