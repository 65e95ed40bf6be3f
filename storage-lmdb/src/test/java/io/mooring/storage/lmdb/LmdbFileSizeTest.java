package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LmdbFileSizeTest {

  private static final int BATCHES = 30;
  private static final int BATCH_KEYS = 1_000;
  private static final byte[] RECORD = new byte[900];

  @TempDir Path directory;

  @Test
  void theRecordsOfARegistryAreStoredOnce() {
    EngineConfig config =
        EngineConfig.of(directory, failure -> {}, new PinRegistry(), 0, 1L << 30).withSyncs(false);
    try (MvccEngine engine = new LmdbEngineProvider().open(config)) {
      for (int main = 2; main < 2 + BATCHES; main++) {
        WriteBatch batch = engine.begin();
        for (int sub = 0; sub < BATCH_KEYS; sub++) {
          byte[] key = ByteBuffer.allocate(8).putInt(sub).putInt(main).array();
          batch.put(new Revision(main, sub), key, main, 1, 0, RECORD);
        }
        batch.commit(main, 1, main, -1);
      }
      engine.defragment(); // waits until all rows are merged

      long dataBytes = engine.state().logicalBytes();
      assertThat(engine.stats().diskBytes()).isBetween(dataBytes, dataBytes * 5 / 4);
    }
  }
}
