package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.util.Threads;
import java.io.File;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The writer thread. It takes commits from the backlog and writes many of them in one store
 * transaction. Each transaction also does some merging and compaction. The transaction size adapts
 * to keep transactions short.
 */
final class StoreWriter {

  private static final int MIN_TRANSACTION_ROWS = 1_000;

  /**
   * Rows to merge per transaction while compaction is waiting for the merge, or while there are no
   * commits.
   */
  private static final int CATCH_UP_ROWS = 5_000;

  /**
   * After one second without a commit, all waiting rows are merged, so that the next startup has
   * nothing to replay.
   */
  private static final long IDLE_THRESHOLD_NS = 1_000_000_000;

  /**
   * An idle store is also flushed, so that startup does not have to replay the Raft log. The flush
   * happens only if the new history exceeds 1/16 of the backlog limit, so that infrequent writes do
   * not create one file each.
   */
  private static final int IDLE_FLUSH_DIVISOR = 16;

  /**
   * Free space required per merged row. LMDB copies a whole page for each scattered row and can
   * reuse it only two transactions later, and these copies must not fill a small disk.
   */
  private static final long MERGE_ROW_SPACE_BYTES = 128 << 10;

  private static final int MIN_MERGE_ROWS = 256;

  /** How often to check whether a pin still blocks compaction. */
  private static final long PIN_POLL_INTERVAL_NS = 1_000_000_000;

  private final OrderedEngine engine;
  private final EngineConfig config;
  private final OrderedProfile profile;
  private final ValueLayout layout;
  private final OrderedStore store;
  private final Backlog backlog;
  private final StoreMeta meta;
  private final RecordCodec codec;
  private final Merger merger;
  private final Compactor compactor;
  private final @Nullable Thread thread;
  private final LongSupplier clock;

  /** {@link StoreMeta#writtenBytes} when the store was opened. */
  private final long writtenBytesAtOpen;

  private final List<Backlog.PendingCommit> taken = new ArrayList<>();
  private final VersionSlot slot = new VersionSlot();
  private int transactionRows;
  private long sequence;
  private long flushedSequence;

  /** Whether there has been no commit for {@link #IDLE_THRESHOLD_NS}. */
  private boolean idle;

  /** The history weight when the store was opened or last flushed while idle. */
  private long idleFlushWeight;

  /**
   * The {@link Backlog#pendingSettleRequest} being served, or 0 for none. {@code settleMain} is the
   * history's last revision when the writer picked up that request.
   */
  private long settleRequest;

  private long settleMain;

  // The following fields may be read by any thread.
  private volatile long writtenIndex;
  private volatile long removedBelow;
  private volatile long reclaimedRevision;
  private volatile long reclaimedBytes;
  private volatile long removedVersions;
  private volatile long highestTombstoneMain;
  private volatile long overlayBytes;
  private volatile int format;
  private volatile long copiesBelow;

  /**
   * Creates a writer.
   *
   * @param ownThread whether the writer runs on its own thread rather than through {@link #step}.
   *     Without a thread, it ignores transaction times and free space, so the same steps always
   *     write the same rows
   */
  StoreWriter(
      OrderedEngine engine,
      EngineConfig config,
      OrderedProfile profile,
      ValueLayout layout,
      OrderedStore store,
      Backlog backlog,
      StoreMeta meta,
      boolean ownThread) {
    this.engine = engine;
    this.config = config;
    this.profile = profile;
    this.layout = layout;
    this.store = store;
    this.backlog = backlog;
    this.meta = meta;
    writtenBytesAtOpen = meta.writtenBytes;
    codec = new RecordCodec(config.directory().toString());
    merger = new Merger(profile, layout, meta, codec, engine::writerOverlay);
    clock = ownThread ? System::nanoTime : () -> 0;
    LongSupplier freeBytes = ownThread ? this::freeBytes : () -> 0;
    compactor = new Compactor(store, meta, codec, clock, freeBytes);
    transactionRows = profile.transactionRows() / 2;
    removedBelow = Math.min(compactor.removedBelow(), Math.max(0, meta.compactRevision));
    reclaimedRevision = meta.historyFrom == 0 ? -1 : removedBelow;
    reclaimedBytes = meta.reclaimedBytes;
    highestTombstoneMain = meta.highestTombstoneMain;
    idleFlushWeight = meta.historyWeight;
    writtenIndex = meta.appliedIndex;
    format = meta.format();
    overlayBytes = merger.unmergedBytes();
    copiesBelow = compactor.maxTruncatedBelow();
    thread = ownThread ? new Thread(this::run, engine.name() + "-writer") : null;
  }

