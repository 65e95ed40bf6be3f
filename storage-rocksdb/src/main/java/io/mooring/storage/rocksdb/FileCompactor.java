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
 * Removes deleted rows from the files while little is written. RocksDB itself compacts only when
 * new rows arrive. Until then deleted rows keep their space, and each list steps over their
 * tombstones.
 *
 * <p>Two things call for a compaction, and each pays for what it rewrites:
 *
 * <ul>
 *   <li>The engine has reclaimed history that is a good part of the files, or of the free space.
 *       All files are rewritten.
 *   <li>Many rows were deleted in a range of keys that is small for their number. The files of that
 *       range are rewritten.
 * </ul>
 *
 * <p>One thread calls {@link #poll} and {@link #compactNow}.
 */
final class FileCompactor implements AutoCloseable {

  /** A store is quiet after so many polls in a row, each with fewer than {@link #QUIET_BYTES}. */
  static final int QUIET_POLLS = 3;

  private static final long QUIET_BYTES = 256 << 10;

  /** After a compaction the store rests so many times as long. */
  private static final int REST_FACTOR = 9;

  private static final long MIN_RECLAIMED_BYTES = 1 << 20;
  private static final int FILES_PART = 8;
  private static final int FREE_SPACE_PART = 2;

  /** A list steps over fewer tombstones in a fraction of a millisecond. */
  static final int MIN_TOMBSTONES = 1_000;

  private static final long REWRITTEN_BYTES_PER_TOMBSTONE = 4 << 10;

  /** The files have each live version up to twice, and a step of a compaction writes it again. */
  private static final int SPACE_PER_LIVE_BYTE = 4;

  /** The one row of the default column family: {@link #compactedAtBytes}. */
  private static final byte[] COMPACTED_AT = "compacted-at".getBytes(StandardCharsets.US_ASCII);

  /**
   * The figures from which the compactor decides. Any thread may ask for them.
   *
   * @param liveBytes the engine's logical bytes
   * @param reclaimedBytes logical bytes that the engine has removed in the whole life of the store
   * @param freeBytes of the disk
   */
  record Usage(LongSupplier liveBytes, LongSupplier reclaimedBytes, LongSupplier freeBytes) {}

  /** Rows that were deleted one by one, and the first and the last of their keys. */
  @SuppressWarnings("ArrayRecordComponent") // frozen, and never compared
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

  /** A file that only moves to the last level would keep its tombstones unless that is forced. */
  private final CompactRangeOptions options =
      new CompactRangeOptions()
          .setExclusiveManualCompaction(false)
          .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)
          .setCanceled(false); // creates the flag that cancel sets

  // Guarded by this.
  private final Map<Space, Tombstones> tombstones = new EnumMap<>(Space.class);
  private long writtenBytes;

  /** {@link Usage#reclaimedBytes} when all files were last rewritten; null until it is read. */
  private @Nullable Long compactedAtBytes;

  private long polledReclaimedBytes;
  private long polledSequence;
  private int quietPolls;
  private long restPolls;

  FileCompactor(RocksStore store) {
    this.store = store;
    this.db = store.db();
  }

  /** Called by the writer thread after each write. */
  synchronized void committed(long bytes, Map<Space, Tombstones> deleted) {
    writtenBytes += bytes;
    deleted.forEach((space, more) -> tombstones.merge(space, more, Tombstones::plus));
  }

  /** Compacts what is due. Called about once a second; blocks meanwhile. */
  void poll(Usage usage, LongSupplier clock) throws RocksDBException {
    long reclaimedBytes = usage.reclaimedBytes.getAsLong();
    restPolls = Math.max(0, restPolls - 1);
    if (!isQuiet(reclaimedBytes) || restPolls > 0) {
      return;
    }
    long startNs = clock.getAsLong();
    if (isWorthAllFiles(reclaimedBytes - compactedAtBytes(), usage) && hasSpace(usage)) {
      compactAll(reclaimedBytes);
    } else {
      for (Space space : Space.values()) {
        compactTombstones(space, usage);
      }
    }
    restPolls = TimeUnit.NANOSECONDS.toSeconds(REST_FACTOR * (clock.getAsLong() - startNs));
  }

  /**
   * Rewrites all files.
   *
   * @throws EngineException if the disk lacks the space; the store goes on
   */
  void compactNow(Usage usage) throws RocksDBException {
    if (!hasSpace(usage)) {
      throw store.errors().noSpaceToCompact(neededBytes(usage), usage.freeBytes.getAsLong());
    }
    compactAll(usage.reclaimedBytes.getAsLong());
  }

  /** Removing history writes little, but is not quiet: more is about to be deleted. */
  private boolean isQuiet(long reclaimedBytes) throws RocksDBException {
    boolean quiet = takeWrittenBytes() < QUIET_BYTES && reclaimedBytes == polledReclaimedBytes;
    quietPolls = quiet ? Math.min(QUIET_POLLS, quietPolls + 1) : 0;
    polledReclaimedBytes = reclaimedBytes;
    boolean oldView = hasViewBefore(polledSequence);
    polledSequence = db.getLatestSequenceNumber();
    return quietPolls == QUIET_POLLS && !oldView;
  }

  private synchronized long takeWrittenBytes() {
    long bytes = writtenBytes;
    writtenBytes = 0;
    return bytes;
  }

  /** A compaction keeps what such a view can read. */
  private boolean hasViewBefore(long sequence) throws RocksDBException {
    long oldest = db.getLongProperty("rocksdb.oldest-snapshot-sequence"); // 0 without a view
    return oldest > 0 && oldest < sequence;
  }

  private long compactedAtBytes() throws RocksDBException {
    if (compactedAtBytes == null) {
      byte[] stored = db.get(COMPACTED_AT);
      compactedAtBytes = stored == null ? 0 : ByteBuffer.wrap(stored).getLong();
    }
    return compactedAtBytes;
  }

  private boolean isWorthAllFiles(long reclaimedBytes, Usage usage) {
    return reclaimedBytes >= MIN_RECLAIMED_BYTES
        && (reclaimedBytes >= store.sizes().inUseBytes() / FILES_PART
            || reclaimedBytes >= usage.freeBytes.getAsLong() / FREE_SPACE_PART);
  }

  /** If a compaction finds no space, RocksDB accepts no more writes. */
  private boolean hasSpace(Usage usage) throws RocksDBException {
    return neededBytes(usage) <= usage.freeBytes.getAsLong();
  }

  private long neededBytes(Usage usage) throws RocksDBException {
    long storedBytes =
        db.getAggregatedLongProperty("rocksdb.live-sst-files-size")
            + db.getAggregatedLongProperty("rocksdb.size-all-mem-tables");
    long stepBytes = Math.min(storedBytes, RocksSettings.COMPACTION_BYTES);
    long withMarginBytes = stepBytes + stepBytes / 8;
    return hasViewBefore(polledSequence)
        ? withMarginBytes
        : Math.min(withMarginBytes, SPACE_PER_LIVE_BYTE * usage.liveBytes.getAsLong());
  }

  private void compactAll(long reclaimedBytes) throws RocksDBException {
    boolean complete = !hasViewBefore(polledSequence);
    if (complete) {
      synchronized (this) {
        tombstones.clear();
      }
    }
    for (Space space : Space.values()) {
      db.compactRange(store.family(space), null, null, options);
    }
    if (complete && reclaimedBytes != compactedAtBytes()) {
      // Stored, or a restart would forget what is left to do.
      store.putDefault(
          COMPACTED_AT, ByteBuffer.allocate(Long.BYTES).putLong(reclaimedBytes).array());
      compactedAtBytes = reclaimedBytes;
    }
  }

  private void compactTombstones(Space space, Usage usage) throws RocksDBException {
    Tombstones deleted;
    synchronized (this) {
      deleted = tombstones.get(space);
    }
    if (deleted != null
        && deleted.count >= MIN_TOMBSTONES
        && fileBytes(space, deleted) <= deleted.count * REWRITTEN_BYTES_PER_TOMBSTONE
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

  /** Makes a compaction that is under way fail soon, and all later ones. Any thread. */
  void cancel() {
    options.setCanceled(true);
  }

  @Override
  public void close() {
    options.close();
  }
}
