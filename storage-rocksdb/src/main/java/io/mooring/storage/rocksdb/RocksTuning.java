package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import java.io.File;
import java.util.Arrays;
import org.rocksdb.CompressionType;

/**
 * The part of RocksDB's configuration that operators may set.
 *
 * @param cacheBytes limit of native memory: blocks and memtables
 * @param compression of the files that are written from now on; all kinds can be read
 * @param backgroundJobs flushes and compactions at the same time
 * @param mmapReads whether files are mapped, which saves a system call and a copy for each block
 */
record RocksTuning(
    long cacheBytes, CompressionType compression, int backgroundJobs, boolean mmapReads) {

  static final long MIN_CACHE_BYTES = 32L << 20;

  static final EngineOption<Long> BLOCK_CACHE_BYTES =
      EngineOption.bytes(
          "block-cache-bytes",
          "off-heap memory for RocksDB's block cache and write buffers (default: based on heap and"
              + " store size)",
          MIN_CACHE_BYTES,
          16L << 40);

  static final EngineOption<String> COMPRESSION =
      EngineOption.oneOf(
          "compression",
          "compression for new files: none, lz4 or zstd (default: lz4)",
          "none",
          "lz4",
          "zstd");

  static final EngineOption<Long> BACKGROUND_JOBS =
      EngineOption.number(
          "background-jobs",
          "maximum number of concurrent flushes and compactions (default: 2)",
          2,
          256);

  static final EngineOption<Boolean> MMAP_READS =
      EngineOption.bool(
          "mmap-reads",
          "read files through mmap (default: enabled if the store is smaller than twice the heap at"
              + " startup)");

  /** The defaults, which suit two cores. */
  static RocksTuning of(long cacheBytes) {
    return new RocksTuning(cacheBytes, CompressionType.LZ4_COMPRESSION, 2, true);
  }

  /** Returns this tuning with the options that the user has set. */
  RocksTuning with(EngineConfig config) {
    return new RocksTuning(
        config.option(BLOCK_CACHE_BYTES).orElse(cacheBytes),
        config.option(COMPRESSION).map(RocksTuning::compressionNamed).orElse(compression),
        config.option(BACKGROUND_JOBS).map(Long::intValue).orElse(backgroundJobs),
        config.option(MMAP_READS).orElseGet(() -> fitsInMemory(config)));
  }

  /**
   * A mapped block that is not in memory is read page by page, also by compactions. The heap stands
   * for the memory, of which the JVM gives it a quarter.
   */
  private static boolean fitsInMemory(EngineConfig config) {
    File[] files = config.directory().toFile().listFiles();
    return files == null
        || Arrays.stream(files).mapToLong(File::length).sum() / 2 < config.heapBytes();
  }

  private static CompressionType compressionNamed(String name) {
    return name.equals("none")
        ? CompressionType.NO_COMPRESSION
        : CompressionType.getCompressionType(name);
  }
}