  private long freeBytes() {
    return new File(config.directory().toString()).getUsableSpace();
  }

  /** Returns the store's format version as of its last transaction. */
  int format() {
    return format;
  }

  void start() {
    if (thread != null) {
      thread.setDaemon(true);
      thread.start();
    }
  }

  /** Runs one transaction if there is work to do. Only for a writer without a thread. */
  void step() {
    run(() -> runOnce(0));
  }

  private void run() {
    run(() -> {
      long waitNs = 0;
      while (!backlog.isFinished()) {
        waitNs = runOnce(waitNs);
      }
    });
  }

  private void run(Runnable work) {
    try {
      work.run();
    } catch (EngineException e) {
      engine.reportFailure(e);
    } catch (RuntimeException | Error e) {
      String message = "writing to " + config.directory() + " failed: " + e;
      engine.reportFailure(new EngineException(EngineException.Kind.IO, message, e));
    }
  }

  /**
   * Runs one transaction if there is work.
   *
   * @return how long the next call may wait for commits, in nanoseconds
   */
  private long runOnce(long waitNs) {
    taken.clear();
    boolean flushSoon = backlog.take(transactionRows, profile.transactionBytes(), waitNs, taken);
    idle = taken.isEmpty() && (idle || waitNs > 0);
    boolean mergeAwaited = backlog.isMergeAwaited();
    boolean catchUp = (idle && merger.hasUnmerged()) || (mergeAwaited && isOverlayFull());
    catchUp |= serveSettleRequest();
    if (compactor.phase() == Compactor.Phase.IDLE) {
      long target = compactTarget();
      if (target > meta.historyFrom) {
        if (merger.mergedBelow() < target) {
          catchUp = true;
          merger.restartPassFor(target);
        } else {
          compactor.begin(target);
        }
      }
    }
    boolean compacting = compactor.phase() != Compactor.Phase.IDLE;
    if (!taken.isEmpty() || compacting || catchUp) {
      runTransaction(compacting, catchUp);
    }
    if (mergeAwaited && !isOverlayFull()) {
      backlog.markMerged();
    }
    if (flushSoon && sequence > flushedSequence) {
      flushedSequence = sequence;
      store.startFlush();
    }
    if (compactor.phase() != Compactor.Phase.IDLE || compactTarget() > meta.historyFrom) {
      return 0;
    }
    if (merger.hasUnmerged()) {
      return idle ? 0 : IDLE_THRESHOLD_NS;
    }
    if (meta.historyWeight - idleFlushWeight > config.maxBacklogBytes() / IDLE_FLUSH_DIVISOR) {
      if (!idle) {
        return IDLE_THRESHOLD_NS;
      }
      idleFlushWeight = meta.historyWeight;
      store.startFlush();
    }
    return meta.compactRevision > meta.historyFrom ? PIN_POLL_INTERVAL_NS : Long.MAX_VALUE;
  }

  /**
   * Makes progress on a pending {@link Backlog#awaitMergedAndCompacted} request, and completes it
   * once merging and compaction are done.
   *
   * @return whether the request is waiting for rows to be merged
   */
  private boolean serveSettleRequest() {
    if (settleRequest == 0) {
      settleRequest = backlog.pendingSettleRequest();
      settleMain = meta.historyThrough;
      if (settleRequest == 0) {
        return false;
      }
    }
    if (merger.mergedBelow() <= settleMain) {
      merger.restartPassFor(settleMain + 1);
      return true;
    }
    if (compactor.phase() == Compactor.Phase.IDLE && compactTarget() <= meta.historyFrom) {
      backlog.markSettled(settleRequest);
      settleRequest = 0;
    }
    return false;
  }

  private boolean isOverlayFull() {
    return merger.unmergedBytes() > profile.overlayBytes();
  }

