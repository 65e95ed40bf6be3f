package io.mooring.machine.mvcc;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import io.mooring.machine.mvcc.RangeTombstoneReader.Change;
import io.mooring.machine.mvcc.RangeTombstoneReader.TableRow;
import io.mooring.machine.mvcc.RangeTombstones.Tombstone;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Presents an engine as it will be after a large delete, while another thread is still deleting the
 * keys one by one. A range tombstone hides those keys, and all other changes are kept on the heap.
 *
 * <pre>
 *   revision       … 7 | 8                | 9  10  11
 *   this engine        | range tombstone  | changes on the heap
 *   base engine    … 7 | one tombstone per key, then the same changes, all written later
 * </pre>
 *
 * <p>The base engine serves every revision that it has reached. Once the base engine has caught up,
 * this engine simply delegates to it, so views that still refer to this engine remain usable.
 * Nothing here is persisted. After a crash, the base engine catches up from the Raft log as usual.
 *
 * <p>Until the base engine catches up, {@link #state} reports the key count and size from before
 * the first delete.
 */
public final class RangeTombstoneEngine implements MvccEngine {

  /** Estimated heap size of a change or table row, excluding its key and value. */
  private static final int ROW_BYTES = 200;

  /** Everything that has been committed to this engine. Immutable. */
  private record Root(
      EngineState state,
      RangeTombstones tombstones,
      PersistentTree<Change> newest,
      ChangeWindow<Change> history,
      PersistentTree<TableRow> tables) {}

  private final MvccEngine base;
  private volatile Root root;
  private long heapBytes;

  /**
   * Starts from the content of a base engine that has no open batch. Each commit goes to this
   * engine first, and the caller must then replay it on the base engine, which must never be ahead.
   */
  public RangeTombstoneEngine(MvccEngine base) {
    this.base = base;
    root =
        new Root(
            base.state(),
            RangeTombstones.NONE,
            PersistentTree.empty(),
            ChangeWindow.empty(),
            PersistentTree.empty());
  }

  private static EngineState stateAfter(
      EngineState before, long index, long term, long revision, long compactRevision) {
    return new EngineState(
        index, term, revision, compactRevision, before.keyCount(), before.logicalBytes());
  }

  @Override
  public MvccEngine base() {
    return base;
  }

  /** Returns the estimated heap size of all changes. Must be called on the apply thread. */
  public long heapBytes() {
    return heapBytes;
  }

  /** Returns the number of range tombstones, each of which slows down reads slightly. */
  public int tombstoneCount() {
    return root.tombstones().all().size();
  }

  @Override
  public EngineState state() {
    EngineState heapState = root.state();
    EngineState stored = base.state();
    return stored.appliedIndex() >= heapState.appliedIndex() ? stored : heapState;
  }

  @Override
  public WriteBatch begin() {
    return begin(List.of());
  }

  /**
   * Starts a batch in which a {@link KeyWriter} deletes each of the given targets with a range
   * tombstone.
   */
  public Batch begin(List<DeleteTarget> largeTargets) {
    return new Batch(base.snapshot(), root, largeTargets);
  }

  @Override
  public Snapshot snapshot() {
    Root readRoot = root;
    Snapshot stored = base.snapshot();
    boolean caughtUp = stored.state().appliedIndex() >= readRoot.state().appliedIndex();
    return caughtUp ? stored : new RootSnapshot(stored, readRoot);
  }

  @Override
  public Peek peek(byte[] key, long atRevision) {
    long storedRevision = base.state().revision();
    if (atRevision <= storedRevision) {
      return base.peek(key, atRevision);
    }
    Root readRoot = root;
    Revision before = RangeTombstoneReader.endOf(atRevision);
    Change change = Change.last(readRoot.newest().get(key), storedRevision, before);
    if (change != null) {
      return change.isAlive(readRoot.tombstones(), before)
          ? new Peek(true, change.fullVersion)
          : Peek.ABSENT;
    }
    Peek stored = base.peek(key, storedRevision);
    Version version = stored.version();
    RangeTombstones laterTombstones =
        readRoot.tombstones().between(RangeTombstoneReader.endOf(storedRevision), before);
    return laterTombstones.hides(key, version == null ? 0 : version.leaseId())
        ? Peek.ABSENT
        : stored;
  }

  /** Does nothing, because the thread that writes to the base engine also maintains it. */
  @Override
  public boolean maintain() {
    return false;
  }

  /** Does nothing, because the base engine is closed by its owner. */
  @Override
  public void close() {}

  // Only the base engine is persistent. Its indexes are lower, so the Raft log retains the entries
  // whose changes exist only on the heap.

  @Override
  public String name() {
    return base.name();
  }

  @Override
  public long durableIndex() {
    return base.durableIndex();
  }

  @Override
  public long fallbackIndex() {
    return base.fallbackIndex();
  }

  @Override
  public int format() {
    return base.format();
  }

  /**
   * Returns false if a range tombstone covers a revoked lease, because a read that skips over its
   * keys takes too long for an event loop.
   */
  @Override
  public boolean heapResident() {
    return base.heapResident() && root.tombstones().leaseIds().length == 0;
  }

  @Override
  public long reclaimedRevision() {
    return base.reclaimedRevision();
  }

  @Override
  public long sync() {
    return base.sync();
  }

  @Override
  public void releaseSpace(long freeBytes) {
    base.releaseSpace(freeBytes);
  }

  @Override
  public void defragment() {
    base.defragment();
  }

  @Override
  public EngineStats stats() {
    return base.stats();
  }

  /** A snapshot of one {@link Root}. */
  static class RootSnapshot extends RangeTombstoneReader implements Snapshot {
    private final Snapshot stored;
    private final Root readRoot;

    private RootSnapshot(Snapshot stored, Root readRoot) {
      super(stored);
      this.stored = stored;
      this.readRoot = readRoot;
    }

    @Override
    public EngineState state() {
      return readRoot.state();
    }

    @Override
    RangeTombstones tombstones() {
      return readRoot.tombstones();
    }

    @Override
    TreeReader<Change> newest() {
      return readRoot.newest();
    }

    @Override
    ChangeWindow<Change> history() {
      return readRoot.history();
    }

    @Override
    TreeReader<TableRow> tables() {
      return readRoot.tables();
    }

    @Override
    public void close() {
      stored.close();
    }
  }

  /** A write batch, whose reads see one {@link Root} plus the batch's own changes. */
  public final class Batch extends RootSnapshot implements WriteBatch {
    private final List<DeleteTarget> largeTargets;
    private final TreeEditor<Change> newest;
    private final ChangeWindow.Appender<Change> history;
    private final TreeEditor<TableRow> tables;
    private RangeTombstones tombstones;
    private @Nullable KeyRange changedKeys;
    private boolean hasRangeTombstone;
    private boolean open = true;

    private Batch(Snapshot stored, Root readRoot, List<DeleteTarget> largeTargets) {
      super(stored, readRoot);
      this.largeTargets = largeTargets;
      tombstones = readRoot.tombstones();
      newest = readRoot.newest().edit();
      history = new ChangeWindow.Appender<>(readRoot.history());
      tables = readRoot.tables().edit();
    }

    /**
     * Returns the large delete target for a range, or null if the range is not a target or contains
     * no keys.
     */
    @Nullable DeleteTarget findRangeTarget(KeyRange keys) {
      for (DeleteTarget target : largeTargets) {
        KeyRange range = target.range();
        if (Arrays.equals(range.from(), keys.from()) && Arrays.equals(range.to(), keys.to())) {
          try (VersionCursor first = range(keys.from(), keys.to(), Long.MAX_VALUE)) {
            return first.next() ? target : null;
          }
        }
      }
      return null;
    }

    /** Returns the large delete target for a lease, or null if the lease is not a target. */
    @Nullable DeleteTarget findLeaseTarget(long leaseId) {
      return largeTargets.stream()
          .filter(target -> target.leaseId() == leaseId)
          .findAny()
          .orElse(null);
    }

    /**
     * Writes a range tombstone, which must delete at least one key.
     *
     * @return a function that counts the keys that were in the target's range; valid while the
     *     batch is open
     */
    LongSupplier writeRangeTombstone(Revision at, DeleteTarget target) {
      tombstones = tombstones.with(new Tombstone(target, at));
      hasRangeTombstone = true;
      extendChangedRange(target.range());
      return () -> count(target.range(), at);
    }

    private void extendChangedRange(KeyRange keys) {
      changedKeys = changedKeys == null ? keys : changedKeys.span(keys);
    }

    /**
     * Returns a range that contains every key changed by the batch, or null if the batch has
     * written no range tombstone.
     */
    public @Nullable KeyRange changedRange() {
      return hasRangeTombstone ? changedKeys : null;
    }

    @Override
    RangeTombstones tombstones() {
      return tombstones;
    }

    @Override
    TreeReader<Change> newest() {
      return newest;
    }

    @Override
    ChangeWindow<Change> history() {
      return history.window();
    }

    @Override
    TreeReader<TableRow> tables() {
      return tables;
    }

    @Override
    public void put(
        Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
      add(new Version(key, createRevision, at.main(), at.sub(), version, leaseId, payload));
      heapBytes += payload.length;
    }

    @Override
    public void delete(Revision at, byte[] key) {
      add(tombstoneOf(key, at.main(), at.sub()));
    }

    private void add(Version version) {
      Change change = new Change(version, newest.get(version.key()));
      newest.put(version.key(), change);
      history.add(change);
      if (!largeTargets.isEmpty()) {
        extendChangedRange(new KeyRange(version.key(), null, true));
      }
      heapBytes += ROW_BYTES + version.key().length;
    }

    @Override
    public void tablePut(Table table, byte[] key, byte[] value) {
      add(table, new TableRow(key, value, tombstones.all().size()));
      heapBytes += value.length;
    }

    @Override
    public void tableDelete(Table table, byte[] key) {
      add(table, new TableRow(key, null, tombstones.all().size()));
    }

    private void add(Table table, TableRow row) {
      tables.put(TableRow.treeKey(table, row.key()), row);
      heapBytes += ROW_BYTES + 2L * row.key().length;
    }

    @Override
    public void seed(
        Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
      throw new IllegalStateException("only an empty store can be seeded");
    }

    @Override
    public EngineState commit(long index, long term, long revision, long compactRevision) {
      EngineState state = stateAfter(state(), index, term, revision, compactRevision);
      root = new Root(state, tombstones, newest.freeze(), history.window(), tables.freeze());
      open = false;
      close();
      return state;
    }

    @Override
    public void discard() {
      if (open) {
        open = false;
        history.discard();
        close();
      }
    }
  }
}
