package io.mooring.api.storage.ordered;

import static io.mooring.api.storage.tck.TckAssertions.assertEqualsModel;
import static io.mooring.api.storage.tck.TckStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.tck.ReferenceModel;
import io.mooring.api.storage.tck.Seeds;
import io.mooring.api.storage.tck.TckStore;
import io.mooring.api.testing.Volume;
import io.mooring.api.util.Buffers;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Stores change their layout, crash and compact, and keep exactly the rows that they need. */
class ValueLayoutTest {

  private static final ValueLayout SEPARATE = ValueLayout.separateFrom(0, 0);
  private static final String VALUE = "v".repeat(500);

  private final List<EngineException> faults = new ArrayList<>();
  private HeapStore.Disk disk = new HeapStore.Disk();
  private HeapStore store;
  private OrderedEngine engine;
  private TckStore data;

  /** Opens what a crash would leave. */
  private void restart(ValueLayout layout) {
    disk = disk.copy();
    store = new HeapStore(disk, false);
    EngineConfig config = EngineConfig.of(Path.of("layouts"), faults::add, new PinRegistry());
    engine = OrderedEngine.openWithoutThread("heap", config, HeapHarness.tiny(), layout, store);
    if (data == null) {
      data = new TckStore(engine, new ReferenceModel());
    } else {
      data.reopened(engine);
    }
  }

  private void putKeys(int count) {
    for (int i = 0; i < count; i++) {
      data.put("key" + i, VALUE).commit();
    }
    engine.sync();
  }

  /** Compacts at a put of a new key, so that only live versions are needed. */
  private long compactAll() {
    data.put("last" + data.revision(), VALUE).commit(data.revision());
    return data.revision();
  }

  private void reclaim(long revision) {
    for (int step = 0; engine.reclaimedRevision() < revision; step++) {
      assertThat(step).as("steps; faults: %s", faults).isLessThan(1_000);
      engine.write();
    }
    while (engine.maintain()) {}
  }

  private int storedFormat() {
    return store.view().get(Space.META, StoreMeta.KEY).getInt(Integer.BYTES);
  }

  @Test
  void aSeparateValueIsStoredOnce() {
    restart(SEPARATE);
    putKeys(50);
    putKeys(50);
    reclaim(compactAll());

    assertThat(store.view().get(Space.LATEST, bytes("key7")).remaining()).isLessThan(30);
    assertThat(store.size(Space.HISTORY)).isEqualTo(51);
    assertEqualsModel(engine, data.model());
  }

  @Test
  void theFormatChangesWhenAStoreGrowsLarge() {
    restart(ValueLayout.separateFrom(10, 0));
    putKeys(9);
    assertThat(storedFormat()).isEqualTo(2);
    putKeys(10);
    assertThat(storedFormat()).isEqualTo(3);
  }

  @Test
  void aStoreThatIsLargeAlreadyKeepsItsFormatUntilAsked() {
    restart(ValueLayout.INLINE);
    putKeys(20);
    restart(ValueLayout.separateFrom(10, 0));
    putKeys(40);
    assertThat(storedFormat()).isEqualTo(2);

    restart(SEPARATE);
    putKeys(30);
    assertThat(storedFormat()).isEqualTo(3);
    assertEqualsModel(engine, data.model());
  }

  @Test
  void aStoreOfMediumSizePrunesAndSeparatesOnlyLargeValues() {
    restart(new ValueLayout(10, 1_000, 0));
    putKeys(50);
    data.put("large", VALUE.repeat(5)).commit();
    reclaim(compactAll());
    putKeys(50);

    assertThat(storedFormat()).isEqualTo(3);
    assertThat(store.size(Space.BASE)).as("copies of replaced versions").isZero();
    assertThat(store.view().get(Space.LATEST, bytes("key7")).remaining()).isGreaterThan(500);
    assertThat(store.view().get(Space.LATEST, bytes("large")).remaining()).isLessThan(30);
    assertEqualsModel(engine, data.model());
  }

  @Test
  void aStoreOfMediumSizeKeepsItsFormatUntilItGrowsLarge() {
    restart(ValueLayout.INLINE);
    putKeys(20);
    restart(new ValueLayout(10, 30, 0));
    putKeys(29);
    assertThat(storedFormat()).isEqualTo(2);

    putKeys(30);
    assertThat(storedFormat()).isEqualTo(3);
  }

