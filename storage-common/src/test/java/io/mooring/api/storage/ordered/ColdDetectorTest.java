package io.mooring.api.storage.ordered;

import static io.mooring.api.storage.ordered.ColdDetector.COLD_PERIOD_NS;
import static io.mooring.api.storage.ordered.ColdDetector.SLOW_READS_UNTIL_COLD;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store is cold while many of its reads are slow. The test sets the clock. */
class ColdDetectorTest {

  private static final long FAST_NS = 5_000;
  private static final long DISK_NS = 100_000;

  private long nowNs;
  private int preloads;
  private final ColdDetector detector = new ColdDetector(() -> nowNs, () -> preloads++);

  private void read(int count, long tookNs, int valueBytes) {
    for (int i = 0; i < count; i++) {
      long beganNs = nowNs;
      nowNs += tookNs;
      detector.record(beganNs, valueBytes);
    }
  }

  @Test
  void aStoreIsColdUntilASecondAfterItsSlowReads() {
    read(SLOW_READS_UNTIL_COLD - 1, DISK_NS, 0);
    assertThat(detector.isCold()).isFalse();
    read(1, DISK_NS, 0);
    assertThat(detector.isCold()).isTrue();

    nowNs += COLD_PERIOD_NS / 2;
    read(SLOW_READS_UNTIL_COLD, DISK_NS, 0);
    nowNs += COLD_PERIOD_NS - 1;
    assertThat(detector.isCold()).isTrue();
    nowNs++;
    assertThat(detector.isCold()).isFalse();
    assertThat(preloads).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 6, 7, 100})
  void moreThanOneReadInEightMustBeSlow(int fastReadsBetween) {
    for (int i = 0; i < 1_000; i++) {
      read(1, DISK_NS, 0);
      read(fastReadsBetween, FAST_NS, 0);
    }
    assertThat(detector.isCold()).isEqualTo(fastReadsBetween < 7);
  }

  @Test
  void pausesOfManyThreadsDoNotMakeAStoreCold() {
    for (int pause = 0; pause < 100; pause++) {
      read(64, 50_000_000, 0);
      read(1_000, FAST_NS, 0);
    }
    assertThat(preloads).isZero();
  }

  @Test
  void largeValuesMayTakeLonger() {
    read(SLOW_READS_UNTIL_COLD, 1_000_000, 1 << 20);
    assertThat(detector.isCold()).isFalse();
    read(SLOW_READS_UNTIL_COLD, 10_000_000, 1 << 20);
    assertThat(detector.isCold()).isTrue();
  }

  /** On the clock of this engine, everything that is timed is slow. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEngineTimesOnlyTheReadsThatReachItsStore(boolean byBatch) {
    EngineConfig config =
        EngineConfig.of(
            Path.of("cold"),
            cause -> {
              throw cause;
            },
            new PinRegistry());
    try (OrderedEngine engine =
        OrderedEngine.open(
            "heap",
            config,
            OrderedProfile.eager(1 << 20),
            ValueLayout.INLINE,
            new HeapStore(new HeapStore.Disk(), true),
            false,
            () -> nowNs += DISK_NS)) {
      WriteBatch batch = engine.begin();
      for (int i = 0; i < SLOW_READS_UNTIL_COLD; i++) {
        batch.put(new Revision(2, i), key(i), 2, 1, 0, new byte[1]);
      }
      batch.commit(1, 1, 2, -1);
      readAll(engine, byBatch);
      assertThat(engine.isCold()).isFalse();
      assertThat(nowNs).as("the clock was not read").isZero();

      engine.sync();
      engine.maintain();
      assertThat(engine.writerOverlay().size()).isZero();
      readAll(engine, byBatch);
      assertThat(engine.isCold()).isTrue();
    }
  }

  private static void readAll(OrderedEngine engine, boolean byBatch) {
    WriteBatch batch = engine.begin();
    try (Snapshot snapshot = engine.snapshot()) {
      VersionReader reader = byBatch ? batch : snapshot;
      for (int i = 0; i < SLOW_READS_UNTIL_COLD; i++) {
        assertThat(reader.get(key(i), Long.MAX_VALUE, true)).isNotNull();
      }
    }
    batch.discard();
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }
}
