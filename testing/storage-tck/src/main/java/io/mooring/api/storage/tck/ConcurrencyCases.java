package io.mooring.api.storage.tck;

import static io.mooring.api.storage.tck.TckStore.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.testing.Covers;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests readers on other threads during commits, compaction and space reclamation. The small tables
 * are tested separately, because their rows have no revisions, so a read cannot use a revision to
 * exclude newer rows.
 */
abstract class ConcurrencyCases extends MetamorphicCases {

  private static final int KEYS = 60;
  private static final int COMMITS = 1_500;

  @Test
  @Covers({"S14", "M11", "P6"})
  @Timeout(300)
  void snapshotsAreConsistentDuringWritesAndCompaction() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    AtomicLong reads = new AtomicLong();
    ExecutorService readers = Executors.newFixedThreadPool(3);
    try {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        long seed = 47L + i;
        running.add(readers.submit(() -> readUntil(done, new Random(seed), reads)));
      }
      try {
        writeRevisions(new Random(53), reads);
      } finally {
        done.set(true);
      }
      for (Future<?> reader : running) {
        join(reader);
      }
      assertThat(reads.get()).as("snapshots read meanwhile").isPositive();
    } finally {
      readers.shutdownNow();
    }
  }

  /** A member has one reader thread per CPU, and each holds a snapshot. */
  @Test
  void burstsOfSnapshotsUseNothingUp() {
    store.put("key", "value").commit();
    for (int burst = 0; burst < 20; burst++) {
      List<Snapshot> snapshots = new ArrayList<>();
      try {
        while (snapshots.size() < 400) {
          snapshots.add(engine().snapshot());
        }
        assertThat(snapshots)
            .allMatch(open -> open.get(bytes("key"), store.revision(), true) != null);
      } finally {
        snapshots.forEach(Snapshot::close);
      }
    }
    assertThat(engine().stats().openSnapshots()).isZero();
  }

  @Test
  @Covers("M11")
  @Timeout(300)
  void smallTablesBelongToTheirSnapshot() throws Exception {
    AtomicBoolean done = new AtomicBoolean();
    ExecutorService readers = Executors.newFixedThreadPool(4);
    try {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        running.add(readers.submit(() -> readRows(done)));
      }
      try {
        for (int i = 0; i < COMMITS; i++) {
          long index = store.model().last().appliedIndex() + 1;
          store.row(Table.META, bytes("index"), bytes("" + index)).commit();
          engine().maintain();
          if (i % 10 == 9) {
            engine().sync();
          }
        }
      } finally {
        done.set(true);
      }
      for (Future<?> reader : running) {
        join(reader);
      }
    } finally {
      readers.shutdownNow();
    }
  }

  private void readRows(AtomicBoolean done) {
    while (!done.get()) {
      try (Snapshot snapshot = engine().snapshot()) {
        byte[] row = snapshot.tableGet(Table.META, bytes("index"));
        if (row != null) {
          assertThat(row).isEqualTo(bytes("" + snapshot.state().appliedIndex()));
        }
      }
    }
  }

  private static void join(Future<?> reader) throws InterruptedException {
    try {
      reader.get();
    } catch (ExecutionException e) {
      throw new AssertionError("a reader failed", e.getCause());
    }
  }

  /**
   * Each revision r changes five keys, using r as the value of each put, and writes r to the row
   * "revision".
   */
  private void writeRevisions(Random random, AtomicLong reads) {
    for (int i = 0; i < COMMITS || (reads.get() < 50 && i < COMMITS * 100); i++) {
      store.next();
      for (int j = 0; j < 5; j++) {
        byte[] key = bytes("key" + (j * KEYS / 5 + random.nextInt(KEYS / 5)));
        boolean alive = store.model().aliveAt(key, Long.MAX_VALUE) != null;
        if (alive && random.nextInt(4) == 0) {
          store.delete(key);
        } else {
          store.put(key, 0, bytes("" + store.revision()));
        }
      }
      store.row(Table.META, bytes("revision"), bytes("" + store.revision()));
      long compact = store.model().last().compactRevision();
      store.commit(i % 20 == 19 ? Math.max(compact, store.revision() - 15) : compact);
      engine().maintain();
      if (i % 300 == 299) {
        engine().sync();
      }
    }
  }

  private Object readUntil(AtomicBoolean done, Random random, AtomicLong reads) {
    long lastRevision = 0;
    while (!done.get()) {
      try (Snapshot snapshot = engine().snapshot()) {
        EngineState state = snapshot.state();
        assertThat(state.revision())
            .as("revisions never fall")
            .isGreaterThanOrEqualTo(lastRevision);
        lastRevision = state.revision();
        if (lastRevision > 1) {
          checkSnapshot(snapshot, state, random);
        }
        reads.incrementAndGet();
      }
    }
    return null;
  }

  private static void checkSnapshot(Snapshot snapshot, EngineState state, Random random) {
    assertThat(snapshot.tableGet(Table.META, bytes("revision")))
        .isEqualTo(bytes("" + state.revision()));
    long low = Math.max(2, state.compactRevision());
    long at = low + random.nextInt((int) (state.revision() - low + 1));
    long newest = 0;
    long found = 0;
    try (VersionCursor cursor = snapshot.range(new byte[0], null, at)) {
      while (cursor.next()) {
        found++;
        assertThat(TckAssertions.copy(cursor.payload()))
            .isEqualTo(bytes("" + cursor.modRevision()));
        newest = Math.max(newest, cursor.modRevision());
        Version same = snapshot.get(TckAssertions.copy(cursor.key()), at, true);
        assertThat(same.modRevision()).isEqualTo(cursor.modRevision());
      }
    }
    assertThat(newest).isLessThanOrEqualTo(at);
    assertThat(snapshot.count(new byte[0], null, at)).isEqualTo(found);
    assertThat(snapshot.count(new byte[0], null, Long.MAX_VALUE)).isEqualTo(state.keyCount());
    try (ChangeCursor changes = snapshot.changes(at, state.revision())) {
      for (long main = at; main <= state.revision(); main++) {
        for (int sub = 0; sub < 5; sub++) {
          assertThat(changes.next()).isTrue();
          assertThat(changes.modRevision()).isEqualTo(main);
          assertThat(changes.modSub()).isEqualTo(sub);
        }
      }
      assertThat(changes.next()).isFalse();
    }
  }
}
