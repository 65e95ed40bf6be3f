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
 * The configuration of RocksDB: tuned for two cores, a limited amount of memory, and the member's
 * own log in front of it. Owns the native option objects, which must outlive the database.
 *
 * <p>Memory: blocks and memtables share one cache of the given size. Indexes and filters, about 1.5
 * % of the open files, stay outside of it: a store that outgrew its cache would otherwise read a
 * whole index for each key. Opening: files are opened on demand and the manifest is kept short, so
 * the cost of a start does not grow with the store.
 */
final class RocksSettings implements AutoCloseable {

  private static final long MIB = 1 << 20;

  /** A read of one key that the cache lacks copies and verifies its whole block. */
  private static final int BLOCK_BYTES = 4 << 10;

  /** A search within a block ends with a walk over at most so many rows. */
  private static final int RESTART_ROWS = 8;

  /** Share of a memtable for a Bloom filter, which spares most reads the search of its list. */
  private static final double MEMTABLE_BLOOM_SHARE = 0.005;

  private static final double BLOOM_BITS_PER_KEY = 10;

  /** Fixed, so that a release with RocksDB 9.8 opens the files. */
  private static final int BLOCK_FORMAT_VERSION = 5;

  /** In any format version, RocksDB 9.8 takes the flag of a uniform index block for damage. */
  private static final double NO_UNIFORM_BLOCKS = -1;

  /**
   * The store flushes long before a memtable is full. RocksDB's own limits are much higher, so that
   * a writer which is faster than the flushes is slowed down by the engine's backlog, not by
   * RocksDB.
   */
  private static final long WRITE_BUFFER_BYTES = 64 * MIB;

  private static final int MAX_WRITE_BUFFERS = 6;

  /** Each compaction of level 0 rewrites the next level, so it should bring much with it. */
  static final int LEVEL0_COMPACTION_FILES = 8;

  private static final int LEVEL0_SLOWDOWN_FILES = 32;
  private static final int LEVEL0_STOP_FILES = 48;
  private static final int REWRITE_DELAY_SECONDS = 900;
  private static final long LEVEL_BASE_BYTES = 512 * MIB;

  /** Without values, level 0 of {@code latest} has some 15 MB, and must not rewrite far more. */
  private static final long KEYS_LEVEL_BASE_BYTES = 48 * MIB;

  private static final int KEYS_LEVEL_RATIO = 5;
  private static final long TARGET_FILE_BYTES = 32 * MIB;

  /**
   * What a compaction may write before it deletes its inputs: eight flushes and the first level.
   */
  static final long COMPACTION_BYTES = 768 * MIB;

  /** Enough for 512 GiB. A read of a file that is not open costs several reads of the disk. */
  private static final int MAX_OPEN_FILES = 16_384;

  /** RocksDB takes so many even if it is allowed fewer. */
  private static final int MIN_OPEN_FILES = 20;

  /**
   * A store gets one part in so many of the files that the process may open. A member has two
   * stores while it loads a snapshot.
   */
  private static final int OPEN_FILES_PART = 8;

