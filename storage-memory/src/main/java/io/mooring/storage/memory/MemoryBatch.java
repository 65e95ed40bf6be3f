package io.mooring.storage.memory;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.heap.ReaderEpoch;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The apply thread's write batch. It edits copies of the current root's trees and publishes them as
 * the next root.
 */
final class MemoryBatch extends MemoryReader implements WriteBatch {

  private static final Revision BEFORE_ALL = new Revision(0, 0);
  private static final int MAX_SUB = Integer.MAX_VALUE;

  /** Approximate size of a log entry without its keys and values. */
  private static final long ENTRY_OVERHEAD_BYTES = 96;

  private final MemoryEngine engine;
  private final Root base;
  private final ChangeWindow.Appender<LinkedRow> history;
  private final TreeEditor<LinkedRow> live;
  private final TreeEditor<LinkedRow> dead;
  private final @Nullable TreeEditor<byte[]>[] tables;
  private final long baseHeapBytes;
  private long reportedHeapBytes;
  private Revision newest;
  private byte @Nullable [] lastSeeded;
  private long logicalBytes;
  private long writtenBytes;
  private long rows;
  private long tableRows;
  private long tableBytes;
  private long tombstones;
  private long tombstoneKeyBytes;
  private boolean closed;

  @SuppressWarnings({"unchecked", "rawtypes"}) // generic arrays cannot be created otherwise
  MemoryBatch(MemoryEngine engine, Root base) {
    this.engine = engine;
    this.base = base;
    history = new ChangeWindow.Appender<>(base.history());
    live = base.live().edit();
    dead = base.dead().edit();
    tables = new TreeEditor[base.tables().size()];
    newest =
        isLoading() ? newestLoaded(base.history()) : new Revision(base.state().revision(), MAX_SUB);
    logicalBytes = base.state().logicalBytes();
    baseHeapBytes = base.heap().bytes(logicalBytes);
    rows = base.heap().rows();
    tableRows = base.heap().tableRows();
    tableBytes = base.heap().tableBytes();
    tombstones = base.heap().tombstones();
    tombstoneKeyBytes = base.heap().tombstoneKeyBytes();
  }

  @Override
  public void put(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    advanceRevision(at);
    require(key.length > 0 && version > 0, "a put needs a key and a version");
    if (engine.isLoadingCheckpoint()) {
      append(LinkedRow.put(at, key, createRevision, version, leaseId, payload));
      return;
    }
    LinkedRow previous = live.get(key);
    if (previous == null) {
      previous = dead.remove(key);
    }
    byte[] sharedKey = previous == null ? key : previous.key;
    LinkedRow row = LinkedRow.put(at, sharedKey, createRevision, version, leaseId, payload);
    if (previous != null) {
      row.link(previous);
    }
    live.put(sharedKey, row);
    append(row);
  }

  @Override
  public void delete(Revision at, byte[] key) {
    advanceRevision(at);
    if (engine.isLoadingCheckpoint()) {
      append(LinkedRow.tombstone(at, key));
      return;
    }
    LinkedRow previous = live.remove(key);
    LinkedRow row = LinkedRow.tombstone(at, previous == null ? key : previous.key);
    if (previous != null) {
      row.link(previous);
    } else {
      require(isLoading() && dead.get(key) == null, "delete of a key that does not exist");
    }
    dead.put(row.key, row);
    append(row);
  }

  @Override
  public void seed(
      Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
    checkOpen();
    byte[] before = lastSeeded;
    require(
        isLoading() && newest.equals(BEFORE_ALL) && key.length > 0,
        "seeds must come before the first change, into an empty store");
    require(
        before == null || Arrays.compareUnsigned(before, key) < 0,
        "seeds must come in ascending key order");
    lastSeeded = key;
    LinkedRow row = LinkedRow.put(at, key, createRevision, version, leaseId, payload);
    require(live.put(key, row) == null, "a key was seeded twice");
    accountFor(row);
  }

  /**
   * Whether a checkpoint, Raft snapshot or backup is being loaded, which means that no log entry
   * has been applied to this store yet. A load may span several batches, and may contain a
   * tombstone for a key whose last version was compacted.
   */
  private boolean isLoading() {
    return base.state().appliedIndex() == 0;
  }

  /** Returns the revision of the last change loaded so far. */
  private static Revision newestLoaded(ChangeWindow<LinkedRow> history) {
    if (history.size() == 0) {
      return BEFORE_ALL;
    }
    LinkedRow last = history.at(history.size() - 1);
    return new Revision(last.main, last.sub);
  }

  private void advanceRevision(Revision at) {
    checkOpen();
    require(at.compareTo(newest) > 0, "revisions must increase");
    newest = at;
  }

  private void append(LinkedRow row) {
    history.add(row);
    accountFor(row);
  }

