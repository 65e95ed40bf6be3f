package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A value that changes in memory reaches no reader and no store, in a slab or on the heap. */
class FlippedRowTest {

  private static final byte[] KEY = {'k'};

  private final HeapStore.Disk disk = new HeapStore.Disk();
  private final List<EngineException> failures = new ArrayList<>();

  @ParameterizedTest
  @CsvSource({
    "10, peek", "10, get", "10, range", "10, write",
    "2000, peek", "2000, get", "2000, range", "2000, write"
  })
  void theEngineStopsWithoutAProofOfDamage(int valueBytes, String use) {
    try (OrderedEngine engine = open()) {
      byte[] value = new byte[valueBytes];
      WriteBatch batch = engine.begin();
      batch.put(new Revision(2, 0), KEY, 2, 1, 0, value);
      batch.commit(1, 1, 2, -1);
      Row row = Objects.requireNonNull(engine.writerOverlay().get(KEY));
      assertThat(row.slab != null).isEqualTo(valueBytes == 10);
      if (row.slab == null) {
        value[0] = 1;
      } else {
        row.slab.bytes.put(row.recordOffset + row.recordLength - 1, (byte) 1);
      }

      if (use.equals("write")) {
        engine.write();
      } else {
        assertThatThrownBy(() -> read(engine, use)).hasMessageContaining("corrupted in memory");
      }

      assertThat(failures)
          .extracting(EngineException::kind)
          .containsExactly(EngineException.Kind.IO);
    }
    try (OrderedEngine reopened = open()) {
      assertThat(reopened.state().appliedIndex()).as("the log has the right value").isZero();
    }
  }

  private static void read(OrderedEngine engine, String use) {
    try (Snapshot snapshot = engine.snapshot();
        VersionCursor keys = snapshot.range(KEY, null, 2)) {
      assertThat(keys.next()).isTrue();
      Object read =
          switch (use) {
            case "peek" -> engine.peek(KEY, 2);
            case "get" -> snapshot.get(KEY, 2, true);
            default -> keys.payload();
          };
      throw new AssertionError("it has returned " + read);
    }
  }

  private OrderedEngine open() {
    EngineConfig config = EngineConfig.of(Path.of("nowhere"), failures::add, new PinRegistry());
    return OrderedEngine.openWithoutThread(
        "heap", config, HeapHarness.tiny(), new HeapStore(disk, false));
  }
}