  /** RocksDB rounds the share of each shard of its open files up, so shards must not be tiny. */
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
   * @param create whether the directory has no data, so that RocksDB may create what is missing
   */
  RocksSettings(RocksTuning tuning, boolean create) {
    long cacheBytes = tuning.cacheBytes();
    cache = own(new LRUCache(cacheBytes, CACHE_SHARD_BITS));
    dbOptions = own(replacingManifests());
    safety(dbOptions, create);
    dbOptions.setAllowMmapReads(tuning.mmapReads());
    pace(
        dbOptions,
        tuning.backgroundJobs(),
        own(new WriteBufferManager(cacheBytes / 2, cache, false)));
    // The member's log has every commit that is not flushed; see EarlierLogs.
    writeOptions = own(new WriteOptions().setDisableWAL(true));
    // Wait for the files, but do not wait for space in level 0: the engine's backlog limits the
    // writer.
    flushOptions = own(new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true));
    families.add(
        new ColumnFamilyDescriptor(
            RocksDB.DEFAULT_COLUMN_FAMILY, family(Space.META, tuning.compression())));
    for (Space space : Space.values()) {
      byte[] name = space.storedName().getBytes(StandardCharsets.US_ASCII);
      families.add(new ColumnFamilyDescriptor(name, family(space, tuning.compression())));
    }
  }

  /**
   * Options that make sure that a crash or a damaged file is noticed and never repaired silently.
   */
  private static void safety(DBOptions options, boolean create) {
    options
        // A new database or family deletes the table files that it finds.
        .setCreateIfMissing(create)
        .setCreateMissingColumnFamilies(create)
        // Flush all families or none: the rows of META describe the state of the others.
        .setAtomicFlush(true)
        .setParanoidChecks(true)
        .setBestEffortsRecovery(false)
        // Do not retry after a failed write: the kernel may have dropped the pages and marked them
        // clean. After a lack of space RocksDB resumes anyway, until Flusher stops the store.
        .setMaxBgErrorResumeCount(0)
        // Do not flush at shutdown: after a fault, only what was reported may be durable.
        .setAvoidFlushDuringShutdown(true);
  }

  /**
   * Makes each flush and compaction write a new manifest, which a rename then puts in use. A power
   * loss may tear an append, and RocksDB opens no manifest with a torn record.
   */
  private static DBOptions replacingManifests() {
    Properties named = new Properties();
    named.setProperty("max_manifest_space_amp_pct", "0"); // RocksJava has no setter for it
    return DBOptions.getDBOptionsFromProps(named).setMaxManifestFileSize(1);
  }

  private static void pace(DBOptions options, int backgroundJobs, WriteBufferManager buffers) {
    int openFiles = openFiles();
    int shards = Math.max(1, openFiles / MIN_SHARD_FILES);
    options
        .setMaxBackgroundJobs(backgroundJobs)
        .setWriteBufferManager(buffers)
        .setAllowConcurrentMemtableWrite(false) // one writer
        .setMaxOpenFiles(openFiles)
        .setTableCacheNumshardbits(Integer.numberOfTrailingZeros(Integer.highestOneBit(shards)))
        .setSkipStatsUpdateOnDbOpen(true)
        // Each new file would take its largest size at once, which a small disk may not have.
        .setAllowFAllocate(false)
        .setBytesPerSync(SYNC_EVERY_BYTES)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(MIB)
        .setKeepLogFileNum(2)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
  }

  /** Returns the files that a store of this process may keep open. */
  static int openFiles() {
    return openFiles(processFileLimit());
  }

  /** {@link #openFiles()} for a limit of the process, which is negative if there is none. */
  static int openFiles(long processLimit) {
    return processLimit < 0
        ? MAX_OPEN_FILES
        : (int) Math.max(MIN_OPEN_FILES, Math.min(MAX_OPEN_FILES, processLimit / OPEN_FILES_PART));
  }

  private static long processFileLimit() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? unix.getMaxFileDescriptorCount()
        : -1;
  }

  private ColumnFamilyOptions family(Space space, CompressionType compression) {

    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockSize(BLOCK_BYTES)
            .setFormatVersion(BLOCK_FORMAT_VERSION)
            .setUniformCvThreshold(NO_UNIFORM_BLOCKS)
            .setBlockRestartInterval(RESTART_ROWS);
    if (space == Space.HISTORY) {
      // Left to the system's page cache: its blocks are seldom read twice, and would evict the
      // keys.
      table.setNoBlockCache(true);
    } else {
      table.setBlockCache(cache);
    }
    table.setFilterPolicy(own(new BloomFilter(BLOOM_BITS_PER_KEY)));
    ColumnFamilyOptions options =
        own(space == Space.HISTORY ? delayingRewrites() : new ColumnFamilyOptions());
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
        .setMaxCompactionBytes(COMPACTION_BYTES)
        .setLevelCompactionDynamicLevelBytes(true)
        .setForceConsistencyChecks(true);
    if (space == Space.LATEST || space == Space.HISTORY) {
      options
          .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_SHARE)
          .setMemtableWholeKeyFiltering(true);
    }
    if (space == Space.LATEST) {
      // The upper levels hold a fifth of the data, and are rewritten soon.
      options
          .setMaxBytesForLevelBase(KEYS_LEVEL_BASE_BYTES)
          .setMaxBytesForLevelMultiplier(KEYS_LEVEL_RATIO)
          .setCompressionType(CompressionType.NO_COMPRESSION)
          .setBottommostCompressionType(compression);
    }
    // These reads follow links, and so find their row.
    options.setOptimizeFiltersForHits(space == Space.HISTORY || space == Space.BASE);
    return options;
  }

  /**
   * RocksDB writes each file that has moved to its last level once more, only to clear its sequence
   * numbers. The delay keeps that out of a burst of writes, and compaction removes most history
   * before. RocksJava has no setter for it.
   */
  private static ColumnFamilyOptions delayingRewrites() {
    Properties named = new Properties();
    named.setProperty("bottommost_file_compaction_delay", Integer.toString(REWRITE_DELAY_SECONDS));
    return ColumnFamilyOptions.getColumnFamilyOptionsFromProps(named);
  }

  private <T extends RocksObject> T own(T object) {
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
   * The default column family, for {@link FileCompactor}, followed by one for each {@link Space} in
   * order.
   */
  List<ColumnFamilyDescriptor> families() {
    return families;
  }

  /** Bytes in the cache now, including memtables. */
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
