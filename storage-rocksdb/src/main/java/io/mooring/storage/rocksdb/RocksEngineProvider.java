package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.ValueLayout;
import java.io.File;
import java.util.List;

/** Provides the {@code rocksdb} engine. */
public final class RocksEngineProvider implements EngineProvider {

  private static final String NAME = "rocksdb";
  private static final int FORMAT_VERSION = 1;

  /** The heap caches get 1/4 of the configured cache size, and RocksDB gets 3/8. */
  private static final int CACHE_BUDGET_DIVISOR = 4;

  /**
   * Caps the heap caches at 1/16 of the heap, because a member with a small heap reserves no more
   * than that.
   */
  private static final int CACHE_HEAP_DIVISOR = 16;

  /**
   * Caps the overlay at 1/8 of the heap. Changes wait in the overlay and are merged in key order. A
   * hot key is then written once for many changes, and each flushed file covers only part of the
   * key space, which keeps compactions small.
   */
  private static final int OVERLAY_HEAP_DIVISOR = 8;

  /**
   * A larger overlay would use more memory without saving time, because the memtable also sorts
   * rows.
   */
  private static final long MAX_OVERLAY_BYTES = 16L << 20;

  /**
   * A flush starts once half of the backlog limit has been written, so that commits do not have to
   * wait for it.
   */
  private static final int FLUSH_DIVISOR = 2;

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public int formatVersion() {
    return FORMAT_VERSION;
  }

  @Override
  public List<EngineOption<?>> supportedOptions() {
    return List.of(
        OrderedProfile.CACHE_BYTES,
        ValueLayout.OPTION,
        RocksTuning.BLOCK_CACHE_BYTES,
        RocksTuning.COMPRESSION,
        RocksTuning.BACKGROUND_JOBS,
        RocksTuning.MMAP_READS);
  }

  @Override
  public int maxOpenFiles() {
    return RocksSettings.maxOpenFiles();
  }

  @Override
  public MvccEngine open(EngineConfig config) {
    long flushThresholdBytes = config.maxBacklogBytes() / FLUSH_DIVISOR;
    RocksStore store = RocksStore.open(config.directory(), tuning(config), flushThresholdBytes);
    OrderedEngine engine =
        OrderedEngine.open(NAME, config, profile(config), ValueLayout.of(config), store);
    store.compactWhenQuiet(usage(engine, config));
    return engine;
  }

  @Override
  public MvccEngine openReadOnly(EngineConfig config) {
    OrderedStore store = RocksStore.openReadOnly(config.directory(), tuning(config));
    return OrderedEngine.openWithoutThread(
        NAME, config, profile(config), ValueLayout.of(config), store);
  }

  private static OrderedProfile profile(EngineConfig config) {
    long heapCacheBytes = config.cacheBytes() / CACHE_BUDGET_DIVISOR;
    return OrderedProfile.lazy(
        config
            .option(OrderedProfile.CACHE_BYTES)
            .orElse(Math.min(heapCacheBytes, config.heapBytes() / CACHE_HEAP_DIVISOR)),
        Math.min(MAX_OVERLAY_BYTES, config.heapBytes() / OVERLAY_HEAP_DIVISOR));
  }

  private static RocksTuning tuning(EngineConfig config) {
    long otherBytes = config.cacheBytes() - config.cacheBytes() / CACHE_BUDGET_DIVISOR;
    return RocksTuning.of(Math.max(RocksTuning.MIN_CACHE_BYTES, otherBytes / 2)).with(config);
  }

  private static FileCompactor.Usage usage(OrderedEngine engine, EngineConfig config) {
    File disk = config.directory().toFile();
    return new FileCompactor.Usage(
        () -> engine.state().logicalBytes(),
        engine::reclaimedBytes,
        () -> disk.getTotalSpace() == 0 ? Long.MAX_VALUE : disk.getUsableSpace());
  }
}
