package io.mooring.storage.lmdb;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.api.storage.ordered.OrderedProfile;
import io.mooring.api.storage.ordered.OrderedStore;
import io.mooring.api.storage.ordered.ValueLayout;
import java.nio.file.Path;
import java.util.List;

/** Provides the {@code lmdb} engine. */
public final class LmdbEngineProvider implements EngineProvider {

  private static final int FORMAT_VERSION = 1;

  /**
   * The overlay, which buffers changes until they are merged into LMDB, gets up to 1/8 of the heap,
   * and the caches get at most 1/16, because LMDB relies on the OS page cache.
   */
  private static final int HEAP_DIVISOR = 8;

  /**
   * Reading from the OS page cache is nearly as fast as a heap cache hit, so 1/4 of the cache
   * budget is enough.
   */
  private static final int CACHE_DIVISOR = 4;

  private static final EngineOption<Long> MAP_BYTES =
      EngineOption.bytes(
          "map-bytes",
          "size of the memory map, which is the maximum store size (default: 1TiB; 1GiB on"
              + " Windows)",
          LmdbStore.MIN_MAP_BYTES,
          64L << 40);

  private static final EngineOption<Boolean> READ_AHEAD =
      EngineOption.bool(
          "read-ahead",
          "enable OS read-ahead (default: enabled until the store exceeds half of RAM)");

  @Override
  public String name() {
    return "lmdb";
  }

  @Override
  public int formatVersion() {
    return FORMAT_VERSION;
  }

  @Override
  public List<EngineOption<?>> supportedOptions() {
    return List.of(OrderedProfile.CACHE_BYTES, ValueLayout.OPTION, MAP_BYTES, READ_AHEAD);
  }

  @Override
  public boolean shrinksFiles() {
    return false;
  }

  /**
   * Loads the native library early. Binding LMDB's native functions generates code, which takes a
   * quarter of the total startup time.
   */
  @Override
  public void warmUp() {
    LmdbNativeLibrary.load();
  }

  @Override
  public FileCheck checkFiles(Path directory) {
    return new PageCheck(directory, null);
  }

  @Override
  public MvccEngine open(EngineConfig config) {
    LmdbNativeLibrary.load();
    LmdbStore store =
        LmdbStore.open(
            config.directory(),
            config.option(MAP_BYTES).orElse(LmdbStore.DEFAULT_MAP_BYTES),
            config.option(READ_AHEAD).orElse(true),
            PortableProxy.best());
    if (config.option(READ_AHEAD).isEmpty()) {
      store.limitReadAhead(ReadAheadLimit.forMemory(config.directory()));
    }
    return OrderedEngine.open(name(), config, profile(config), ValueLayout.of(config), store);
  }

  @Override
  public MvccEngine openReadOnly(EngineConfig config) {
    LmdbNativeLibrary.load();
    OrderedStore store = LmdbStore.openReadOnly(config.directory());
    return OrderedEngine.openWithoutThread(
        name(), config, profile(config), ValueLayout.of(config), store);
  }

  private static OrderedProfile profile(EngineConfig config) {
    long heapShare = config.heapBytes() / HEAP_DIVISOR;
    return OrderedProfile.lazy(
        config
            .option(OrderedProfile.CACHE_BYTES)
            .orElse(Math.min(config.cacheBytes() / CACHE_DIVISOR, heapShare / 2)),
        Math.min(OrderedProfile.LAZY_OVERLAY_BYTES, heapShare));
  }
}
