package io.mooring.storage.rocksdb;

import com.sun.management.UnixOperatingSystemMXBean;
import io.mooring.api.storage.ordered.Space;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksObject;
import org.rocksdb.WriteBufferManager;
import org.rocksdb.WriteOptions;

/**
 * RocksDB's configuration, tuned for two cores, limited memory, and a Raft log that replaces the
 * write-ahead log. This class owns the native option objects, which must outlive the database.
 *
 * <p>Blocks and memtables share one cache of the configured size. Indexes and filters, about 1.5%
 * of the size of the open files, stay outside the cache. Otherwise, a store that outgrew its cache
 * would read a whole index for every key.
 *
 * <p>Files are opened on demand and the manifest is kept short, so startup time does not grow with
 * the store.
 */
final class RocksSettings implements AutoCloseable {

  private static final long MIB = 1 << 20;

  /** A single-key read that misses the cache copies and verifies a whole block. */
  private static final int BLOCK_BYTES = 4 << 10;

  /** A search within a block ends with a linear scan of at most this many rows. */
  private static final int RESTART_INTERVAL_ROWS = 8;

  /**
   * Fraction of a memtable used for a Bloom filter, which lets most reads skip searching the
   * memtable.
   */
  private static final double MEMTABLE_BLOOM_SHARE = 0.005;

  private static final double BLOOM_BITS_PER_KEY = 10;

  /** Pinned so that releases that use RocksDB 9.8 can open the files. */
  private static final int BLOCK_FORMAT_VERSION = 5;

  /**
   * RocksDB 9.8 treats the uniform index block flag as corruption, regardless of the format
   * version.
   */
  private static final double NO_UNIFORM_BLOCKS = -1;

  /**
   * The store flushes long before a memtable is full. RocksDB's own limits are much higher, so that
   * a writer that outpaces the flushes is throttled by the engine's backlog rather than by RocksDB.
   */
  private static final long WRITE_BUFFER_BYTES = 64 * MIB;

  private static final int MAX_WRITE_BUFFERS = 6;

  /** Every level 0 compaction rewrites the next level, so each one should carry a lot of data. */
  static final int LEVEL0_COMPACTION_FILES = 8;

  private static final int LEVEL0_SLOWDOWN_FILES = 32;
  private static final int LEVEL0_STOP_FILES = 48;
  private static final int REWRITE_DELAY_SECONDS = 900;
  private static final long LEVEL_BASE_BYTES = 512 * MIB;

  /**
   * With separate values, level 0 of {@code latest} holds about 15 MB, and compacting it must not
   * rewrite much more than that.
   */
  private static final long LATEST_LEVEL_BASE_BYTES = 48 * MIB;

  private static final int LATEST_LEVEL_MULTIPLIER = 5;
  private static final long TARGET_FILE_BYTES = 32 * MIB;

  /**
   * How much a compaction may write before it deletes its inputs: eight flushes plus the first
   * level.
   */
  static final long MAX_COMPACTION_BYTES = 768 * MIB;

  /** Enough for 512 GiB. Reading from a file that is not open costs several disk reads. */
  private static final int MAX_OPEN_FILES = 16_384;

  /** RocksDB's own minimum, which applies even if a lower limit is configured. */
  private static final int MIN_OPEN_FILES = 20;

  /**
   * A store may use 1/8 of the process's open file limit. A member has two stores open while it
   * loads a Raft snapshot.
   */
  private static final int OPEN_FILES_DIVISOR = 8;

  /**
   * RocksDB rounds up each table cache shard's share of the open files, so shards must not be tiny.
   */
  private static final int MIN_SHARD_FILES = 256;

  private static final long SYNC_EVERY_BYTES = MIB;
  private static final int CACHE_SHARD_BITS = 4;

  private final Deque<RocksObject> owned = new ArrayDeque<>();
  private final Cache cache;
  private final DBOptions dbOptions;
  private final WriteOptions writeOptions;
  private final FlushOptions flushOptions;
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();

