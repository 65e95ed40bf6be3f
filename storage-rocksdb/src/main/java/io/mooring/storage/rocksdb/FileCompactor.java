package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.Space;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/**
 * Purges deleted rows from the table files while the write rate is low. RocksDB itself compacts
 * only when new rows arrive. Until then, deleted rows take up space and every range scan has to
 * skip their tombstones.
 *
 * <p>There are two triggers, and each requires the benefit to justify the rewrite:
 *
 * <ul>
 *   <li>The history that the engine has reclaimed is at least 1/8 of the total file size, or at
 *       least half of the free disk space. All files are rewritten.
 *   <li>Many rows were deleted from a key range that has at most 4 KiB of file data per deleted
 *       row. The files in that range are rewritten.
 * </ul>
 *
 * <p>{@link #poll} and {@link #compactNow} are called on a single thread.
 */
final class FileCompactor implements AutoCloseable {

  /**
   * A store is quiet after this many consecutive polls that each saw fewer than {@link
   * #QUIET_THRESHOLD_BYTES} written.
   */
  static final int REQUIRED_QUIET_POLLS = 3;

  private static final long QUIET_THRESHOLD_BYTES = 256 << 10;

  /** The pause after a compaction, as a multiple of the compaction's duration. */
  private static final int PAUSE_FACTOR = 9;

  private static final long MIN_RECLAIMED_BYTES = 1 << 20;
  private static final int FILES_DIVISOR = 8;
  private static final int FREE_SPACE_DIVISOR = 2;

  /**
   * Fewer tombstones are not worth purging: a range scan skips them in a fraction of a millisecond.
   */
  static final int MIN_TOMBSTONES = 1_000;

  private static final long MAX_REWRITE_BYTES_PER_TOMBSTONE = 4 << 10;

  /**
   * The files contain up to two copies of each live version, and a compaction step writes them
   * again.
   */
  private static final int SPACE_PER_LIVE_BYTE = 4;

  /**
   * The key of the only row in the default column family, which stores {@link
   * #reclaimedBytesAtLastCompaction}.
   */
  private static final byte[] COMPACTED_AT_KEY = "compacted-at".getBytes(StandardCharsets.US_ASCII);

  /**
   * The inputs to the compactor's decisions. The suppliers may be called on any thread.
   *
   * @param liveBytes the engine's logical size
   * @param reclaimedBytes the logical bytes that the engine has removed over the store's lifetime
   * @param freeBytes the free disk space
   */
  record Usage(LongSupplier liveBytes, LongSupplier reclaimedBytes, LongSupplier freeBytes) {}

  /** The number of individually deleted rows, and the lowest and highest of their keys. */
  @SuppressWarnings("ArrayRecordComponent") // never modified or compared
  record Tombstones(long count, byte[] first, byte[] last) {

    Tombstones plus(Tombstones other) {
      return new Tombstones(
          count + other.count,
          Arrays.compareUnsigned(first, other.first) <= 0 ? first : other.first,
          Arrays.compareUnsigned(last, other.last) >= 0 ? last : other.last);
    }
  }

  private final RocksStore store;
  private final RocksDB db;

