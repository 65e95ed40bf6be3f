package io.mooring.storage.memory;

import static io.mooring.api.storage.tck.TckAssertions.assertEqualsModel;
import static io.mooring.api.storage.tck.TckStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.tck.ReferenceModel;
import io.mooring.api.storage.tck.TckStore;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryIndexerTest {

  @TempDir Path directory;

  private final List<EngineException> faults = new ArrayList<>();

  /** The values are large, so that a load takes several batches. */
  @Test
  void aCompactedHistoryWithDeletesLoadsWhole() {
    Random random = new Random(1);
    MvccEngine engine = open();
    TckStore data = new TckStore(engine, new ReferenceModel());
    for (int start = 0; start < 4; start++) {
      for (int i = 0; i < 120; i++) {
        byte[] key = bytes("key" + random.nextInt(30));
        data.next();
        if (random.nextInt(3) == 0 && data.batch().latest(key, false) != null) {
          data.delete(key);
        } else {
          data.put(key, 0, new byte[random.nextInt(200_000)]);
        }
        data.commit(i == 40 ? data.revision() : engine.state().compactRevision());
      }
      while (engine.maintain()) {}
      long logicalBytes = engine.state().logicalBytes();
      engine.close();
      engine = open();
      data.reopened(engine);

      assertEqualsModel(engine, data.model());
      assertThat(engine.state().logicalBytes()).isEqualTo(logicalBytes).isGreaterThan(5 << 20);
    }
    engine.close();
    assertThat(faults).isEmpty();
  }

  private MvccEngine open() {
    return new MemoryEngineProvider()
        .open(EngineConfig.of(directory, faults::add, new PinRegistry()));
  }
}
