package io.mooring.api.storage.tck;

import static io.mooring.api.storage.tck.TckAssertions.assertChanges;
import static io.mooring.api.storage.tck.TckAssertions.assertEqualsModel;
import static io.mooring.api.storage.tck.TckAssertions.assertGet;
import static io.mooring.api.storage.tck.TckAssertions.assertPeek;
import static io.mooring.api.storage.tck.TckAssertions.assertRange;
import static io.mooring.api.storage.tck.TckAssertions.assertReader;
import static io.mooring.api.storage.tck.TckAssertions.assertState;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests long random sequences of operations, comparing everything observable with the model along
 * the way.
 */
abstract class MetamorphicCases extends CorruptionCases {

  private static final int STEPS = Integer.getInteger("tck.steps", Volume.of(150, 300));
  private static final List<Table> TABLES = List.of(Table.values());

  private record OpenSnapshot(Snapshot snapshot, ReferenceModel.Commit commit) {}

  @Test
  @Covers({"M1", "M2", "M5", "S15"})
  void randomOperations() {
    Seeds.run(
        3,
        random -> {
          reopenEmpty();
          new RandomRun(random, false).run();
        });
  }

  @Test
  @Covers({"S9", "S15"})
  void randomOperationsWithRestartsAndCrashes() {
    Seeds.run(
        3,
        random -> {
          reopenEmpty();
          new RandomRun(random, true).run();
        });
  }

  /** Engines count large ranges without walking them, so this needs more keys than other cases. */
  @Test
  void countsAtOldRevisionsOfALargeStore() {
    Seeds.run(
        3,
        random -> {
          reopenEmpty();
          for (int step = 0; step < 120; step++) {
            for (int i = 0; i < 100; i++) {
              byte[] key = numberedKey(random);
              store.next();
              if (random.nextInt(4) == 0 && store.model().aliveAt(key, Long.MAX_VALUE) != null) {
                store.delete(key);
              } else {
                store.put(key, 0, key);
              }
            }
            long compacted = store.model().last().compactRevision();
            store.commit(step % 50 == 49 ? store.revision() - 3_000 : compacted);
            maintainAll();
            if (step == 70) {
              reopen();
            }
            assertCountAtAnOldRevision(random);
          }
        });
  }

  private void assertCountAtAnOldRevision(Random random) {
    long oldest = Math.max(1, store.model().last().compactRevision());
    long revision = Math.max(oldest, store.revision() - random.nextInt(4_000));
    byte[] from = random.nextBoolean() ? new byte[0] : numberedKey(random);
    byte[] to = random.nextBoolean() ? null : numberedKey(random);
    try (Snapshot snapshot = engine().snapshot()) {
      assertThat(snapshot.count(from, to, revision))
          .as("count at %d of %d", revision, store.revision())
          .isEqualTo(store.model().range(from, to, revision).size());
    }
  }

  private static byte[] numberedKey(Random random) {
    return TckStore.bytes("k" + random.nextInt(6_000));
  }

  private final class RandomRun {
    private final Random random;
    private final boolean restarts;
    private final Deque<OpenSnapshot> openSnapshots = new ArrayDeque<>();
    private PinRegistry.Pin pin;

    RandomRun(Random random, boolean restarts) {
      this.random = random;
      this.restarts = restarts;
    }

    void run() {
      for (int step = 0; step < STEPS; step++) {
        writeBatch();
        readSomething();
        randomMaintenance();
        if (restarts && random.nextInt(STEPS / 10) == 0) {
          restart();
        }
      }
      release();
      reclaimTo(store.model().last().compactRevision());
      assertEqualsModel(engine(), store.model());
    }

