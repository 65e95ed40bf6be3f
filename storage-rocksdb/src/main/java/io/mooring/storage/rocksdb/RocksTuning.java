package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import java.io.File;
import java.util.Arrays;
import org.rocksdb.CompressionType;

/**
 * The RocksDB settings that operators can configure.
 *
 * @param cacheBytes the limit on native memory for blocks and memtables
 * @param compression the compression for new files; files with any compression remain readable
 * @param backgroundJobs the maximum number of concurrent flushes and compactions
 * @param mmapReads whether files are memory-mapped, which saves a system call and a copy per block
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

  /** Returns the defaults, which suit two cores. */
  static RocksTuning of(long cacheBytes) {
    return new RocksTuning(cacheBytes, CompressionType.LZ4_COMPRESSION, 2, true);
  }

  /** Returns a copy with the user's engine options applied. */
  RocksTuning with(EngineConfig config) {
    return new RocksTuning(
        config.option(BLOCK_CACHE_BYTES).orElse(cacheBytes),
        config.option(COMPRESSION).map(RocksTuning::compressionNamed).orElse(compression),
        config.option(BACKGROUND_JOBS).map(Long::intValue).orElse(backgroundJobs),
        config.option(MMAP_READS).orElseGet(() -> fitsInMemory(config)));
  }

  /**
   * Whether the store is small enough for mmap reads. A mapped block that is not in memory is read
   * page by page, even by compactions. The heap size is a proxy for the available memory, since the
   * JVM's default heap is a quarter of it.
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
