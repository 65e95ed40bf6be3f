package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.EngineStats;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Peek;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.tree.PersistentTree;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version engine over an {@link OrderedStore}.
 *
 * <p>A commit touches only the heap: it publishes a new {@link HeapState} and passes the changes to
 * the writer thread. The writer puts many commits into one store transaction. It appends their
 * changes to the store's history, and it merges the newest change of each key into {@code latest}
 * later, in key order. After the transaction, the apply thread removes from the heap state what the
 * store now contains.
 *
 * <pre>
 *   apply thread ── HeapState (volatile) ──► readers: heap state first, then a store view
 *        │  ▲
 *  Backlog  FlushResult
 *        ▼  │
 *   writer thread ── one store transaction: history, latest, dead, base, tables, meta
 * </pre>
 */
public final class OrderedEngine implements MvccEngine {

  /**
   * Smallest number of rows that one call removes from the overlay. After a batch it is at least
   * twice the size of the batch. The writer merges at most that many rows for a batch, so removing
   * never falls behind.
   */
  private static final int TRIM_ROWS = 1024;

  /** See {@link #excessBytes}. */
  private static final int EXCESS_HEAP_PART = 8;

  private final String name;
  private final EngineConfig config;
  private final OrderedStore store;
  private final RecordCodec.Pool codecs;
  private final RowCache cache;
  private final ColdDetector coldDetector;
  private final Backlog backlog;
  private final StoreWriter writer;
  private final long transactionBytes;
  private final long maxExcessBytes;

  /** Scanning this many changes costs about as much as the two ends of a counted range. */
  private final int checkpointChanges;

