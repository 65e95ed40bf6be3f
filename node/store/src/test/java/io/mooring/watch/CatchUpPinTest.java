package io.mooring.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryLedger;
import io.mooring.base.Resources;
import io.mooring.simulated.ConfigBuilder;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compaction does not remove what a watcher that catches up still needs, for a limited time. */
class CatchUpPinTest {

  private static final long SECOND_NS = 1_000_000_000;

  @TempDir private Path directory;
  private HubWorld world;

  @BeforeEach
  void writeHistory() {
    world =
        new HubWorld(
            7,
            directory,
            WatchLimits.of(
                Resources.PROCESS,
                new MemoryLedger(Resources.PROCESS.heapBytes()),
                1 << 20,
                600 * SECOND_NS));
    write(200);
    assertThat(world.compactRevision).as("the seed compacts").isPositive();
  }

  @Test
  void compactionWhileCatchingUpLosesNoEvent() {
    FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
    long start = world.compactRevision;
    world.client.execute(() -> {
      WatchSession session = world.hub.open(stream);
      session.create(HubWorld.watch(1, HubWorld.ALL_KEYS, start));
      // Compact between the creation of the watcher and its first read.
      world.compactNext = world.revision;
      world.writeBatch(1, 4);
      assertThat(world.compactRevision).isGreaterThan(start);
    });
    world.sim.advance(SECOND_NS);
    stream.take(Integer.MAX_VALUE);
    List<Long> seen = new ArrayList<>();
    for (WatchResponse response : stream.taken()) {
      assertThat(response.getCompactRevision()).isZero();
      response.getEventsList().forEach(event -> seen.add(event.getKv().getModRevision()));
    }
    List<Long> expected =
        world.history.stream()
            .map(HubWorld.Change::revision)
            .filter(revision -> revision >= start)
            .toList();
    assertThat(seen).isEqualTo(expected);
    assertThat(world.pins.count()).as("pins after catching up").isZero();
  }

  @Test
  @Covers("P15")
  void compactionWhileCatchingUpLosesNoPreviousValue() {
    world = new HubWorld(7, directory.resolve("short slices"), shortSlices());
    world.compacts = false;
    write(100);
    FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
    WatchSpec spec = new WatchSpec(1, HubWorld.ALL_KEYS, 20, false, false, true, false, false);
    world.client.execute(() -> {
      world.hub.open(stream).create(spec);
      world.compactNext = world.revision;
      world.writeBatch(1, 4);
    });
    world.sim.advance(SECOND_NS);
    WatchChecker checker = check(stream, spec);
    assertThat(checker.canceled()).isFalse();
  }

  @Test
  @Covers({"P11", "W6"})
  void aQueuedReadKeepsItsHistoryWhenTheSharedPinIsReleased() {
    world = new HubWorld(7, directory.resolve("queued"), shortSlices());
    world.compacts = false;
    write(100);
    List<Runnable> queued = new ArrayList<>();
    world.queuedReads = queued;
    FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
    WatchSpec spec = HubWorld.watch(1, HubWorld.ALL_KEYS, 20);
    world.client.execute(() -> world.hub.open(stream).create(spec));
    world.sim.advance(CatchUpPin.MAX_STALL_NS + SECOND_NS);
    assertThat(queued).hasSize(1);
    // A second watcher makes the hub look at its pin.
    world.client.execute(() ->
        world.hub.open(new FakeWatchStream(9)).create(HubWorld.watch(1, HubWorld.ALL_KEYS, 90)));
    world.sim.runReady();
    world.compactNext = world.revision;
    write(1);
    world.queuedReads = null;
    queued.forEach(world.reader::execute);
    world.sim.advance(SECOND_NS);
    check(stream, spec);
    assertThat(stream.taken().get(1).getEvents(0).getKv().getModRevision()).isEqualTo(20);
    assertThat(stream.taken())
        .filteredOn(WatchResponse::getCanceled)
        .allMatch(canceled -> canceled.getCompactRevision() == world.compactRevision);
    assertThat(world.pins.count()).isZero();
  }

