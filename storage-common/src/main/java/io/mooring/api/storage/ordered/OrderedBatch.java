package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeCursor;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The apply thread's write batch. It writes only to its own copy of the heap state, which readers
 * cannot see until the commit. It reads the store only if the version that a change replaces is not
 * known on the heap.
 */
final class OrderedBatch extends StoreReader implements WriteBatch {

  /** A range delete reads a page of at most 1,000 keys before deleting them. */
  private static final int MAX_SCANNED_ROWS = 1_024;

  private final OrderedEngine engine;
  private final HeapState base;
  private final TreeEditor<Row> overlay;
  private final TreeEditor<TableRow> tables;
  private final ChangeWindow.Appender<Row> tail;

  private final List<Row> seeds = new ArrayList<>();
  private final List<Row> changes = new ArrayList<>();
  private final List<TableRow> tableRows = new ArrayList<>();

  /**
   * Key and result of the last overlay lookup. A request usually reads a key just before it writes
   * it.
   */
  private byte[] lastLookupKey = Row.NO_BYTES;

  private @Nullable Row lastLookup;

  /** The last row found in the {@link MetadataCache}. Cleared by the next change. */
  private @Nullable Row lastMetadata;

  /** The last row found in the store, kept for the write that usually follows. */
  private @Nullable Row cachedNewest;

  /**
   * The first stored rows of the last range read, in key order. Without them, a range delete would
   * look up each key in the store again, which would cost more than the rest of the delete.
   */
  private final ArrayDeque<Row> scannedRows = new ArrayDeque<>();

  private final KeyCounts.Editor counts;
  private long keyCount;
  private long writtenBytes;
  private long heapBytes;
  private long reportedHeapBytes;
  private long lastMain;
  private int lastSub = Integer.MAX_VALUE;
  private boolean open = true;

  OrderedBatch(OrderedEngine engine, HeapState base, long writtenBytes, RecordCodec codec) {
    super(engine, codec);
    this.engine = engine;
    this.base = base;
    this.writtenBytes = writtenBytes;
    overlay = base.overlay().edit();
    tables = base.tables().edit();
    tail = new ChangeWindow.Appender<>(base.tail());
    counts = new KeyCounts.Editor(base.counts());
    keyCount = base.state().keyCount();
    lastMain = engine.lastChangeMain();
  }

  @Override
  public void put(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    advanceRevision(at);
    Row previous = newestChange(key, version == 1);
    boolean alive = previous != null && !previous.tombstone();
    // A Raft snapshot or backup contains the changes at the compact revision but not the versions
    // they replaced, so the previous version may be missing.
    if (previous != null && alive != (version > 1)) {
      throw new IllegalStateException(
          "version " + version + " does not follow the stored version of the key");
    }
    Links links = previous == null ? Links.NONE : Links.after(previous, engine.removedBelow());
    boolean storedTombstonePossible =
        previous != null && (previous.tombstone() || previous.mayHaveStoredTombstone);
    Version written =
        new Version(key, createRevision, at.main(), at.sub(), version, leaseId, payload);
    if (!alive) {
      keyCount++;
      counts.add(key, 1);
      engine.filter().add(key);
    }
    add(new Row(written, payload.length, links, storedTombstonePossible));
  }

  @Override
  public void delete(Revision at, byte[] key) {
    advanceRevision(at);
    Row previous = newestChange(key, false);
    if (previous != null && previous.tombstone()) {
      throw new IllegalStateException("delete of a key that does not exist");
    }
    Links links = Links.NONE;
    boolean storedTombstonePossible = false;
    if (previous != null) {
      links = Links.after(previous, engine.removedBelow());
      storedTombstonePossible = previous.mayHaveStoredTombstone;
      keyCount--;
      counts.add(key, -1);
    }
    long main = at.main();
    Version tombstone = new Version(key, main, main, at.sub(), 0, 0, Row.NO_BYTES);
    add(new Row(tombstone, 0, links, storedTombstonePossible));
  }

