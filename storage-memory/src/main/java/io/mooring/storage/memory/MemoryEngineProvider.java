package io.mooring.storage.memory;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;

/** Opens the memory engine. */
public final class MemoryEngineProvider implements EngineProvider {

  /** Heap use of a server with an empty store, with some reserve. */
  private static final long SERVER_BYTES = 32L << 20;

  /** For {@link java.util.ServiceLoader}. */
  public MemoryEngineProvider() {}

  @Override
  public String name() {
    return MemoryEngine.NAME;
  }

  @Override
  public int formatVersion() {
    return 1;
  }

  /**
   * Two fifths of the heap that the server itself does not need. The rest is for deletes, which
   * must stay possible and add a row each until the next compaction (half of the store when all
   * keys are small), for responses (a quarter of the heap) and for requests.
   */
  @Override
  public long defaultQuotaBytes(long maxHeapBytes) {
    return Math.max(maxHeapBytes / 8, (maxHeapBytes - SERVER_BYTES) / 5 * 2);
  }

  @Override
  public MvccEngine open(EngineConfig config) {
    return MemoryEngine.open(
        config, config.syncs() ? new CheckpointDisk() : CheckpointDisk.withoutSyncs());
  }
}
