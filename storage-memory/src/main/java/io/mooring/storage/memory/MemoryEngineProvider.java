package io.mooring.storage.memory;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.HeapLimit;
import io.mooring.api.storage.transfer.TransferSource;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Provides the {@code memory} engine. */
public final class MemoryEngineProvider implements EngineProvider, TransferSource.Provider {

  /** Creates the provider. Called by {@link java.util.ServiceLoader}. */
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

  @Override
  public MvccEngine openReadOnly(EngineConfig config) {
    return MemoryEngine.openReadOnly(config);
  }

  /** Ignores any problems with the files and leaves them for {@link #open} to report. */
  @Override
  public @Nullable TransferSource oversizedStore(EngineConfig config) {
    try {
      for (Path file : new CheckpointFiles(config.directory(), new CheckpointDisk()).list()) {
        try {
          Checkpoint newest = Checkpoint.measure(file);
          return newest.heapBytes() > defaultQuotaBytes(config.heapBytes()) ? newest : null;
        } catch (EngineException e) {
          if (e.kind() != EngineException.Kind.CORRUPT) {
            return null;
          }
        }
      }
      return null;
    } catch (IOException e) {
      return null;
    }
  }
}