  private void advanceRevision(Revision at) {
    checkOpen();
    if (at.main() < lastMain || (at.main() == lastMain && at.sub() <= lastSub)) {
      throw new IllegalStateException("revision " + at + " is not above " + lastMain);
    }
    lastMain = at.main();
    lastSub = at.sub();
  }

  private void add(Row heapRow) {
    Row row = engine.slabs().add(heapRow, codec.encodeNew(heapRow));
    row.replaced = overlay.put(row.key, row);
    // Don't cache while loading a store: the live store is still open, and its caches are using
    // that memory.
    if (base.state().appliedIndex() > 0) {
      engine.metadata().update(heapRow);
      lastMetadata = null;
    }
    lastLookupKey = row.key;
    lastLookup = row;
    tail.add(row);
    changes.add(row);
    writtenBytes += row.logicalBytes();
    heapBytes += row.heapBytes();
    if (heapBytes - reportedHeapBytes >= EngineListener.BATCH_STEP_BYTES) {
      reportedHeapBytes = heapBytes;
      engine.listener().batchGrew(heapBytes);
    }
  }

  @Override
  public void seed(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    checkOpen();
    if (!changes.isEmpty()) {
      throw new IllegalStateException("seeds must come before the first change");
    }
    Version seed = new Version(key, createRevision, at.main(), at.sub(), version, leaseId, payload);
    Row heapRow = new Row(seed, payload.length, Links.NONE, false);
    Row row = engine.slabs().add(heapRow, codec.encodeNew(heapRow));
    if (overlay.put(key, row) != null) {
      throw new IllegalStateException("a key was seeded twice");
    }
    seeds.add(row);
    engine.filter().add(key);
    lastLookupKey = Row.NO_BYTES;
    keyCount++;
    writtenBytes += row.logicalBytes();
    heapBytes += row.heapBytes();
  }

  @Override
  public void tablePut(Table table, byte[] key, byte[] value) {
    putTableRow(new TableRow(TableRow.storeKey(table, key), value));
  }

  @Override
  public void tableDelete(Table table, byte[] key) {
    putTableRow(new TableRow(TableRow.storeKey(table, key), null));
  }

  private void putTableRow(TableRow row) {
    checkOpen();
    tables.put(row.storeKey(), row);
    tableRows.add(row);
    heapBytes += row.heapBytes();
  }

  @Override
  public EngineState commit(
      long appliedIndex, long appliedTerm, long revision, long compactRevision) {
    checkOpen();
    EngineState last = base.state();
    if (appliedIndex < last.appliedIndex()
        || revision < last.revision()
        || compactRevision < last.compactRevision()
        || (!changes.isEmpty() && revision < lastMain)) {
      throw new IllegalStateException(
          "a commit may not lower the applied index, the revision or the compact revision");
    }
    open = false;
    long logicalBytes = writtenBytes - engine.reclaimedBytes();
    EngineState state =
        new EngineState(
            appliedIndex, appliedTerm, revision, compactRevision, keyCount, logicalBytes);
    HeapState next =
        new HeapState(
            state,
            overlay.freeze(),
            tail.window(),
            tables.freeze(),
            // Keys are not counted while a Raft snapshot or backup is loading, so seeds reset the
            // counts.
            seeds.isEmpty() ? counts.freeze() : base.counts().cleared(),
            seeds.isEmpty() ? base.checkpoints() : CountCheckpoints.NONE,
            base.epoch());
    engine.commit(next, this);
    return state;
  }

  /** Returns this batch's changes as a commit for the writer thread. */
  Backlog.PendingCommit toPendingCommit(long sequence, EngineState state) {
    return new Backlog.PendingCommit(
        sequence,
        seeds.toArray(new Row[0]),
        changes.toArray(new Row[0]),
        tableRows.toArray(new TableRow[0]),
        state,
        writtenBytes,
        heapBytes);
  }

  List<Row> changes() {
    return changes;
  }

  long writtenBytes() {
    return writtenBytes;
  }

  @Override
  public void discard() {
    if (open) {
      open = false;
      tail.discard();
      changes.forEach(row -> engine.metadata().remove(row.key));
      changes.forEach(engine.slabs()::release);
      seeds.forEach(engine.slabs()::release);
      engine.onDiscarded(this);
    }
  }

