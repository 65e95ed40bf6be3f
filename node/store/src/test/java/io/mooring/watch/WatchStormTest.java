package io.mooring.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.testing.Covers;
import io.mooring.apply.DeleteCause;
import io.mooring.apply.EventBatch;
import io.mooring.base.MemoryLedger;
import io.mooring.base.Resources;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** After a reconnect every client comes at once, and wants what it has missed. */
class WatchStormTest {

  private static final int WATCHERS = 50_000;
  private static final int PER_STREAM = 10_000;
  private static final int KEYS = 2_000;
  private static final int MANY = 100_000;
  private static final int MISSED = 3_000;
  private static final int WRITTEN_MEANWHILE = 200;

  @TempDir Path directory;
  private int worlds;

  @Test
  @Covers("O3")
  void fiftyThousandWatchersOfThePastShareReadsAndDelayNoWrite() {
    HubWorld world = world();
    world.compacts = false;
    write(world, MISSED);
    world.sim.advance(1_000_000_000);
    FakeWatchStream current = new FakeWatchStream(Integer.MAX_VALUE);
    world.client.execute(() -> create(world.hub.open(current), HubWorld.ALL_KEYS, 0));
    world.sim.runReady();
    int before = world.history.size();
    long readsBefore = world.reads;

    List<FakeWatchStream> streams = new ArrayList<>();
    for (int i = 0; i < WATCHERS / PER_STREAM; i++) {
      FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
      streams.add(stream);
      world.client.execute(() -> createMany(world.hub.open(stream)));
    }
    for (int i = 0; i < WRITTEN_MEANWHILE; i++) {
      world.apply.execute(() -> world.writeBatch(1, KEYS));
      // A few turns for all loops; catching up may use only some of them.
      for (int step = 0; step < 40; step++) {
        world.sim.step();
      }
    }
    // Writes are not delayed, and a synced watcher gets their events while the others catch up.
    current.take(Integer.MAX_VALUE);
    int received = events(current);
    assertThat(received).isGreaterThan((world.history.size() - before) / 2);
    assertThat(world.batchesDropped).isZero();

    while (world.hub.syncedCount() < WATCHERS + 1) {
      world.sim.advance(20_000_000);
    }
    assertThat(world.reads - readsBefore).as("reads are shared").isLessThan(500);
    long[] expected = new long[KEYS];
    for (HubWorld.Change change : world.history) {
      expected[Integer.parseInt(change.key().toStringUtf8().substring(1))]++;
    }
    long[] delivered = new long[KEYS];
    for (FakeWatchStream stream : streams) {
      stream.take(Integer.MAX_VALUE);
      stream.taken().stream()
          .flatMap(response -> response.getEventsList().stream())
          .forEach(event ->
              delivered[Integer.parseInt(event.getKv().getKey().toStringUtf8().substring(1))]++);
    }
    for (int key = 0; key < KEYS; key++) {
      assertThat(delivered[key]).as("key %d", key).isEqualTo(expected[key] * (WATCHERS / KEYS));
    }
  }

  @Test
  @Tag("gate")
  void aWatcherFarBehindYieldsToWritersAndStillCatchesUp() {
    int aloneMs = catchUpMs(0);
    assertThat(catchUpMs(1)).isLessThan(2 * aloneMs);
    assertThat(catchUpMs(10)).isBetween(3 * aloneMs, 8 * aloneMs);
    // These writers would outrun a watcher that always made its longest pause.
    assertThat(catchUpMs(60)).isBetween(3 * aloneMs, 10 * aloneMs);
  }

