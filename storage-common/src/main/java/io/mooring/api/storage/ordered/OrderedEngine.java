package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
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
 * An {@link MvccEngine} built on an {@link OrderedStore}.
 *
 * <p>A commit touches only the heap: it publishes a new {@link HeapState} and queues the changes
 * for the writer thread. The writer combines many commits into one store transaction. It appends
 * their changes to the store's history, and later merges the newest change of each key into {@code
 * latest}, in key order. After a transaction, the apply thread trims the rows that the store now
 * contains from the heap state.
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
   * The default limit on the rows that one call trims from the overlay. After a batch, the limit is
   * raised to twice the batch size if that is more. The writer merges at most twice the batch size
   * per batch, so trimming never falls behind.
   */
  private static final int TRIM_ROWS = 1024;

  /** See {@link #excessBytes}. */
  private static final int EXCESS_HEAP_DIVISOR = 8;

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

  /**
   * Number of changes between count checkpoints. Scanning them costs about as much as scanning the
   * two ends of a counted range.
   */
  private final int changesPerCheckpoint;

  private final AtomicInteger openSnapshots = new AtomicInteger();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * Set once the store is closed, which makes open snapshots unusable too. They remain usable while
   * {@link #close} is waiting for them.
   */
  private volatile boolean storeClosed;

  private volatile HeapState heap;

  /**
   * The overlay that the writer merges from. This is the overlay of {@link #heap}, or a newer one
   * while a commit with seeds is waiting for the store.
   */
  private volatile PersistentTree<Row> writerOverlay;

  /** The highest durable index reported to the listener. */
  private volatile long reportedIndex;

  // The following fields are confined to the apply thread.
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
   * The sum of the bytes by which each commit has exceeded {@link #transactionBytes}. The writer
   * merges at most {@code transactionBytes} per commit, and the rest only when it is idle. A series
   * of large commits would therefore fill the heap unless a batch occasionally waited for the
   * merge.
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
    changesPerCheckpoint = 2 * profile.partKeys();
    // A default-sized backlog implies a large heap, which can afford a higher limit.
    maxExcessBytes =
        config.maxBacklogBytes() < EngineConfig.DEFAULT_MAX_BACKLOG_BYTES
            ? config.maxBacklogBytes()
            : config.heapBytes() / EXCESS_HEAP_DIVISOR;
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
   * Opens an engine on a store and starts its writer thread. Opening replays the history that has
   * not been merged into {@code latest}, which is bounded by the overlay size. Closing the engine
   * closes the store.
   *
   * @param name the provider's name
   */
  public static OrderedEngine open(
      String name, EngineConfig config, OrderedProfile profile, OrderedStore store) {
    return open(name, config, profile, ValueLayout.INLINE, store);
  }

  /**
   * Like {@link #open(String, EngineConfig, OrderedProfile, OrderedStore)}, but uses the given
   * value layout instead of {@link ValueLayout#INLINE}.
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
   * Opens an engine without a writer thread. Calls to {@link #write} do the writer's work, which
   * lets a simulator control when it happens. The engine also never reads the clock, and is never
   * cold.
   */
  public static OrderedEngine openWithoutThread(
      String name, EngineConfig config, OrderedProfile profile, OrderedStore store) {
    return openWithoutThread(name, config, profile, ValueLayout.INLINE, store);
  }

  /**
   * Like {@link #openWithoutThread(String, EngineConfig, OrderedProfile, OrderedStore)}, but uses
   * the given value layout instead of {@link ValueLayout#INLINE}.
   */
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
          StoreRecovery.recover(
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
              engine.reportFailure(cause);
            }
          });
      engine.writer.start();
      return engine;
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Runs one store transaction, if there is work to do. Only for engines without a writer thread.
   */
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
    backlog.checkNotFailed();
    if (batch != null) {
      throw new IllegalStateException("the previous batch is still open");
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
    OrderedBatch newBatch = new OrderedBatch(this, heap, writtenBytes, applyCodec);
    batch = newBatch;
    return newBatch;
  }

  /** Publishes the state after a batch and queues its changes for the writer. Apply thread only. */
  void commit(HeapState next, OrderedBatch committed) {
    releaseApplyView();
    batch = null;
    checkOpen();
    backlog.checkNotFailed();
    List<Row> changes = committed.changes();
    for (Row row : changes) {
      cache.invalidate(row.key, row.main);
    }
    if (!changes.isEmpty()) {
      lastChangeMain = changes.getLast().main;
    }
    committedChanges += changes.size();
    writtenBytes = committed.writtenBytes();
    Backlog.PendingCommit pending = committed.toPendingCommit(++sequence, next.state());
    lastBatchRows = pending.rows();
    excessBytes += Math.max(0, pending.heapBytes() - transactionBytes);
    writerOverlay = next.overlay();
    if (pending.seeds().length == 0) {
      heap = next;
      backlog.add(pending);
    } else {
      // Seeds are not in the tail, so once a later change hides a seed, the seed can be read only
      // from the store. The store must therefore contain the seeds before the state is published.
      backlog.add(pending);
      backlog.awaitWritten();
      heap = next;
    }
  }

  void onDiscarded(OrderedBatch dropped) {
    if (batch == dropped) {
      releaseApplyView();
      batch = null;
    }
  }

  /**
   * Returns the store view that the apply thread uses during a batch. It contains everything that
   * was trimmed from the heap before the batch began.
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

  @Override
  public boolean needsMaintenance() {
    return trimmer.hasWork() || isCheckpointDue() || heap.counts().hasWork(heap.state());
  }

  private boolean isCheckpointDue() {
    return committedChanges - heap.checkpoints().newestChanges() >= changesPerCheckpoint;
  }

  /**
   * Advances the {@link KeyCounts} by one small step or, if they are complete, adds a checkpoint
   * when one is due.
   */
  private void countKeys() {
    if (heap.counts().hasWork(heap.state())) {
      try (Snapshot snapshot = snapshot()) {
        heap = heap.with(heap.counts().advance(snapshot));
      }
    } else if (isCheckpointDue()) {
      var newest = new CountCheckpoints.Checkpoint(lastChangeMain, committedChanges, heap.counts());
      heap = heap.with(heap.checkpoints().with(newest, heap.state().compactRevision()));
    }
  }

  /** Trims up to {@code maxRows} rows that the store already contains from the heap state. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  private void trim(int maxRows) {
    HeapState trimmed = trimmer.trim(heap, writtenBytes - writer.reclaimedBytes(), maxRows);
    if (trimmed != heap) {
      heap = trimmed;
      writerOverlay = trimmed.overlay();
      slabs.onPublished(trimmed.epoch());
    }
  }

  /**
   * Returns the newest change of every key for which {@code latest} may be out of date, including
   * all commits queued for the writer. May be called on any thread, but only the writer knows which
   * rows still own their slab memory.
   */
  PersistentTree<Row> writerOverlay() {
    return writerOverlay;
  }

  /** Receives the result of a store transaction. Writer thread only. */
  void onFlushed(Trimmer.FlushResult result) {
    trimmer.add(result);
  }

  @Override
  public Snapshot snapshot() {
    openSnapshots.incrementAndGet();
    try {
      while (true) {
        checkOpen();
        HeapState heapState = enterHeap();
        boolean entered = true;
        try {
          StoreView view = store.view();
          // Between fetching the heap state and opening the view, compaction may have started to
          // remove history that this state can read. One check is enough, because anything removed
          // later remains visible in the view.
          long readableFrom = writer.removedBelow();
          if (readableFrom <= Math.max(1, heapState.state().compactRevision())
              && !mayHaveNewerTableRows(heapState)) {
            entered = false;
            return new OrderedSnapshot(
                this, heapState, view, readableFrom, writer.highestTombstoneMain(), codecs.take());
          }
          view.close();
        } finally {
          if (entered) {
            heapState.epoch().leave();
          }
        }
      }
    } catch (RuntimeException e) {
      openSnapshots.decrementAndGet();
      throw e instanceof EngineException fault ? reportFailure(fault) : e;
    }
  }

  /**
   * Returns whether a newly opened view may contain small-table rows that are newer than a heap
   * state. Reads filter out newer key versions by revision, but table rows have no revision.
   */
  private boolean mayHaveNewerTableRows(HeapState heapState) {
    long index = heapState.state().appliedIndex();
    // While a commit with seeds is waiting for the store, there is no newer heap state to retry
    // with.
    return writer.writtenIndex() > index && heap.state().appliedIndex() > index;
  }

  /** Returns the newest heap state after entering its epoch. The caller must leave the epoch. */
  @SuppressWarnings("ReferenceEquality") // identity comparison is intended
  private HeapState enterHeap() {
    while (true) {
      HeapState heapState = heap;
      heapState.epoch().enter();
      if (heapState == heap) {
        return heapState;
      }
      heapState.epoch().leave();
    }
  }

  void onSnapshotClosed(HeapState heapState, RecordCodec codec) {
    heapState.epoch().leave();
    codecs.release(codec);
    openSnapshots.decrementAndGet();
  }

  @Override
  public Peek peek(byte[] key, long atRevision) {
    checkOpen();
    HeapState heapState = enterHeap();
    try {
      return peek(heapState, key, atRevision);
    } catch (EngineException e) {
      throw reportFailure(e);
    } finally {
      heapState.epoch().leave();
    }
  }

  private Peek peek(HeapState heapState, byte[] key, long atRevision) {
    Row row = heapState.overlay().get(key);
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
      row = heapState.tail().find(links.previousMain, links.previousSub);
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
      sync(); // so that the Raft log can be truncated
    }
    // The store contains up to two copies of each live version, and rewrites both before it deletes
    // the old files. Anything that an open snapshot can read also stays on disk.
    if (heap.state().logicalBytes() < freeBytes / 4 && openSnapshots.get() == 0) {
      store.compact();
    }
  }

  @Override
  public void defragment() {
    checkOpen();
    backlog.awaitMergedAndCompacted();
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
    // Overlay rows that are already durable in the history will be written again, to pages that may
    // be half empty. Rows waiting for the writer are not in its overlay yet, and will also be
    // written twice.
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
    long index = backlog.markDurable(sequence);
    if (index > reportedIndex) {
      reportedIndex = index;
      config.listener().durable(index);
    }
  }

  /**
   * Reports the first storage failure to the listener and stops writes.
   *
   * @return the same exception, for the caller to throw
   */
  EngineException reportFailure(EngineException fault) {
    if (fault.kind() != EngineException.Kind.CLOSED && failed.compareAndSet(false, true)) {
      backlog.fail(fault);
      config.listener().failed(fault);
    }
    return fault;
  }

  EngineListener listener() {
    return config.listener();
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

  /** Returns the allocator for the records of new rows. Apply thread only. */
  SlabAllocator slabs() {
    return slabs;
  }

  /** Returns the metadata cache. Apply thread only. */
  MetadataCache metadata() {
    return metadata;
  }

  /** Returns the Bloom filter of existing keys. Apply thread only. */
  KeyFilter filter() {
    return filter;
  }

  /**
   * Returns the main revision below which history may be missing from a view that is already open.
   */
  long removedBelow() {
    return writer.removedBelow();
  }

  long highestTombstoneMain() {
    return writer.highestTombstoneMain();
  }

  /**
   * Returns the logical bytes that compaction has removed over the store's lifetime. May be called
   * on any thread.
   */
  public long reclaimedBytes() {
    return writer.reclaimedBytes();
  }

  /** Returns the main revision of the last committed change. Apply thread only. */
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
    writer.awaitTermination();
    try {
      if (!failed.get()) {
        store.sync();
      }
    } finally {
      store.close();
      storeClosed = true;
    }
  }

  /** Whether the store is closed, in which case even open snapshots are unusable. */
  boolean isStoreClosed() {
    return storeClosed;
  }
}