  private static WatchLimits shortSlices() {
    return ConfigBuilder.from(
            WatchLimits.of(
                Resources.PROCESS,
                new MemoryLedger(Resources.PROCESS.heapBytes()),
                1 << 20,
                600 * SECOND_NS))
        .with(WatchLimits::maxSliceRevisions, 3)
        .build();
  }

  private void write(int batches) {
    for (int i = 0; i < batches; i++) {
      world.apply.execute(() -> world.writeBatch(1, 4));
      world.sim.runReady();
    }
  }

  private WatchChecker check(FakeWatchStream stream, WatchSpec spec) {
    WatchChecker checker = new WatchChecker(world, "watcher", spec);
    stream.take(Integer.MAX_VALUE);
    stream.taken().forEach(checker::accept);
    checker.finish();
    return checker;
  }

  /** After any failure of a read, even an Error, its watchers must not wait for ever. */
  @Test
  void aReadThatFailsWithAnErrorIsTriedAgain() {
    MvccEngine real = world.engine;
    AtomicInteger errors = new AtomicInteger(3);
    world.engine =
        (MvccEngine)
            Proxy.newProxyInstance(
                MvccEngine.class.getClassLoader(),
                new Class<?>[] {MvccEngine.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("snapshot") && errors.getAndDecrement() > 0) {
                    throw new StackOverflowError("planted");
                  }
                  return method.invoke(real, arguments);
                });
    FakeWatchStream stream = new FakeWatchStream(Integer.MAX_VALUE);
    long start = world.compactRevision;
    world.apply.execute(() -> world.writeBatch(1, 4));
    world.sim.runReady();
    world.client.execute(() -> {
      world.hub.open(stream).create(HubWorld.watch(1, HubWorld.ALL_KEYS, start));
    });
    world.sim.advance(SECOND_NS);
    stream.take(Integer.MAX_VALUE);
    assertThat(errors.get()).isNegative();
    assertThat(stream.taken().stream().mapToLong(WatchResponse::getEventsCount).sum()).isPositive();
    assertThat(world.hub.isIdle()).isTrue();
  }

  @Test
  void thePinOfAnUnchangedPositionIsReleased() {
    CatchUpPin pin = new CatchUpPin(world.pins);
    long start = world.revision;
    pin.moveTo(world.engine, start, 0);
    assertThat(world.pins.lowest()).isEqualTo(start - 1);
    pin.moveTo(world.engine, start, 20 * SECOND_NS);
    assertThat(world.pins.lowest()).isEqualTo(start - 1);
    pin.moveTo(world.engine, start, CatchUpPin.MAX_STALL_NS);
    assertThat(world.pins.count()).isZero();
  }

  @Test
  void thePinFollowsAPositionBelowTheCompactRevision() {
    CatchUpPin pin = new CatchUpPin(world.pins);
    long start = world.revision - 20;
    pin.moveTo(world.engine, start, 0);
    world.compactNext = world.revision;
    world.writeBatch(1, 4);
    pin.moveTo(world.engine, start + 10, 20 * SECOND_NS);
    assertThat(world.pins.lowest()).isEqualTo(start + 9);
    pin.moveTo(world.engine, start + 15, 40 * SECOND_NS);
    assertThat(world.pins.lowest()).isEqualTo(start + 14);
    assertThat(world.pins.count()).isEqualTo(1);
    pin.moveTo(world.engine, CatchUpPin.NO_POSITION, 41 * SECOND_NS);
    assertThat(world.pins.count()).isZero();
  }

  @Test
  void deletedHistoryCannotBePinned() {
    world.compactNext = world.revision;
    world.writeBatch(1, 4);
    CatchUpPin pin = new CatchUpPin(world.pins);
    pin.moveTo(world.engine, 2, 0);
    assertThat(world.pins.count()).isZero();
  }

  @Test
  void aBrokenPinIsNotExtended() {
    CatchUpPin pin = new CatchUpPin(world.pins);
    long start = world.revision - 20;
    pin.moveTo(world.engine, start, 0);
    world.pins.expire(CatchUpPin.MAX_STALL_NS + 1);
    world.compactNext = world.revision;
    world.writeBatch(1, 4);
    pin.moveTo(world.engine, start + 1, CatchUpPin.MAX_STALL_NS + 2);
    assertThat(world.pins.count()).isZero();
  }
}
