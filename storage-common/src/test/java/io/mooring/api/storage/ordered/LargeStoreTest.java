package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The engine with more data than fits into memory. */
class LargeStoreTest {

  private static final byte[] PAYLOAD = {1};

  private static OrderedEngine open() {
    EngineConfig config =
        EngineConfig.of(
            Path.of("transfer"),
            cause -> {
              throw cause;
            },
            new PinRegistry());
    return OrderedEngine.openWithoutThread(
        "heap", config, OrderedProfile.eager(1 << 20), new HeapStore(new HeapStore.Disk(), true));
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }

  @Test
  void loadedKeysLeaveTheHeap() {
    int batchKeys = 5_000;
    try (OrderedEngine engine = open()) {
      for (int first = 0; first < 5 * batchKeys; first += batchKeys) {
        WriteBatch batch = engine.begin();
        for (int i = first; i < first + batchKeys; i++) {
          batch.seed(new Revision(2, i), key(i), 2, 1, 0, PAYLOAD);
        }
        batch.commit(0, 0, 3, 3);
        assertThat(engine.writerOverlay().size()).isEqualTo(batchKeys);
      }
    }
  }

  /** One transaction of the writer merges only a part of each such commit. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeriesOfLargeCommitsDoesNotFillTheHeap(boolean eager) {
    int batchKeys = 3_000;
    EngineConfig config =
        new EngineConfig(
            Path.of("large"),
            cause -> {
              throw cause;
            },
            new PinRegistry(),
            1 << 20,
            128 << 10,
            1_000);
    OrderedProfile profile = eager ? HeapHarness.eager() : HeapHarness.tiny();
    try (OrderedEngine engine =
        OrderedEngine.open("heap", config, profile, new HeapStore(new HeapStore.Disk(), true))) {
      for (int commit = 1; commit <= 5; commit++) {
        WriteBatch batch = engine.begin();
        assertThat(engine.writerOverlay().size()).isLessThan(batchKeys / 10);
        for (int i = 0; i < batchKeys; i++) {
          batch.put(
              new Revision(commit + 1, i), key(commit * batchKeys + i), commit + 1, 1, 0, PAYLOAD);
        }
        batch.commit(commit, 1, commit + 1, -1);
      }
    }
  }
}