  @Test
  @Covers("O10")
  void onlyTheWatchersOfALargeDeletedRangeReadHistory() {
    HubWorld world = world();
    KeyRange deleted = KeyRange.ofPrefix(ByteString.copyFromUtf8("a/"));
    world.reader.pause(1_000_000_000);
    world.client.execute(() -> {
      WatchSession session = world.hub.open(new FakeWatchStream(Integer.MAX_VALUE));
      for (String prefix : List.of("", "a/b", "a0", "b")) {
        create(session, KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)), 0);
      }
      RangeTombstoneEngine preview = new RangeTombstoneEngine(world.engine);
      preview.begin().commit(1, 1, 2, -1);
      View after = View.of(preview);
      assertThat(world.hub.offer(new EventBatch(1, after, List.of(), deleted, DeleteCause.UNKNOWN)))
          .isTrue();
    });
    world.sim.runReady();

    assertThat(world.hub.revision()).isEqualTo(2);
    assertThat(world.hub.syncedCount()).isEqualTo(2);
  }

  /** Returns how long a watcher needs for 30,000 revisions, if a read of 1,000 takes 4 ms. */
  private int catchUpMs(int writesPerMs) {
    HubWorld world = world();
    world.compacts = false;
    while (world.revision < 30_000) {
      world.apply.execute(() -> world.writeBatch(1_000, KEYS));
      world.sim.runReady();
    }
    world.reader.slowDown(() -> 4_000_000);
    FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
    world.client.execute(() -> create(world.hub.open(stream), HubWorld.ALL_KEYS, 1));
    int ms = 0;
    for (; world.hub.syncedCount() == 0 && ms < 2_000; ms++) {
      for (int i = 0; i < writesPerMs; i++) {
        world.apply.execute(() -> world.writeBatch(1, KEYS));
      }
      world.sim.advance(1_000_000);
    }
    stream.take(Integer.MAX_VALUE);
    assertThat(events(stream)).isEqualTo(world.history.size());
    return ms;
  }

  /** Some clients create all their watchers on one stream, most of them for different keys. */
  @Test
  @Timeout(60) // takes seconds; an algorithm with quadratic cost would take much longer
  @Tag("gate")
  void aHundredThousandWatchersOfOneStream() {
    HubWorld world = world();
    world.compacts = false;
    write(world, 10);
    FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
    WatchSession[] opened = new WatchSession[1];
    world.client.execute(() -> opened[0] = world.hub.open(stream));
    world.sim.runReady();
    WatchSession session = opened[0];
    ByteString zero = ByteString.copyFrom(new byte[1]);
    for (int i = 0; i < MANY; i++) {
      ByteString key = HubWorld.key(i);
      ByteString end = i % 2 == 0 ? ByteString.EMPTY : key.concat(zero);
      long start = i % 3;
      world.client.execute(() -> create(session, KeyRange.of(key, end), start));
      if (i % 1_000 == 0) {
        world.sim.runReady();
      }
    }
    world.sim.advance(1_000_000_000);
    assertThat(world.hub.syncedCount()).isEqualTo(MANY);
    stream.take(Integer.MAX_VALUE);
    stream.taken().clear();

    int before = world.history.size();
    write(world, 100);
    world.sim.advance(1_000_000_000);
    stream.take(Integer.MAX_VALUE);
    // Each key has exactly one watcher, of the key itself or of a range that contains only this
    // key.
    assertThat(events(stream)).isEqualTo(world.history.size() - before);

    for (long id = 0; id < MANY; id++) {
      long canceled = id;
      world.client.execute(() -> session.cancel(canceled));
    }
    world.sim.runReady();
    assertThat(world.hub.watcherCount()).isZero();
  }

  private HubWorld world() {
    WatchLimits limits =
        WatchLimits.of(
            Resources.PROCESS,
            new MemoryLedger(Resources.PROCESS.heapBytes()),
            1 << 20,
            600_000_000_000L);
    return new HubWorld(11, directory.resolve("world-" + worlds++), limits);
  }

  private static void write(HubWorld world, int count) {
    for (int i = 0; i < count; i++) {
      world.apply.execute(() -> world.writeBatch(1, KEYS));
      world.sim.runReady();
    }
  }

  private static int events(FakeWatchStream stream) {
    return stream.taken().stream().mapToInt(response -> response.getEventsCount()).sum();
  }

  private static void createMany(WatchSession session) {
    for (int i = 0; i < PER_STREAM; i++) {
      create(session, KeyRange.of(HubWorld.key(i % KEYS), ByteString.EMPTY), 1);
    }
  }

  private static void create(WatchSession session, KeyRange range, long start) {
    session.create(HubWorld.watch(0, range, start));
  }
}