  @Test
  void aMissingValueIsReportedAsDamage() {
    restart(SEPARATE);
    putKeys(5);
    reclaim(compactAll());
    try (StoreTxn txn = store.begin()) {
      txn.delete(Space.HISTORY, RevisionKey.floor(2));
      txn.commit(Long.MAX_VALUE);
    }
    try (Snapshot snapshot = engine.snapshot()) {
      assertThatThrownBy(() -> snapshot.get(bytes("key0"), Long.MAX_VALUE, true))
          .hasMessageContaining("at revision 2.0 is missing");
    }
    assertThat(faults)
        .extracting(EngineException::kind)
        .containsExactly(EngineException.Kind.CORRUPT);
  }

  @Test
  void aCrashAfterAnyStepOfPruningLeavesNoRowAndCountsNoneTwice() {
    for (int steps = 0; steps < 5; steps++) {
      disk = new HeapStore.Disk();
      data = null;
      restart(SEPARATE);
      for (int i = 0; i < 6_000; i++) {
        data.put("key" + i % 10, "v");
      }
      long revision = compactAll();
      engine.sync();
      for (int i = 0; i < steps; i++) {
        engine.write();
      }
      restart(SEPARATE);
      reclaim(revision);

      assertThat(store.size(Space.HISTORY)).isEqualTo(11);
      assertThat(engine.state().logicalBytes()).isEqualTo(liveBytes());
    }
  }

  /** A copy-on-write store needs a free page for each, also when its disk is full. */
  @Test
  void aTransactionPrunesFewScatteredRows() {
    restart(SEPARATE);
    putKeys(4_000);
    for (int i = 0; i < 4_000; i += 2) {
      data.put("key" + i, "v").commit();
    }
    engine.sync();
    long revision = compactAll();
    while (engine.reclaimedRevision() < revision && faults.isEmpty()) {
      long before = store.size(Space.HISTORY);
      engine.write();
      assertThat(before - store.size(Space.HISTORY)).isLessThan(400);
    }
    assertThat(store.size(Space.HISTORY)).isEqualTo(4_001);
  }

  @Test
  void layoutsMayChangeAtAnyCrash() {
    Seeds.run(
        Volume.of(5, 40),
        random -> {
          disk = new HeapStore.Disk();
          data = null;
          for (int start = 0; start < 8; start++) {
            restart(
                start < 2 || random.nextBoolean()
                    ? ValueLayout.INLINE
                    : ValueLayout.separateFrom(0, 20));
            assertEqualsModel(engine, data.model());
            for (int left = random.nextInt(80); left > 0; left--) {
              change(random);
            }
            assertEqualsModel(engine, data.model());
          }
          reclaim(compactAll());
          assertEqualsModel(engine, data.model());
          assertThat(engine.state().logicalBytes()).isEqualTo(liveBytes());
          assertThat(store.size(Space.BASE) + store.size(Space.DEAD)).isZero();
          assertOnlyLiveVersionsInHistory();
        });
  }

  private void change(Random random) {
    data.next();
    for (int left = random.nextInt(4); left >= 0; left--) {
      byte[] key = bytes("key" + random.nextInt(40));
      if (random.nextInt(3) == 0 && data.batch().latest(key, false) != null) {
        data.delete(key);
      } else {
        byte[] value = new byte[random.nextInt(random.nextInt(9) == 0 ? 3_000 : 60)];
        random.nextBytes(value);
        data.put(key, random.nextInt(2), value);
      }
    }
    long wanted = random.nextInt(10) == 0 ? Math.max(1, data.revision() - random.nextInt(9)) : -1;
    data.commit(Math.max(engine.state().compactRevision(), wanted));
    if (random.nextBoolean()) {
      engine.write();
    }
  }

  private long liveBytes() {
    long sum = 0;
    try (Snapshot snapshot = engine.snapshot();
        VersionCursor all = snapshot.range(Row.NO_BYTES, null, Long.MAX_VALUE)) {
      while (all.next()) {
        sum += all.key().remaining() + all.payload().remaining();
      }
    }
    return sum;
  }

  private void assertOnlyLiveVersionsInHistory() {
    VersionSlot slot = new VersionSlot();
    RecordCodec codec = new RecordCodec("test");
    try (Snapshot snapshot = engine.snapshot();
        StoreCursor history = store.view().cursor(Space.HISTORY)) {
      while (history.next()) {
        codec.decode(history.value(), slot);
        assertThat(snapshot.get(Buffers.toArray(slot.key), Long.MAX_VALUE, false))
            .extracting(Version::modRevision, Version::modSub)
            .containsExactly(slot.main, slot.sub);
      }
    }
  }
}
