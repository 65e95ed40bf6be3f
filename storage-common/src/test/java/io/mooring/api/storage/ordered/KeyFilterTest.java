package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.tck.Seeds;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyFilterTest {

  private static final int KEYS = 10_000;

  private final HeapHarness harness = new HeapHarness(HeapHarness.tiny(), false);
  private final EngineConfig config = config();

  /** Filters are begun, walked, filled up and lost with a restart, all while keys come and go. */
  @Test
  void aBatchFindsExactlyTheKeysThatExist() {
    Seeds.run(
        3,
        random -> {
          HeapHarness disks = new HeapHarness(HeapHarness.tiny(), false);
          MvccEngine engine = disks.open(config);
          BitSet exists = new BitSet();
          for (int turn = 1; turn <= 600; turn++) {
            if (turn % 250 == 0) {
              engine.close();
              engine = disks.open(config);
            }
            EngineState state = engine.state();
            long main = state.revision() + 1;
            WriteBatch batch = engine.begin();
            BitSet next = (BitSet) exists.clone();
            for (int sub = 0; sub < 20; sub++) {
              int number = random.nextInt(6 * turn);
              assertThat(batch.latest(key(number), false) != null).isEqualTo(next.get(number));
              if (!next.get(number)) {
                batch.put(new Revision(main, sub), key(number), main, 1, 0, new byte[1]);
                next.set(number);
              } else if (random.nextBoolean()) {
                batch.delete(new Revision(main, sub), key(number));
                next.clear(number);
              }
            }
            if (random.nextInt(10) == 0) {
              batch.discard();
            } else {
              batch.commit(state.appliedIndex() + 1, 1, main, -1);
              exists = next;
            }
          }
          assertThat(((OrderedEngine) engine).filter().usedBytes()).isPositive();
          engine.close();
        });
  }

  @Test
  void afterItsWalkItExcludesNearlyAllAbsentKeysAndNoOther() {
    KeyFilter filter = new KeyFilter(1 << 20, 100);
    try (MvccEngine engine = withEvenKeys();
        Snapshot keys = engine.snapshot()) {
      IntStream.range(0, KEYS / 16).forEach(i -> filter.recordMiss());
      assertThat(filter.hasWork(KEYS)).isTrue();
      filter.advance(keys);
      assertThat(filter.isDefinitelyAbsent(key(2 * KEYS - 1))).as("not walked yet").isFalse();
      for (filter.recordMiss(); filter.hasWork(KEYS); filter.recordMiss()) {
        filter.advance(keys);
      }
    }
    assertThat(IntStream.range(0, KEYS).filter(i -> filter.isDefinitelyAbsent(key(2 * i))))
        .isEmpty();
    assertThat(
            IntStream.range(0, KEYS)
                .filter(i -> !filter.isDefinitelyAbsent(key(2 * i + 1)))
                .count())
        .isLessThan(KEYS / 100);
  }

  @Test
  void noneIsBuiltForFewMissesOrTooManyKeys() {
    KeyFilter filter = new KeyFilter(1 << 10, 100);
    IntStream.range(0, 99).forEach(i -> filter.recordMiss());
    assertThat(filter.hasWork(10)).isFalse();
    IntStream.range(0, KEYS).forEach(i -> filter.recordMiss());
    assertThat(filter.hasWork(10)).isTrue();
    assertThat(filter.hasWork(KEYS)).isFalse();
    assertThat(filter.usedBytes()).isZero();
  }

  private MvccEngine withEvenKeys() {
    MvccEngine engine = harness.open(config);
    WriteBatch batch = engine.begin();
    for (int i = 0; i < KEYS; i++) {
      batch.put(new Revision(2, i), key(2 * i), 2, 1, 0, new byte[1]);
    }
    batch.commit(1, 1, 2, -1);
    return engine;
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(4).putInt(number).array();
  }

  private static EngineConfig config() {
    return EngineConfig.of(
        Path.of("filter"),
        cause -> {
          throw cause;
        },
        new PinRegistry());
  }
}