  /**
   * Returns the revision up to which compaction may currently remove history. Pins can hold it
   * below the compact revision.
   */
  private long compactTarget() {
    return Math.min(meta.compactRevision, config.pins().lowest());
  }

  private void runTransaction(boolean compacting, boolean catchUp) {
    long startNs = clock.getAsLong();
    int changes = 0;

    TableRow[] tableRows = takenTableRows();
    try (StoreTxn txn = store.begin()) {
      if (compacting) {
        // Compact before appending, because the compactor reads only committed state and must be
        // able to reach the end of the history.
        compactor.runSlice(txn, takenPuts());
      }
      for (Backlog.PendingCommit commit : taken) {
        changes += commit.changes().length;
        write(txn, commit);
      }
      for (TableRow row : tableRows) {
        writeTableRow(txn, row);
      }
      if (!meta.pruning && layout.shouldPrune(meta, meta.writtenBytes - writtenBytesAtOpen)) {
        compactor.switchToPruning();
      }
      int rows = Math.max(merger.rowsToMerge(changes), catchUp ? CATCH_UP_ROWS : 0);
      merger.merge(txn, rows <= MIN_MERGE_ROWS ? rows : Math.min(rows, mergeRowsWithinSpace()));
      meta.write(txn, codec);
      // Publish these bounds before committing, so that a reader who can see the transaction also
      // sees its bounds.
      writtenIndex = meta.appliedIndex;
      highestTombstoneMain = meta.highestTombstoneMain;
      removedBelow = Math.max(removedBelow, compacting ? compactor.removedBelow() : 0);
      txn.commit(sequence);
    }
    long tookNs = clock.getAsLong() - startNs;
    adaptTransactionSize(tookNs);
    format = meta.format();
    overlayBytes = merger.unmergedBytes();
    copiesBelow = compactor.maxTruncatedBelow();
    reclaimedBytes = meta.reclaimedBytes;
    removedVersions = compactor.removedVersions();
    engine.onFlushed(
        new Trimmer.FlushResult(
            merger.takeMerged(), merger.takeSuperseded(), tableRows, meta.historyThrough));
    backlog.markWritten(sequence);
    config.listener().wrote(tookNs); // last: the maintenance it triggers needs the flush result
    if (compacting && compactor.phase() == Compactor.Phase.IDLE) {
      reclaimedRevision = meta.historyFrom;
      config.listener().reclaimed(meta.historyFrom);
    }
  }

  private int mergeRowsWithinSpace() {
    long freeBytes = thread == null ? 0 : freeBytes();
    if (freeBytes == 0) { // free space is unknown
      return Integer.MAX_VALUE;
    }
    OrderedStore.Sizes sizes = store.sizes();
    long rows = (freeBytes + sizes.allocatedBytes() - sizes.inUseBytes()) / MERGE_ROW_SPACE_BYTES;
    return Math.clamp(rows, MIN_MERGE_ROWS, Integer.MAX_VALUE);
  }

  /**
   * Returns the last table row for each key. The rows are sorted by key, which is fastest for both
   * the store and the trimmer.
   */
  private TableRow[] takenTableRows() {
    Map<byte[], TableRow> rows = new TreeMap<>(Arrays::compareUnsigned);
    for (Backlog.PendingCommit commit : taken) {
      for (TableRow row : commit.tables()) {
        rows.put(row.storeKey(), row);
      }
    }
    return rows.values().toArray(new TableRow[0]);
  }

  private int takenPuts() {
    int puts = 0;
    for (Backlog.PendingCommit commit : taken) {
      for (Row row : commit.changes()) {
        puts += row.tombstone() ? 0 : 1;
      }
    }
    return puts;
  }

  /**
   * Adjusts the size of the next transaction based on how long this one took. The size shrinks
   * slowly and has a minimum, because on a disk with slow syncs, smaller transactions would only
   * cause more syncs.
   */
  private void adaptTransactionSize(long tookNs) {
    int maxRows = profile.transactionRows();
    if (tookNs > profile.transactionNs()) {
      int minRows = Math.min(maxRows, MIN_TRANSACTION_ROWS);
      transactionRows = Math.max(minRows, transactionRows - transactionRows / 4);
    } else if (tookNs < profile.transactionNs() / 4 * 3) {
      transactionRows = Math.min(maxRows, transactionRows + transactionRows / 4);
    }
  }

