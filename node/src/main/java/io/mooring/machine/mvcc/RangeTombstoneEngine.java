package io.mooring.machine.mvcc;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.RangeTombstoneReader.Change;
import io.mooring.machine.mvcc.RangeTombstoneReader.TableRow;
import io.mooring.machine.mvcc.RangeTombstoneReader.Tombstone;

/**
 * Shows an engine as it will be after the delete of a large range, while another thread still
 * deletes the keys one by one. A range tombstone hides them, and later commits stay on the heap.
 *
 * <pre>
 *   revision       … 7 | 8                | 9  10  11
 *   this engine        | range tombstone  | changes on the heap
 *   base engine    … 7 | a tombstone for each key, then the same changes: it follows later
 * </pre>
 *
 * <p>The base engine answers for every revision that it has reached. Once it has caught up, this
 * engine only passes calls on, so views that still refer to it stay usable. Nothing here is stored:
 * after a crash the log brings the base engine forward as usual.
 *
 * <p>The number of keys and bytes in {@link #state} is that of the moment before the delete.
 */
public final class RangeTombstoneEngine implements MvccEngine {

  /** Estimated heap size of a change or a table row without its key and value. */
  private static final int ROW_BYTES = 200;

  /** Everything that was committed after the delete. Immutable. */
  private record Root(
      EngineState state,
      PersistentTree<Change> newest,
      ChangeWindow<Change> history,
      PersistentTree<TableRow> tables) {}

  private final MvccEngine base;
  private final Tombstone tombstone;
  private volatile Root root;
  private long heapBytes;

  /**
   * Deletes a range as the next revision of an engine. The caller goes on to write the same delete
   * to that engine, and after it each commit of this one; never the other way round.
   *
   * @param keys a range with at least one key, so that the delete takes a revision
   * @param index log index of the delete
   * @param term term of that entry
   */
  public RangeTombstoneEngine(MvccEngine base, KeyRange keys, long index, long term) {
    Check.that(!keys.point(), "a range tombstone for a single key");
    EngineState before = base.state();
    this.base = base;
    tombstone = new Tombstone(keys, before.revision() + 1);
    root =
        new Root(
            stateAfter(before, index, term, tombstone.revision(), before.compactRevision()),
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

  /** Returns the estimated heap size of all changes since the delete. Apply thread. */
  public long heapBytes() {
    return heapBytes;
  }

  @Override
  public EngineState state() {
    EngineState own = root.state();
    EngineState stored = base.state();
    return stored.appliedIndex() >= own.appliedIndex() ? stored : own;
  }

  @Override
  public WriteBatch begin() {
    return new Batch(base.snapshot(), root);
  }

  @Override
  public Snapshot snapshot() {
    Root seen = root;
    Snapshot stored = base.snapshot();
    boolean caughtUp = stored.state().appliedIndex() >= seen.state().appliedIndex();
    return caughtUp ? stored : new Frozen(stored, seen);
  }

  @Override
  public Peek peek(byte[] key, long atRevision) {
    long storedRevision = base.state().revision();
    if (atRevision <= storedRevision) {
      return base.peek(key, atRevision);
    }
    Change change = Change.at(root.newest().get(key), atRevision);
    if (change != null) {
      return change.tombstone() ? Peek.ABSENT : new Peek(true, change.whole);
    }
    return tombstone.keys().contains(key) ? Peek.ABSENT : base.peek(key, storedRevision);
  }

  /** Does nothing: the maintenance of the base engine belongs to the thread that writes to it. */
  @Override
  public boolean maintain() {
    return false;
  }

  /** Does nothing: the base engine is closed by its owner. */
  @Override
  public void close() {}

  // Only the base engine has a disk. Its indexes are lower, so the log keeps what is on the heap.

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
  public boolean heapResident() {
    return base.heapResident();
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
  public EngineStats stats() {
    return base.stats();
  }

  /** Reads one root. */
  private class Frozen extends RangeTombstoneReader implements Snapshot {
    private final Snapshot stored;
    private final Root seen;

    Frozen(Snapshot stored, Root seen) {
      super(stored, tombstone);
      this.stored = stored;
      this.seen = seen;
    }

    @Override
    public EngineState state() {
      return seen.state();
    }

    @Override
    TreeReader<Change> newest() {
      return seen.newest();
    }

    @Override
    ChangeWindow<Change> history() {
      return seen.history();
    }

    @Override
    TreeReader<TableRow> tables() {
      return seen.tables();
    }

    @Override
    public void close() {
      stored.close();
    }
  }

  /** Reads one root with the changes of the batch. */
  private final class Batch extends Frozen implements WriteBatch {
    private final TreeEditor<Change> newest;
    private final ChangeWindow.Appender<Change> history;
    private final TreeEditor<TableRow> tables;
    private boolean open = true;

    Batch(Snapshot stored, Root seen) {
      super(stored, seen);
      newest = seen.newest().edit();
      history = new ChangeWindow.Appender<>(seen.history());
      tables = seen.tables().edit();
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
      heapBytes += ROW_BYTES + version.key().length;
    }

    @Override
    public void tablePut(Table table, byte[] key, byte[] value) {
      add(table, new TableRow(key, value));
      heapBytes += value.length;
    }

    @Override
    public void tableDelete(Table table, byte[] key) {
      add(table, new TableRow(key, null));
    }

    private void add(Table table, TableRow row) {
      tables.put(TableRow.treeKey(table, row.key()), row);
      heapBytes += ROW_BYTES + 2L * row.key().length;
    }

    @Override
    public void seed(
        Revision at, byte[] key, long createRevision, long version, long leaseId, byte[] payload) {
      throw new IllegalStateException("only an empty store takes seeds");
    }

    @Override
    public EngineState commit(long index, long term, long revision, long compactRevision) {
      EngineState state = stateAfter(state(), index, term, revision, compactRevision);
      root = new Root(state, newest.freeze(), history.window(), tables.freeze());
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