  /**
   * Forces bottommost compaction, because a file that is merely moved to the last level would keep
   * its tombstones.
   */
  private final CompactRangeOptions options =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)
          .setCanceled(false); // allocates the flag that cancel() sets

  // Guarded by this.
  private final Map<Space, Tombstones> tombstones = new EnumMap<>(Space.class);
  private long writtenBytes;

  /**
   * The value of {@link Usage#reclaimedBytes} when all files were last rewritten. Null until it has
   * been loaded.
   */
  private @Nullable Long reclaimedBytesAtLastCompaction;

  private long polledReclaimedBytes;
  private long polledSequence;
  private int quietPolls;
  private long pausePolls;

  FileCompactor(RocksStore store) {
    this.store = store;
    this.db = store.db();
  }

  /** Called by the writer thread after each write. */
  synchronized void onCommit(long bytes, Map<Space, Tombstones> deleted) {
    writtenBytes += bytes;
    deleted.forEach((space, more) -> tombstones.merge(space, more, Tombstones::plus));
  }

  /** Runs any compaction that is due, blocking until it completes. Called about once per second. */
  void poll(Usage usage, LongSupplier clock) throws RocksDBException {
    long reclaimedBytes = usage.reclaimedBytes.getAsLong();
    pausePolls = Math.max(0, pausePolls - 1);
    if (!checkQuiet(reclaimedBytes) || pausePolls > 0) {
      return;
    }
    long startNs = clock.getAsLong();
    if (isFullCompactionWorthwhile(reclaimedBytes - reclaimedBytesAtLastCompaction(), usage)
        && hasSpace(usage)) {
      compactAll(reclaimedBytes);
    } else {
      for (Space space : Space.values()) {
        compactTombstones(space, usage);
      }
    }
    pausePolls = TimeUnit.NANOSECONDS.toSeconds(PAUSE_FACTOR * (clock.getAsLong() - startNs));
  }

  /**
   * Rewrites all files.
   *
   * @throws EngineException if there is not enough disk space; the store remains usable
   */
  void compactNow(Usage usage) throws RocksDBException {
    if (!hasSpace(usage)) {
      throw store.errors().noSpaceToCompact(neededBytes(usage), usage.freeBytes.getAsLong());
    }
    compactAll(usage.reclaimedBytes.getAsLong());
  }

  /**
   * Records a poll and returns whether the store is quiet. It is not quiet while the engine is
   * removing history: that writes little data, but more deletes are about to follow.
   */
  private boolean checkQuiet(long reclaimedBytes) throws RocksDBException {
    boolean quiet =
        takeWrittenBytes() < QUIET_THRESHOLD_BYTES && reclaimedBytes == polledReclaimedBytes;
    quietPolls = quiet ? Math.min(REQUIRED_QUIET_POLLS, quietPolls + 1) : 0;
    polledReclaimedBytes = reclaimedBytes;
    boolean hasOldView = hasViewBefore(polledSequence);
    polledSequence = db.getLatestSequenceNumber();
    return quietPolls == REQUIRED_QUIET_POLLS && !hasOldView;
  }

  private synchronized long takeWrittenBytes() {
    long bytes = writtenBytes;
    writtenBytes = 0;
    return bytes;
  }

  /**
   * Whether a view older than the sequence number is open. A compaction must keep everything that
   * such a view can read.
   */
  private boolean hasViewBefore(long sequence) throws RocksDBException {
    long oldest = db.getLongProperty("rocksdb.oldest-snapshot-sequence"); // 0 if no view is open
    return oldest > 0 && oldest < sequence;
  }

  private long reclaimedBytesAtLastCompaction() throws RocksDBException {
    if (reclaimedBytesAtLastCompaction == null) {
      byte[] stored = db.get(COMPACTED_AT_KEY);
      reclaimedBytesAtLastCompaction = stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
    }
    return reclaimedBytesAtLastCompaction;
  }

  private boolean isFullCompactionWorthwhile(long reclaimedBytes, Usage usage) {
    return reclaimedBytes >= MIN_RECLAIMED_BYTES
        && (reclaimedBytes >= store.sizes().inUseBytes() / FILES_DIVISOR
            || reclaimedBytes >= usage.freeBytes.getAsLong() / FREE_SPACE_DIVISOR);
  }

  /**
   * Space is checked in advance because RocksDB stops accepting writes if a compaction fills the
   * disk.
   */
  private boolean hasSpace(Usage usage) throws RocksDBException {
    return neededBytes(usage) <= usage.freeBytes.getAsLong();
  }

  private long neededBytes(Usage usage) throws RocksDBException {
    long storedBytes =
        db.getAggregatedLongProperty("rocksdb.live-sst-files-size")
            + db.getAggregatedLongProperty("rocksdb.size-all-mem-tables");
    long stepBytes = Math.min(storedBytes, RocksSettings.MAX_COMPACTION_BYTES);
    long withMarginBytes = stepBytes + stepBytes / 8;
    return hasViewBefore(polledSequence)
        ? withMarginBytes
        : Math.min(withMarginBytes, SPACE_PER_LIVE_BYTE * usage.liveBytes.getAsLong());
  }

  private void compactAll(long reclaimedBytes) throws RocksDBException {
    boolean purgesAll = !hasViewBefore(polledSequence);
    if (purgesAll) {
      synchronized (this) {
        tombstones.clear();
      }
    }
    for (Space space : Space.values()) {
      db.compactRange(store.family(space), null, null, options);
    }
    if (purgesAll && reclaimedBytes != reclaimedBytesAtLastCompaction()) {
      // Persist this, so that after a restart the compactor still knows how much is left to purge.
      store.putDefault(
          COMPACTED_AT_KEY, ByteBuffer.allocate(Long.BYTES).putLong(reclaimedBytes).array());
      reclaimedBytesAtLastCompaction = reclaimedBytes;
    }
  }

  private void compactTombstones(Space space, Usage usage) throws RocksDBException {
    Tombstones deleted;
    synchronized (this) {
      deleted = tombstones.get(space);
    }
    if (deleted != null
        && deleted.count >= MIN_TOMBSTONES
        && fileBytes(space, deleted) <= deleted.count * MAX_REWRITE_BYTES_PER_TOMBSTONE
        && hasSpace(usage)) {
      synchronized (this) {
        tombstones.remove(space);
      }
      db.compactRange(store.family(space), deleted.first, deleted.last, options);
    }
  }

  private long fileBytes(Space space, Tombstones range) {
    try (Slice first = new Slice(range.first);
        Slice last = new Slice(range.last)) {
      return db.getApproximateSizes(
              store.family(space),
              List.of(new Range(first, last)),
              SizeApproximationFlag.INCLUDE_FILES)[0];
    }
  }

  /**
   * Makes any running compaction and all later ones fail. Does not wait for the running one to
   * stop. May be called on any thread.
   */
  void cancel() {
    options.setCanceled(true);
  }

  @Override
  public void close() {
    options.close();
  }
}