  /**
   * @param create whether the directory contains no data, in which case RocksDB may create whatever
   *     is missing
   */
  RocksSettings(RocksTuning tuning, boolean create) {
    long cacheBytes = tuning.cacheBytes();
    cache = closeLater(new LRUCache(cacheBytes, CACHE_SHARD_BITS));
    dbOptions = closeLater(manifestRolloverOptions());
    configureSafety(dbOptions, create);
    dbOptions.setAllowMmapReads(tuning.mmapReads());
    configureResources(
        dbOptions,
        tuning.backgroundJobs(),
        closeLater(new WriteBufferManager(cacheBytes / 2, cache, false)));
    // The Raft log contains every commit that has not been flushed; see LegacyWalFiles.
    writeOptions = closeLater(new WriteOptions().setDisableWAL(true));
    // Wait for the files to be written, but not for room in level 0, because the engine's backlog
    // already throttles the writer.
    flushOptions = closeLater(new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true));
    families.add(
        new ColumnFamilyDescriptor(
            RocksDB.DEFAULT_COLUMN_FAMILY, familyOptions(Space.META, tuning.compression())));
    for (Space space : Space.values()) {
      byte[] name = space.storedName().getBytes(StandardCharsets.US_ASCII);
      families.add(new ColumnFamilyDescriptor(name, familyOptions(space, tuning.compression())));
    }
  }

  /** Configures RocksDB to detect a crash or a corrupt file, and never to repair it silently. */
  private static void configureSafety(DBOptions options, boolean create) {
    options
        // Creating a database or column family deletes any existing table files.
        .setCreateIfMissing(create)
        .setCreateMissingColumnFamilies(create)
        // Flush all column families or none, because the META rows describe the others' state.
        .setAtomicFlush(true)
        .setParanoidChecks(true)
        .setBestEffortsRecovery(false)
        // Don't retry a failed write, because the kernel may have dropped the pages and marked them
        // clean. If the disk was full, RocksDB resumes anyway until Flusher stops the store.
        .setMaxBgErrorResumeCount(0)
        // Don't flush at shutdown. After a failure, only reported commits may become durable.
        .setAvoidFlushDuringShutdown(true);
  }

  /**
   * Makes every flush and compaction write a new manifest and switch to it with a rename. A power
   * loss can tear an append, and RocksDB cannot open a manifest with a torn record.
   */
  private static DBOptions manifestRolloverOptions() {
    Properties properties = new Properties();
    properties.setProperty("max_manifest_space_amp_pct", "0"); // RocksJava has no setter for it
    return DBOptions.getDBOptionsFromProps(properties).setMaxManifestFileSize(1);
  }

  private static void configureResources(
      DBOptions options, int backgroundJobs, WriteBufferManager buffers) {
    int maxOpenFiles = maxOpenFiles();
    int shards = Math.max(1, maxOpenFiles / MIN_SHARD_FILES);
    options
        .setMaxBackgroundJobs(backgroundJobs)
        .setWriteBufferManager(buffers)
        .setAllowConcurrentMemtableWrite(false) // there is only one writer
        .setMaxOpenFiles(maxOpenFiles)
        .setTableCacheNumshardbits(Integer.numberOfTrailingZeros(Integer.highestOneBit(shards)))
        .setSkipStatsUpdateOnDbOpen(true)
        // Preallocating each new file at its maximum size could fill a small disk.
        .setAllowFAllocate(false)
        .setBytesPerSync(SYNC_EVERY_BYTES)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(MIB)
        .setKeepLogFileNum(2)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
  }

  /** Returns the number of files that one store in this process may keep open. */
  static int maxOpenFiles() {
    return maxOpenFiles(processFileLimit());
  }

  /**
   * Like {@link #maxOpenFiles()}, for a given process limit. A negative limit means that there is
   * none.
   */
  static int maxOpenFiles(long processLimit) {
    return processLimit < 0
        ? MAX_OPEN_FILES
        : Math.clamp(processLimit / OPEN_FILES_DIVISOR, MIN_OPEN_FILES, MAX_OPEN_FILES);
  }

  private static long processFileLimit() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : -1;
  }

  private ColumnFamilyOptions familyOptions(Space space, CompressionType compression) {

    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockSize(BLOCK_BYTES)
            .setFormatVersion(BLOCK_FORMAT_VERSION)
            .setUniformCvThreshold(NO_UNIFORM_BLOCKS)
            .setBlockRestartInterval(RESTART_INTERVAL_ROWS);
    if (space == Space.HISTORY) {
      // Rely on the OS page cache. History blocks are seldom read twice and would evict the keys
      // from the block cache.
      table.setNoBlockCache(true);
    } else {
      table.setBlockCache(cache);
    }
    table.setFilterPolicy(closeLater(new BloomFilter(BLOOM_BITS_PER_KEY)));
    ColumnFamilyOptions options =
        closeLater(space == Space.HISTORY ? delayedRewriteOptions() : new ColumnFamilyOptions());
    options
        .setTableFormatConfig(table)
        .setCompressionType(compression)
        .setWriteBufferSize(WRITE_BUFFER_BYTES)
        .setMaxWriteBufferNumber(MAX_WRITE_BUFFERS)
        .setLevel0FileNumCompactionTrigger(LEVEL0_COMPACTION_FILES)
        .setLevel0SlowdownWritesTrigger(LEVEL0_SLOWDOWN_FILES)
        .setLevel0StopWritesTrigger(LEVEL0_STOP_FILES)
        .setMaxBytesForLevelBase(LEVEL_BASE_BYTES)
        .setTargetFileSizeBase(TARGET_FILE_BYTES)
        .setMaxCompactionBytes(MAX_COMPACTION_BYTES)
        .setLevelCompactionDynamicLevelBytes(true)
        .setForceConsistencyChecks(true);
    if (space == Space.LATEST || space == Space.HISTORY) {
      options
          .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_SHARE)
          .setMemtableWholeKeyFiltering(true);
    }
    if (space == Space.LATEST) {
      // Don't compress the upper levels, which hold a fifth of the data and are soon rewritten.
      options
          .setMaxBytesForLevelBase(LATEST_LEVEL_BASE_BYTES)
          .setMaxBytesForLevelMultiplier(LATEST_LEVEL_MULTIPLIER)
          .setCompressionType(CompressionType.NO_COMPRESSION)
          .setBottommostCompressionType(compression);
    }
    // Reads in these spaces follow links from other rows, so they rarely miss.
    options.setOptimizeFiltersForHits(space == Space.HISTORY || space == Space.BASE);
    return options;
  }

  /**
   * RocksDB rewrites every file that reaches the last level, just to clear its sequence numbers.
   * Delaying that rewrite keeps it out of write bursts, and by then compaction has removed most of
   * the history. RocksJava has no setter for this option.
   */
  private static ColumnFamilyOptions delayedRewriteOptions() {
    Properties properties = new Properties();
    properties.setProperty(
        "bottommost_file_compaction_delay", Integer.toString(REWRITE_DELAY_SECONDS));
    return ColumnFamilyOptions.getColumnFamilyOptionsFromProps(properties);
  }

  private <T extends RocksObject> T closeLater(T object) {
    owned.push(object);
    return object;
  }

  DBOptions dbOptions() {
    return dbOptions;
  }

  WriteOptions writeOptions() {
    return writeOptions;
  }

  FlushOptions flushOptions() {
    return flushOptions;
  }

  /**
   * Returns the default column family, which {@link FileCompactor} uses, followed by one for each
   * {@link Space} in order.
   */
  List<ColumnFamilyDescriptor> families() {
    return families;
  }

  /** Returns the current cache usage, including memtables. */
  long cacheUsageBytes() {
    return cache.getUsage();
  }

  @Override
  public void close() {
    while (!owned.isEmpty()) {
      owned.pop().close();
    }
  }
}