  private final AtomicInteger openSnapshots = new AtomicInteger();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * The store is closed, so open snapshots are unusable too. Until then {@link #close} waits for
   * them.
   */
  private volatile boolean storeClosed;

  private volatile HeapState heap;

  /**
   * The overlay that the writer merges from. It is that of {@link #heap}, or newer while a commit
   * of seeds waits for the store.
   */
  private volatile PersistentTree<Row> writerOverlay;

  /** Highest durable index that was reported to the listener. */
  private volatile long reportedIndex;

  // The following fields belong to the apply thread.
  private final RecordCodec applyCodec;

  private final KeyFilter filter;
  private final MetadataCache metadata;
  private final SlabAllocator slabs;
  private final Trimmer trimmer;
  private @Nullable OrderedBatch batch;
  private @Nullable StoreView applyView;
  private int lastBatchRows;
  private long writtenBytes;
  private long lastChangeMain;
  private long committedChanges;
  private long sequence;

  /**
   * What commits had beyond {@link #transactionBytes}. The writer merges no more than that with a
   * commit, and the rest only when it is idle. So a series of large commits would fill the heap if
   * no batch ever waited for it.
   */
  private long excessBytes;

  private OrderedEngine(
      String name,
      EngineConfig config,
      OrderedProfile profile,
      ValueLayout layout,
      OrderedStore store,
      StoreRecovery recovery,
      boolean ownThread,
      LongSupplier clock) {
    this.name = name;
    this.config = config;
    this.store = store;
    transactionBytes = profile.transactionBytes();
    checkpointChanges = 2 * profile.partKeys();
    // A backlog of the default size means a large heap, which can spare more than that.
    maxExcessBytes =
        config.maxBacklogBytes() < EngineConfig.DEFAULT_MAX_BACKLOG_BYTES
            ? config.maxBacklogBytes()
            : config.heapBytes() / EXCESS_HEAP_PART;
    StoreMeta meta = recovery.meta();
    codecs = new RecordCodec.Pool(config.directory().toString());
    applyCodec = codecs.take();
    CacheSizes sizes = CacheSizes.of(config, profile);
    cache = new RowCache(sizes.rowBytes());
    coldDetector = new ColdDetector(clock, store::preload);
    filter = new KeyFilter(sizes.filterBytes(), profile.partKeys());
    metadata = new MetadataCache(sizes.metadataBytes());
    slabs = recovery.slabs();
    trimmer = new Trimmer(slabs);
    heap = recovery.heap();
    writerOverlay = heap.overlay();
    reportedIndex = meta.appliedIndex;
    writtenBytes = meta.writtenBytes;
    lastChangeMain = meta.historyThrough;
    backlog =
        new Backlog(
            config.maxBacklogBytes(),
            config.maxBacklogEntries(),
            profile,
            meta.appliedIndex,
            ownThread ? null : this::write);
    writer =
        new StoreWriter(
            this, config, profile, layout.forStore(meta), store, backlog, meta, ownThread);
  }

  /**
   * Opens an engine over a store and starts its writer thread. Opening replays the part of the
   * history that {@code latest} does not contain, which is limited by the size of the overlay.
   * Closing the engine closes the store.
   *
   * @param name the provider's name
   */
  public static OrderedEngine open(
      String name, EngineConfig config, OrderedProfile profile, OrderedStore store) {
    return open(name, config, profile, ValueLayout.INLINE, store);
  }

  /**
   * Opens an engine with a writer thread, and with a layout other than {@link ValueLayout#INLINE}.
   */
  public static OrderedEngine open(
      String name,
      EngineConfig config,
      OrderedProfile profile,
      ValueLayout layout,
      OrderedStore store) {
    return open(name, config, profile, layout, store, true, System::nanoTime);
  }

  /**
   * Opens an engine without a thread. {@link #write} does the writer's work, so a simulator decides
   * when it happens. It reads no clock either, and is never cold.
   */
  public static OrderedEngine openWithoutThread(
      String name, EngineConfig config, OrderedProfile profile, OrderedStore store) {
    return openWithoutThread(name, config, profile, ValueLayout.INLINE, store);
  }

  /** Opens an engine without a thread, and with a layout other than {@link ValueLayout#INLINE}. */
  public static OrderedEngine openWithoutThread(
      String name,
      EngineConfig config,
      OrderedProfile profile,
      ValueLayout layout,
      OrderedStore store) {
    return open(name, config, profile, layout, store, false, () -> 0);
  }

  static OrderedEngine open(
      String name,
      EngineConfig config,
      OrderedProfile profile,
      ValueLayout layout,
      OrderedStore store,
      boolean ownThread,
      LongSupplier clock) {
    try {
      StoreRecovery recovery =
          StoreRecovery.of(
              store, config.directory().toString(), profile.slabBytes(), profile.partKeys());
      OrderedEngine engine =
          new OrderedEngine(name, config, profile, layout, store, recovery, ownThread, clock);
      store.listen(
          new OrderedStore.Listener() {
            @Override
            public void durable(long sequence) {
              engine.onDurable(sequence);
            }

            @Override
            public void failed(EngineException cause) {
              engine.reportFault(cause);
            }
          });
      engine.writer.start();
      return engine;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /** Runs one transaction of an engine without a thread, if there is work. */
  public void write() {
    writer.step();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public EngineState state() {
    return heap.state();
  }

  @Override
  public long durableIndex() {
    return backlog.durableIndex();
  }

  @Override
  public WriteBatch begin() {
    checkOpen();
    backlog.check();
    if (batch != null) {
      throw new IllegalStateException("the last batch is neither committed nor discarded");
    }
    if (excessBytes > maxExcessBytes) {
      backlog.awaitMerged();
      trim(Integer.MAX_VALUE);
      excessBytes = 0;
    } else {
      trim(Math.max(TRIM_ROWS, lastBatchRows * 2));
    }
    if (filter.hasWork(heap.state().keyCount())) {
      try (Snapshot snapshot = snapshot()) {
        filter.advance(snapshot);
      }
    }
    OrderedBatch begun = new OrderedBatch(this, heap, writtenBytes, applyCodec);
    batch = begun;
    return begun;
  }

  /** Publishes the state after a batch and passes the changes to the writer. Apply thread. */
  void commit(HeapState next, OrderedBatch committed) {
    releaseApplyView();
    batch = null;
    checkOpen();
    backlog.check();
    List<Row> changes = committed.changes();
    for (Row row : changes) {
      cache.changed(row.key, row.main);
    }
    if (!changes.isEmpty()) {
      lastChangeMain = changes.get(changes.size() - 1).main;
    }
    committedChanges += changes.size();
    writtenBytes = committed.writtenBytes();
    Backlog.PendingCommit pending = committed.pending(++sequence, next.state());
    lastBatchRows = pending.rows();
    excessBytes += Math.max(0, pending.heapBytes() - transactionBytes);
    writerOverlay = next.overlay();
    if (pending.seeds().length == 0) {
      heap = next;
      backlog.add(pending);
    } else {
      // Seeds have no place in the tail. Once a later change hides a seed, only the store can
      // return it, so the store must have it before the state is published.
      backlog.add(pending);
      backlog.awaitWritten();
      heap = next;
    }
  }

  void discarded(OrderedBatch dropped) {
    if (batch == dropped) {
      releaseApplyView();
      batch = null;
    }
  }

  /**
   * The store view that the apply thread uses within a batch. It contains everything that was
   * removed from the heap before the batch.
   */
  StoreView applyView() {
    StoreView view = applyView;
    if (view == null) {
      view = store.view();
      applyView = view;
    }
    return view;
  }

  private void releaseApplyView() {
    StoreView view = applyView;
    if (view != null) {
      applyView = null;
      view.close();
    }
  }

  @Override
  public boolean maintain() {
    checkOpen();
    if (batch == null) {
      trim(TRIM_ROWS);
      countKeys();
    }
    return trimmer.hasWork() || heap.counts().hasWork(heap.state());
  }

  /** Takes a small step towards complete {@link KeyCounts}, and checkpoints complete ones. */
  private void countKeys() {
    if (heap.counts().hasWork(heap.state())) {
      try (Snapshot snapshot = snapshot()) {
        heap = heap.with(heap.counts().advance(snapshot));
      }
    } else if (committedChanges - heap.checkpoints().newestChanges() >= checkpointChanges) {
      var newest = new CountCheckpoints.Checkpoint(lastChangeMain, committedChanges, heap.counts());
      heap = heap.with(heap.checkpoints().with(newest, heap.state().compactRevision()));
    }
  }

  /** Removes a limited number of rows that the store contains from the heap state. */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  private void trim(int maxRows) {
    HeapState trimmed = trimmer.trim(heap, writtenBytes - writer.reclaimedBytes(), maxRows);
    if (trimmed != heap) {
      heap = trimmed;
      writerOverlay = trimmed.overlay();
      slabs.published(trimmed.epoch());
    }
  }

  /**
   * The newest change of every key that may be missing in {@code latest}, including all commits
   * that were passed to the writer. Any thread may call it, but only the writer knows which rows
   * still own their memory.
   */
  PersistentTree<Row> writerOverlay() {
    return writerOverlay;
  }

  /** Receives the result of a store transaction. Writer thread. */
  void flushed(Trimmer.FlushResult done) {
    trimmer.add(done);
  }

  @Override
  public Snapshot snapshot() {
    openSnapshots.incrementAndGet();
    try {
      while (true) {
        checkOpen();
        HeapState root = enterHeap();
        boolean entered = true;
        try {
          StoreView view = store.view();
          // Compaction may have started between the two steps to remove history that this state can
          // still read. One check is enough: what is removed after it is still part of the view.
          long readableFrom = writer.removedBelow();
          if (readableFrom <= Math.max(1, root.state().compactRevision()) && !hasNewerRows(root)) {
            entered = false;
            return new OrderedSnapshot(
                this, root, view, readableFrom, writer.highestDead(), codecs.take());
          }
          view.close();
        } finally {
          if (entered) {
            root.epoch().leave();
          }
        }
      }
    } catch (RuntimeException e) {
      openSnapshots.decrementAndGet();
      throw e instanceof EngineException fault ? reportFault(fault) : e;
    }
  }

  /**
   * Whether a view that was just opened may have rows of small tables that are newer than a heap
   * state. Reads filter newer versions of keys by their revision, but these rows have none.
   */
  private boolean hasNewerRows(HeapState root) {
    long index = root.state().appliedIndex();
    // While a commit of seeds waits for the store, there is no newer heap state to take instead.
    return writer.writtenIndex() > index && heap.state().appliedIndex() > index;
  }

  /**
   * The newest heap state. The caller is counted as a reader of its epoch and must leave the epoch.
   */
  @SuppressWarnings("ReferenceEquality") // identity is meant
  private HeapState enterHeap() {
    while (true) {
      HeapState root = heap;
      root.epoch().enter();
      if (root == heap) {
        return root;
      }
      root.epoch().leave();
    }
  }

  void snapshotClosed(HeapState root, RecordCodec codec) {
    root.epoch().leave();
    codecs.give(codec);
    openSnapshots.decrementAndGet();
  }

  @Override
  public Peek peek(byte[] key, long atRevision) {
    checkOpen();
    HeapState root = enterHeap();
    try {
      return peek(root, key, atRevision);
    } catch (EngineException e) {
      throw reportFault(e);
    } finally {
      root.epoch().leave();
    }
  }

  private Peek peek(HeapState root, byte[] key, long atRevision) {
    Row row = root.overlay().get(key);
    if (row == null) {
      Row cached = cache.newest(key);
      return cached != null && cached.main <= atRevision && cached.hasPayload()
          ? new Peek(true, cached.toVersion(true))
          : Peek.UNKNOWN;
    }
    while (row.main > atRevision) {
      Links links = row.links();
      if (links.previousMain == 0 || (row.version == 1 && links.previousMain <= atRevision)) {
        return Peek.ABSENT;
      }
      row = root.tail().find(links.previousMain, links.previousSub);
      if (row == null) {
        return Peek.UNKNOWN;
      }
    }
    return row.tombstone() ? Peek.ABSENT : new Peek(true, row.toVersion(true));
  }

  @Override
  public boolean heapResident() {
    return false;
  }

  @Override
  public boolean isCold() {
    return coldDetector.isCold();
  }

  @Override
  public long reclaimedRevision() {
    return writer.reclaimedRevision();
  }

  @Override
  public long sync() {
    checkOpen();
    backlog.awaitWritten();
    store.sync();
    return backlog.durableIndex();
  }

  @Override
  public long copiesVersionsBelow() {
    return writer.copiesBelow();
  }

  @Override
  public void releaseSpace(long freeBytes) {
    if (backlog.notDurableBytes() < freeBytes / 2) {
      sync(); // so that the log can be truncated
    }
    // The store has each live version up to twice, and writes both before it deletes old files.
    // What an open snapshot can read stays on the disk, too.
    if (heap.state().logicalBytes() < freeBytes / 4 && openSnapshots.get() == 0) {
      store.compact();
    }
  }

  @Override
  public void defragment() {
    checkOpen();
    backlog.awaitSettled();
    checkOpen();
    store.defragment();
  }

  @Override
  public FileCheck checkFiles() {
    return store.checkFiles();
  }

  @Override
  public int format() {
    return writer.format();
  }

  @Override
  public EngineStats stats() {
    OrderedStore.Sizes sizes = closed.get() ? new OrderedStore.Sizes(0, 0, 0, 0) : store.sizes();
    long notDurableBytes = backlog.notDurableBytes();
    // Rows that are durable in the history are written again, to pages that may be half empty.
    // Those that wait for the writer are not in its overlay yet, and are written twice, too.
    long unwrittenBytes = notDurableBytes + backlog.waitingBytes() + 2 * writer.overlayBytes();
    return new EngineStats(
        sizes.allocatedBytes(),
        sizes.inUseBytes(),
        unwrittenBytes + sizes.reserveBytes() - (sizes.allocatedBytes() - sizes.inUseBytes()),
        notDurableBytes
            + writer.overlayBytes()
            + cache.usedBytes()
            + filter.usedBytes()
            + metadata.usedBytes()
            + sizes.cacheBytes(),
        backlog.notDurableCommits(),
        notDurableBytes,
        writer.removedVersions(),
        openSnapshots.get(),
        sizes.scatteredBytes(),
        sizes.maxBytes());
  }

  private void onDurable(long sequence) {
    long index = backlog.durable(sequence);
    if (index > reportedIndex) {
      reportedIndex = index;
      config.listener().durable(index);
    }
  }

  /**
   * Reports a fault of stored data to the listener, once, and stops writes.
   *
   * @return the same fault, for the caller to throw
   */
  EngineException reportFault(EngineException fault) {
    if (fault.kind() != EngineException.Kind.CLOSED && failed.compareAndSet(false, true)) {
      backlog.fail(fault);
      config.listener().failed(fault);
    }
    return fault;
  }

  EngineException closedException() {
    return new EngineException(EngineException.Kind.CLOSED, name + " was used after close", null);
  }

  private void checkOpen() {
    if (closed.get()) {
      throw closedException();
    }
  }

  ColdDetector coldDetector() {
    return coldDetector;
  }

  RowCache cache() {
    return cache;
  }

  /** Holds the records of new rows. Apply thread. */
  SlabAllocator slabs() {
    return slabs;
  }

  /** Describes the versions that writes replace. Apply thread. */
  MetadataCache metadata() {
    return metadata;
  }

  /** Tells which keys do not exist. Apply thread. */
  KeyFilter filter() {
    return filter;
  }

  /** The main revision below which history may be missing in any view that is already open. */
  long removedBelow() {
    return writer.removedBelow();
  }

  long highestDead() {
    return writer.highestDead();
  }

  /** The logical bytes that compaction has removed in the whole life of the store. Any thread. */
  public long reclaimedBytes() {
    return writer.reclaimedBytes();
  }

  /** Main revision of the last change committed. Apply thread. */
  long lastChangeMain() {
    return lastChangeMain;
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    releaseApplyView();
    batch = null;
    backlog.close();
    writer.awaitEnd();
    try {
      if (!failed.get()) {
        store.sync();
      }
    } finally {
      store.close();
      storeClosed = true;
    }
  }

  /** Whether the store is closed, so that even open snapshots are unusable. */
  boolean storeClosed() {
    return storeClosed;
  }
}
