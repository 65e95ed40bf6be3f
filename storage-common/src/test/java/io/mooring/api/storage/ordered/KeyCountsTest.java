package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.tck.Seeds;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Compares the counts of random ranges with a walk over their keys. */
class KeyCountsTest {

  private static final int KEYS = 2_000;

  @Test
  void everyRangeHasAsManyKeysAsAWalkFinds() {
    Seeds.run(
        4,
        random -> {
          HeapHarness harness = new HeapHarness(HeapHarness.tiny(), false);
          EngineConfig config = config();
          MvccEngine engine = harness.open(config);
          for (int turn = 0; turn < 400; turn++) {
            write(engine, random, turn % 100 < 70, turn % 150 > 120);
            for (int steps = random.nextInt(4); steps > 0; steps--) {
              engine.maintain();
            }
            if (turn == 200) {
              engine.close();
              engine = harness.open(config);
            }
            compare(engine, random);
          }
          while (engine.maintain()) {
            compare(engine, random);
          }
          assertThat(count(engine, new byte[0], null)).isEqualTo(engine.state().keyCount());
          engine.close();
        });
  }

  @Test
  void maintenanceIsNeededUntilTheCountsAreComplete() {
    try (MvccEngine engine = new HeapHarness(HeapHarness.tiny(), false).open(config())) {
      WriteBatch batch = engine.begin();
      for (int i = 0; i < 100; i++) {
        batch.put(new Revision(2, i), key(i), 2, 1, 0, new byte[1]);
      }
      batch.commit(1, 1, 2, -1);
      engine.sync();

      assertThat(engine.needsMaintenance()).isTrue();
      while (engine.maintain()) {
        assertThat(engine.needsMaintenance()).isTrue();
      }
      engine.maintain(); // adds a checkpoint
      assertThat(engine.needsMaintenance()).isFalse();
    }
  }

  @Test
  void aStepDividesAGrownPartSeveralTimes() {
    assertThat(stepsToCount(40_000, 10)).isBetween(9, 11);
  }

  @Test
  void aStepReadsAFewMegabytesOfLargeValues() {
    assertThat(stepsToCount(400, 100_000)).isBetween(7, 11);
  }

  /** Dividing such a part walked a million tombstones, and held the apply thread for 0.5 s. */
  @Test
  void keysThatComeBackAfterALargeDeleteDoNotAllFallIntoOnePart() {
    int keys = 40_000;
    try (MvccEngine engine = new HeapHarness(HeapHarness.tiny(), false).open(config())) {
      WriteBatch batch = engine.begin();
      for (int i = 0; i < keys; i++) {
        batch.put(new Revision(2, i), key(i), 2, 1, 0, new byte[1]);
      }
      EngineState state = batch.commit(1, 1, 2, -1);
      KeyCounts counts = KeyCounts.none(512);
      try (Snapshot full = engine.snapshot()) {
        while (counts.hasWork(state)) {
          counts = counts.advance(full);
        }
      }
      KeyCounts.Editor delete = new KeyCounts.Editor(counts);
      IntStream.range(0, keys).forEach(i -> delete.add(key(i), -1));
      KeyCounts.Editor puts = new KeyCounts.Editor(delete.freeze());
      IntStream.range(0, keys / 20).forEach(i -> puts.add(key(20 * i), 1));

      assertThat(puts.freeze().hasWork(state)).isFalse();
    }
  }

  /** Returns after how many steps a store that began empty has divided its new keys into parts. */
  private static int stepsToCount(int keys, int valueBytes) {
    try (MvccEngine engine = new HeapHarness(HeapHarness.tiny(), false).open(config())) {
      KeyCounts.Editor editor;
      try (Snapshot empty = engine.snapshot()) {
        editor = new KeyCounts.Editor(KeyCounts.none(512).advance(empty));
      }
      WriteBatch batch = engine.begin();
      byte[] value = new byte[valueBytes];
      for (int i = 0; i < keys; i++) {
        byte[] key = key(i);
        batch.put(new Revision(2, i), key, 2, 1, 0, value);
        editor.add(key, 1);
      }
      batch.commit(1, 1, 2, -1);
      int steps = 0;
      try (Snapshot full = engine.snapshot()) {
        for (KeyCounts counts = editor.freeze(); counts.hasWork(full.state()); steps++) {
          counts = counts.advance(full);
        }
      }
      return steps;
    }
  }

  private static EngineConfig config() {
    return EngineConfig.of(
        Path.of("counts"),
        cause -> {
          throw cause;
        },
        new PinRegistry());
  }

  /** Writes up to 40 changes in a few revisions; mostly new keys, or mostly deletes. */
  private static void write(MvccEngine engine, Random random, boolean grows, boolean compacts) {
    long index = engine.state().appliedIndex() + 1;
    long main = engine.state().revision();
    WriteBatch batch = engine.begin();
    for (int i = random.nextInt(8); i >= 0; i--) {
      main++;
      for (int sub = 0; sub <= random.nextInt(5); sub++) {
        byte[] key = key(random);
        var latest = batch.latest(key, false);
        if (latest == null || random.nextInt(10) < (grows ? 8 : 2)) {
          long create = latest == null ? main : latest.createRevision();
          long version = latest == null ? 1 : latest.version() + 1;
          batch.put(new Revision(main, sub), key, create, version, 0, key);
        } else {
          batch.delete(new Revision(main, sub), key);
        }
      }
    }
    long compact =
        Math.max(engine.state().compactRevision(), compacts ? main - 1 - random.nextInt(200) : -1);
    batch.commit(index, 1, main, Math.max(-1, compact));
  }

  private static void compare(MvccEngine engine, Random random) {
    try (Snapshot snapshot = engine.snapshot()) {
      long oldest = Math.max(1, snapshot.state().compactRevision());
      long newest = snapshot.state().revision();
      for (int i = 0; i < 4; i++) {
        byte[] from = random.nextInt(4) == 0 ? new byte[0] : key(random);
        byte[] to = random.nextInt(4) == 0 ? null : key(random);
        long age = random.nextInt(random.nextBoolean() ? 60 : 600);
        long at = random.nextInt(3) == 0 ? Long.MAX_VALUE : Math.max(oldest, newest - age);
        assertThat(snapshot.count(from, to, at))
            .as("%s to %s at %d of %d", Arrays.toString(from), Arrays.toString(to), at, newest)
            .isEqualTo(walk(snapshot, from, to, at));
      }
    }
  }

  private static long count(MvccEngine engine, byte[] from, byte @Nullable [] to) {
    try (Snapshot snapshot = engine.snapshot()) {
      return snapshot.count(from, to, Long.MAX_VALUE);
    }
  }

  private static long walk(Snapshot snapshot, byte[] from, byte @Nullable [] to, long at) {
    if (to != null && Arrays.compareUnsigned(from, to) >= 0) {
      return 0;
    }
    long count = 0;
    try (VersionCursor cursor = snapshot.range(from, to, at)) {
      while (cursor.next()) {
        count++;
      }
    }
    return count;
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(4).putInt(number).array();
  }

  /** Keys of different lengths, some of which begin with others. */
  private static byte[] key(Random random) {
    byte[] whole = ByteBuffer.allocate(4).putInt(random.nextInt(KEYS) * 2_000_003).array();
    return Arrays.copyOf(whole, 2 + random.nextInt(3));
  }
}
