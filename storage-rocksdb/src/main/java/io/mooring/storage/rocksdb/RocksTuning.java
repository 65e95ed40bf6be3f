package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import org.rocksdb.CompressionType;

/**
 * The part of RocksDB's configuration that operators may set.
 *
 * @param cacheBytes limit of native memory: blocks, indexes, filters and memtables
 * @param compression of the files that are written from now on; all kinds can be read
 * @param backgroundJobs flushes and compactions at the same time
 */
record RocksTuning(long cacheBytes, CompressionType compression, int backgroundJobs) {

  static final EngineOption<Long> BLOCK_CACHE_BYTES =
      EngineOption.bytes(
          "block-cache-bytes",
          "RocksDB's cache and write buffers, outside the heap (default: by heap and store)",
          32L << 20,
          16L << 40);

  static final EngineOption<String> COMPRESSION =
      EngineOption.oneOf(
          "compression", "of new files: none, lz4 or zstd (default: lz4)", "none", "lz4", "zstd");

  static final EngineOption<Long> BACKGROUND_JOBS =
      EngineOption.number(
          "background-jobs", "flushes and compactions at the same time (default: 2)", 2, 256);

  /** The defaults, which suit two cores. */
  static RocksTuning of(long cacheBytes) {
    return new RocksTuning(cacheBytes, CompressionType.LZ4_COMPRESSION, 2);
  }

  /** Returns this tuning with the options that the user has set. */
  RocksTuning with(EngineConfig config) {
    return new RocksTuning(
        config.option(BLOCK_CACHE_BYTES).orElse(cacheBytes),
        config.option(COMPRESSION).map(RocksTuning::compressionNamed).orElse(compression),
        config.option(BACKGROUND_JOBS).map(Long::intValue).orElse(backgroundJobs));
  }

  private static CompressionType compressionNamed(String name) {
    return name.equals("none")
        ? CompressionType.NO_COMPRESSION
        : CompressionType.getCompressionType(name);
  }
}
