package io.mooring.storage.memory;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.HeapLimit;

/** Opens the memory engine. */
public final class MemoryEngineProvider implements EngineProvider {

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

  @Override
  public long defaultQuotaBytes(long maxHeapBytes) {
    return new HeapLimit(maxHeapBytes).fullBytes();
  }

  @Override
  public MvccEngine open(EngineConfig config) {
    return MemoryEngine.open(
        config, config.syncs() ? new CheckpointDisk() : CheckpointDisk.withoutSyncs());
  }
}