  @Override
  public EngineState state() {
    return base.state();
  }

  @Override
  public @Nullable Version get(byte[] key, long requestedRevision, boolean withPayload) {
    Row newest = metadataOf(key);
    if (newest == null || newest.main > clampRevision(requestedRevision)) {
      return super.get(key, requestedRevision, withPayload);
    }
    if (!withPayload) {
      return newest.toVersion(false);
    }
    Version read = super.get(key, requestedRevision, true);
    if (read == null || newest.compareRevision(read.modRevision(), read.modSub()) != 0) {
      String revision = newest.main + "." + newest.sub;
      throw engine.reportFailure(codec.corrupt("at revision " + revision + " is missing", null));
    }
    return read;
  }

  @Override
  @Nullable Row newestChange(byte[] key, boolean knownAbsent) {
    Row newest = metadataOf(key);
    return newest != null ? newest : super.newestChange(key, knownAbsent);
  }

  private @Nullable Row metadataOf(byte[] key) {
    checkOpen();
    if (lastMetadata == null || !Arrays.equals(lastMetadata.key, key)) {
      lastMetadata = engine.metadata().get(key);
    }
    return lastMetadata;
  }

  @Override
  @Nullable Row overlayGet(byte[] key) {
    checkOpen();
    if (!Arrays.equals(key, lastLookupKey)) {
      lastLookup = overlay.get(key);
      lastLookupKey = key.clone();
    }
    return lastLookup;
  }

  @Override
  @Nullable Row cached(byte[] key, boolean withPayload) {
    if (withPayload) {
      return super.cached(key, true);
    }
    if (cachedNewest == null || !Arrays.equals(cachedNewest.key, key)) {
      Row next = scannedRows.peek();
      while (next != null && Arrays.compareUnsigned(next.key, key) < 0) {
        scannedRows.remove(); // this key was served from the metadata cache
        next = scannedRows.peek();
      }
      boolean isNext = next != null && Arrays.equals(next.key, key);
      cachedNewest = isNext ? scannedRows.remove() : null;
    }
    return cachedNewest;
  }

  @Override
  public VersionCursor range(byte[] from, byte @Nullable [] to, long atRevision) {
    scannedRows.clear();
    return super.range(from, to, atRevision);
  }

  @Override
  void onRowScanned(ByteBuffer key, VersionSlot slot) {
    if (scannedRows.size() < MAX_SCANNED_ROWS && !slot.tombstone()) {
      scannedRows.add(slot.toRow(Buffers.toArray(key), false, false, codec));
    }
  }

  @Override
  boolean isKnownAbsent(byte[] key) {
    return engine.filter().isDefinitelyAbsent(key);
  }

  @Override
  void onStoreMiss() {
    engine.filter().recordMiss();
  }

  @Override
  boolean shouldCache(byte[] key) {
    return true;
  }

  @Override
  void onRowRead(Row row) {

    if (!row.tombstone()) {
      cachedNewest = row; // the put that follows will need it
    }
  }

  @Override
  TreeCursor<Row> overlayCursor(byte[] from, byte @Nullable [] to) {
    checkOpen();
    return overlay.cursor(from, to);
  }

  @Override
  ChangeWindow<Row> tail() {
    return tail.window();
  }

  @Override
  @Nullable TableRow tableOverlayGet(byte[] storeKey) {
    checkOpen();
    return tables.get(storeKey);
  }

  @Override
  TreeCursor<TableRow> tableOverlayCursor(byte[] from, byte[] to) {
    checkOpen();
    return tables.cursor(from, to);
  }

  @Override
  long newestMain() {
    return Long.MAX_VALUE;
  }

  @Override
  StoreView view() {
    checkOpen();
    return engine.applyView();
  }

  @Override
  long highestTombstoneMain() {
    return engine.highestTombstoneMain();
  }

  @Override
  long readableFrom() {
    return engine.removedBelow();
  }

  private void checkOpen() {
    if (!open) {
      throw engine.closedException();
    }
  }
}
