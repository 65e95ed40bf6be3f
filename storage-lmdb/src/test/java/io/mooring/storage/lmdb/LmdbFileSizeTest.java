package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LmdbFileSizeTest {

  private static final int BATCHES = 30;
  private static final int BATCH_KEYS = 1_000;
  private static final byte[] RECORD = new byte[900];

  @TempDir Path directory;

  /** By default a store of this size keeps them with their keys, too, which makes lists faster. */
  @ParameterizedTest
  @CsvSource({"separate, 1, 1.25", "auto, 2, 3"})
  void theLayoutDecidesHowOftenTheRecordsOfARegistryAreStored(
      String layout, double least, double most) {
    EngineConfig config =
        EngineConfig.of(directory, failure -> {}, new PinRegistry(), 0, 1L << 30)
            .withSyncs(false)
            .withOptions(Map.of("value-layout", layout));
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
      assertThat((double) engine.stats().diskBytes() / dataBytes).isBetween(least, most);
    }
  }
}