    private void writeBatch() {
      for (int requests = random.nextInt(4); requests > 0; requests--) {
        store.next();
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
          writeChange();
        }
        if (random.nextInt(6) == 0) {
          compareReads(store.batch(), store.revision());
        }
      }
      if (random.nextInt(3) == 0) {
        Table table = TABLES.get(random.nextInt(TABLES.size()));
        byte[] key = randomKey();
        if (random.nextInt(3) == 0) {
          store.noRow(table, key);
        } else {
          store.row(table, key, randomPayload());
        }
      }
      long compact = store.model().last().compactRevision();
      if (random.nextInt(40) == 0) {
        compact = Math.max(compact, store.revision() - random.nextInt(30));
      }
      store.commit(compact);
    }

    /**
     * Writes one change. A key changes at most once per main revision, which the server enforces
     * for requests.
     */
    private void writeChange() {
      byte[] key = randomKey();
      for (ReferenceModel.Change sibling :
          store.model().changes(store.revision(), store.revision())) {
        if (Arrays.equals(sibling.key(), key)) {
          return;
        }
      }
      if (store.model().aliveAt(key, Long.MAX_VALUE) != null && random.nextInt(3) == 0) {
        store.delete(key);
      } else {
        store.put(key, random.nextInt(3), randomPayload());
      }
    }

    private void readSomething() {
      assertState(engine(), store.model());
      try (Snapshot snapshot = engine().snapshot()) {
        compareReads(snapshot, snapshot.state().revision());
      }
      long low = Math.max(1, store.model().last().compactRevision());
      assertPeek(engine(), store.model(), randomKey(), randomBetween(low, store.revision()));
    }

    private void compareReads(VersionReader reader, long revision) {
      long low = Math.max(1, reader.state().compactRevision());
      assertGet(reader, store.model(), randomKey(), randomBetween(low, revision));
      byte[] to = random.nextInt(4) == 0 ? null : randomKey();
      assertRange(reader, store.model(), randomKey(), to, randomBetween(low, revision));
      assertRange(reader, store.model(), randomKey(), to, Long.MAX_VALUE);
      long from = randomBetween(Math.max(low, revision - 20), revision);
      assertChanges(reader, store.model(), from, randomBetween(from, revision));
    }

    private void randomMaintenance() {
      switch (random.nextInt(30)) {
        case 0 -> openSnapshots.add(new OpenSnapshot(engine().snapshot(), store.model().last()));
        case 1 -> {
          OpenSnapshot oldest = openSnapshots.poll();
          if (oldest != null) {
            assertReader(oldest.snapshot, store.model(), oldest.commit);
            oldest.snapshot.close();
          }
        }
        case 2 -> engine().sync();
        case 3 -> {
          if (pin == null) {
            long low = Math.max(1, store.model().last().compactRevision());
            pin = pins.pin(randomBetween(low, store.revision()), "life", Long.MAX_VALUE);
          } else {
            try (Snapshot snapshot = engine().snapshot()) {
              long revision = randomBetween(pin.revision(), store.revision());
              assertRange(snapshot, store.model(), new byte[0], null, revision);
              assertChanges(snapshot, store.model(), pin.revision(), store.revision());
            }
            pin.close();
            pin = null;
          }
        }
        default -> engine().maintain();
      }
    }

    private void restart() {
      release();
      if (random.nextBoolean()) {
        reopen();
      } else {
        crashAndReopen();
      }
      assertEqualsModel(engine(), store.model());
    }

    private void release() {
      openSnapshots.forEach(one -> one.snapshot.close());
      openSnapshots.clear();
      if (pin != null) {
        pin.close();
        pin = null;
      }
    }

    private long randomBetween(long low, long high) {
      return low + random.nextInt((int) (high - low + 1));
    }

    /**
     * Returns one of a small set of keys, so that operations often collide. Some long keys differ
     * only in their last bytes.
     */
    private byte[] randomKey() {
      int number = random.nextInt(40);
      byte[] key = new byte[number % 10 == 9 ? 600 : 1 + number % 4];
      key[key.length - 1] = (byte) (number * 13);
      return key;
    }

    private byte[] randomPayload() {
      byte[] payload = new byte[random.nextInt(50) == 0 ? 20_000 : random.nextInt(40)];
      random.nextBytes(payload);
      return payload;
    }
  }
}