  private void write(StoreTxn txn, Backlog.PendingCommit commit) {
    Row[] seeds = commit.seeds();
    for (Row seed : seeds) {
      merger.seed(txn, seed);
      meta.historyFrom = Math.max(meta.historyFrom, seed.main + 1);
      meta.truncatedBelow = Math.max(meta.truncatedBelow, seed.main + 1);
    }
    for (Row row : commit.changes()) {
      append(txn, row, seeds);
    }
    meta.appliedIndex = commit.state().appliedIndex();
    meta.appliedTerm = commit.state().appliedTerm();
    meta.revision = commit.state().revision();
    meta.compactRevision = commit.state().compactRevision();
    meta.keyCount = commit.state().keyCount();
    meta.writtenBytes = commit.writtenBytes();
    sequence = commit.sequence();
  }

  private void append(StoreTxn txn, Row row, Row[] seeds) {
    if (replacesTruncated(row)) {
      copyReplacedToBase(txn, row, seeds);
    }
    byte[] revision = RevisionKey.of(row.main, row.sub);
    txn.append(Space.HISTORY, revision, codec.encode(row, true, 0));
    meta.historyThrough = row.main;
    meta.historyWeight += StoreMeta.weightOf(row.logicalBytes());
    merger.add(row);
  }

  private boolean replacesTruncated(Row row) {
    long truncatedBelow = compactor.truncatedBelow();
    if (row.version == 1 || truncatedBelow == 0) {
      return false; // avoids decoding the links
    }
    long previousMain = row.previousMain();
    return previousMain != 0 && previousMain < truncatedBelow;
  }

  /**
   * Copies the version that a row replaces to {@code base}. That version has been truncated from
   * the history and is about to be overwritten in {@code latest}, where it was merged long ago.
   */
  private void copyReplacedToBase(StoreTxn txn, Row row, Row[] seeds) {
    Row replaced = null;
    ByteBuffer stored = txn.get(Space.LATEST, row.key);
    if (stored != null) {
      codec.decode(ByteBuffer.wrap(row.key), stored, slot);
      replaced = slot.toRow(row.key, true, false, codec);
    }
    if (seeds.length > 0) {
      int at = Arrays.binarySearch(seeds, row, (a, b) -> Arrays.compareUnsigned(a.key, b.key));
      replaced = at >= 0 ? seeds[at] : replaced;
    }
    Links links = row.links();
    if (replaced == null || replaced.compareRevision(links.previousMain, links.previousSub) != 0) {
      throw codec.corrupt("does not match the version that a change replaces", null);
    }
    byte[] revision = RevisionKey.of(replaced.main, replaced.sub);
    ByteBuffer baseRow = codec.encode(replaced, true, Compactor.BaseRow.PREFIX_BYTES);
    txn.put(Space.BASE, revision, Compactor.BaseRow.stamp(baseRow, compactor.stamp()));
  }

  private void writeTableRow(StoreTxn txn, TableRow row) {
    byte[] value = row.value();
    if (value == null) {
      txn.delete(Space.TABLE, row.storeKey());
      return;
    }
    int checksum = codec.checksum(row.storeKey(), value);
    ByteBuffer out = codec.buffer(Integer.BYTES + value.length).putInt(checksum).put(value).flip();
    txn.put(Space.TABLE, row.storeKey(), out);
  }

  /** Blocks until the writer has written the whole backlog and its thread has exited. */
  void awaitTermination() {
    if (thread == null) {
      while (!backlog.isFinished()) {
        step();
      }
      return;
    }
    Threads.joinUninterruptibly(thread);
  }

  /** Returns an upper bound on the applied index of any view that is already open. */
  long writtenIndex() {
    return writtenIndex;
  }

  /** Returns the main revision below which history may be missing from the store's views. */
  long removedBelow() {
    return removedBelow;
  }

  long reclaimedRevision() {
    return reclaimedRevision;
  }

  long reclaimedBytes() {
    return reclaimedBytes;
  }

  long removedVersions() {
    return removedVersions;
  }

  long highestTombstoneMain() {
    return highestTombstoneMain;
  }

  long copiesBelow() {
    return copiesBelow;
  }

  long overlayBytes() {
    return overlayBytes;
  }
}