  private void accountFor(LinkedRow row) {
    rows++;
    logicalBytes += row.logicalBytes();
    writtenBytes += row.logicalBytes();
    if (row.tombstone()) {
      tombstones++;
      tombstoneKeyBytes += row.key.length;
    }
    if (isLoading() || !row.tombstone()) {
      checkHeap();
    }
    long heapBytes = heapUse().bytes(logicalBytes) - baseHeapBytes;
    if (heapBytes - reportedHeapBytes >= EngineListener.BATCH_STEP_BYTES) {
      reportedHeapBytes = heapBytes;
      engine.listener().batchGrew(heapBytes);
    }
  }

  /**
   * Enforces the heap limit, including during every load and replay. Deletes are not rejected,
   * because they eventually free space. Tombstones therefore do not count toward the limit;
   * otherwise a store that had been emptied could fail to load.
   */
  private void checkHeap() {
    Root.HeapUse heap = heapUse();
    long bytes = heap.bytes(logicalBytes);
    if (heap.bytesWithoutTombstones(logicalBytes) > HeapLimit.PROCESS.maxBytes()
        || (isLoading() && bytes > HeapLimit.PROCESS.maxLoadedBytes())) {
      throw HeapLimit.PROCESS.exceededError(bytes);
    }
  }

  private Root.HeapUse heapUse() {
    return new Root.HeapUse(rows, tableRows, tableBytes, tombstones, tombstoneKeyBytes);
  }

  @Override
  public void tablePut(Table table, byte[] key, byte[] value) {
    checkOpen();
    byte[] before = editor(table).put(key, value);
    tableBytes += value.length;
    if (before == null) {
      tableRows++;
      tableBytes += key.length;
    } else {
      tableBytes -= before.length;
    }
    writtenBytes += key.length + (long) value.length;
    if (isLoading()) {
      checkHeap();
    }
  }

  @Override
  public void tableDelete(Table table, byte[] key) {
    checkOpen();
    byte[] before = editor(table).remove(key);
    if (before != null) {
      tableRows--;
      tableBytes -= key.length + (long) before.length;
    }
    writtenBytes += key.length;
  }

  private TreeEditor<byte[]> editor(Table table) {
    TreeEditor<byte[]> editor = tables[table.id()];
    if (editor == null) {
      editor = base.tables().get(table.id()).edit();
      tables[table.id()] = editor;
    }
    return editor;
  }

  @Override
  public EngineState commit(
      long appliedIndex, long appliedTerm, long revision, long compactRevision) {
    checkOpen();
    EngineState old = base.state();
    require(appliedIndex >= old.appliedIndex(), "the applied index decreased");
    require(revision >= old.revision() && revision >= newest.main(), "the revision decreased");
    require(
        compactRevision >= old.compactRevision() && compactRevision <= revision,
        "the compact revision decreased or exceeds the revision");
    if (engine.isLoadingCheckpoint() && appliedIndex > 0) {
      HistoryIndexer.index(history.window(), live, dead);
    }
    closed = true;
    EngineState state =
        new EngineState(
            appliedIndex, appliedTerm, revision, compactRevision, live.size(), logicalBytes);
    long entries = appliedIndex - old.appliedIndex();
    ReaderEpoch epoch =
        compactRevision == old.compactRevision() ? base.epoch() : new ReaderEpoch(compactRevision);
    Root next =
        new Root(
            state,
            live.freeze(),
            dead.freeze(),
            history.window(),
            heapUse(),
            base.committedBytes() + writtenBytes + entries * ENTRY_OVERHEAD_BYTES,
            frozenTables(),
            epoch);
    engine.publish(next);
    return state;
  }

  @SuppressWarnings("ReferenceEquality") // detects whether the list was already copied
  private List<PersistentTree<byte[]>> frozenTables() {
    List<PersistentTree<byte[]>> frozen = base.tables();
    for (int i = 0; i < tables.length; i++) {
      TreeEditor<byte[]> editor = tables[i];
      if (editor != null) {
        if (frozen == base.tables()) {
          frozen = new ArrayList<>(frozen);
        }
        frozen.set(i, editor.freeze());
      }
    }
    return frozen;
  }

  @Override
  public void discard() {
    if (!closed) {
      closed = true;
      history.discard();
      engine.onDiscarded();
    }
  }

  @Override
  void checkOpen() {
    if (closed) {
      throw new EngineException(
          EngineException.Kind.CLOSED, "the batch was used after commit or discard", null);
    }
    engine.checkOpen();
  }

  @Override
  public EngineState state() {
    return base.state();
  }

  @Override
  MemoryEngine engine() {
    return engine;
  }

  @Override
  long newestMainRevision() {
    return Math.max(newest.main(), base.state().revision());
  }

  @Override
  TreeReader<LinkedRow> live() {
    return live;
  }

  @Override
  TreeReader<LinkedRow> dead() {
    return dead;
  }

  @Override
  ChangeWindow<LinkedRow> history() {
    return history.window();
  }

  @Override
  TreeReader<byte[]> table(Table table) {
    TreeEditor<byte[]> editor = tables[table.id()];
    return editor == null ? base.tables().get(table.id()) : editor;
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalStateException(message);
    }
  }
}
