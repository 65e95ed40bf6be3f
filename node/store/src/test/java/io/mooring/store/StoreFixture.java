package io.mooring.store;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.HealthWarnings;
import io.mooring.base.Limits;
import io.mooring.base.MemoryLedger;
import io.mooring.base.Resources;
import io.mooring.damage.HashMismatch;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseTiming;
import io.mooring.log.LogFixture;
import io.mooring.log.SegmentLog;
import io.mooring.machine.Commands;
import io.mooring.machine.View;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.DriverConfig;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.read.ReaderPool;
import io.mooring.simulated.SimFileStore;
import io.mooring.simulated.SimScheduler;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The only voter of a cluster, on simulated loops, up to the stage before its tasks. It takes no
 * snapshots. Clusters are tested in {@code sim.cluster}.
 */
final class StoreFixture implements AutoCloseable {

  static final long SECOND_NS = 1_000_000_000;

  private static final long MEMBER = 1;
  private static final long MAX_STEPS = 100_000;
  private static final EngineListener ENGINE_MUST_WORK =
      cause -> {
        throw cause;
      };

  final SimScheduler scheduler = new SimScheduler(1);

  /** The views that the network was told to follow. */
  final List<View> followed = new ArrayList<>();

  final ReplicatedStore store;
  private final Loop client = scheduler.loop("client");
  private final MvccEngine engine;

  /** Returns when the store leads. */
  StoreFixture(Path directory) throws IOException {
    PinRegistry pins = new PinRegistry();
    engine =
        new MemoryEngineProvider()
            .open(EngineConfig.of(directory, ENGINE_MUST_WORK, pins).withSyncs(false));
    Loop threads = scheduler.loop("threads");
    SegmentLog log =
        SegmentLog.create(
            new SimFileStore(1),
            LogFixture.config(MEMBER, 1 << 16, new SplittableRandom(1)::nextLong),
            threads);
    InitialEntries.bootstrap(log, Commands.found(MEMBER));
    Environment environment = environment(threads, new Storage(engine, log, pins));
    store =
        new RestoredStore(environment, config()).buildStore(scheduler.loop("raft"), new Alone());
    await(store.raft().start(client, store.apply()));
  }

  /** Runs the loops until the command is applied. */
  void apply(Command command) {
    await(store.raft().propose(client, command, Long.MAX_VALUE));
  }

  @Override
  public void close() {
    engine.close();
  }

  private void await(Future<?> future) {
    scheduler.runUntil(future::isComplete, MAX_STEPS);
    if (future.failed()) {
      throw new AssertionError(future.cause());
    }
  }

  private static Environment environment(Loop loop, Storage storage) {
    return new Environment(
        new Environment.Threads(role -> loop, Runnable::run, loop::execute, new BusyReaders()),
        Clock.of(loop),
        new Environment.Memory(
            new MemoryLedger(1L << 30), 1 << 24, () -> ClusterCapacity.UNLIMITED),
        storage,
        storage,
        new HealthWarnings(),
        (where, cause) -> {
          throw new AssertionError(where, cause);
        });
  }

  private static StoreConfig config() {
    RaftConfig core = new RaftConfig(MEMBER, 10, 1, true, RaftLimits.DEFAULT);
    return new StoreConfig(
        DriverConfig.of(Resources.PROCESS, core, 1, 1 << 20, SECOND_NS / 10, SECOND_NS),
        SECOND_NS,
        LeaseTiming.of(SECOND_NS),
        new SpaceQuota(1L << 30, 0),
        new StoreConfig.Retention(0, 0, false),
        Limits.REQUEST_BYTES,
        SECOND_NS,
        Limits.LARGE_DELETE_KEYS,
        Limits.SNAPSHOT_SEND_RATE_BYTES);
  }

  private record Storage(MvccEngine engine, SegmentLog log, PinRegistry pins)
      implements Environment.Storage, StateComparison.StoreMetadata, EngineDirectories {

    private static final DiskSpaceMonitor.Disk EMPTY_DISK =
        new DiskSpaceMonitor.Disk(1L << 40, 1L << 40);

    @Override
    public @Nullable Configuration joining() {
      return null;
    }

    @Override
    public EngineDirectories engineDirectories() {
      return this;
    }

    @Override
    public MvccEngine openEngine(Path empty, EngineListener listener, long storeBytes) {
      throw new UnsupportedOperationException();
    }

    @Override
    public EngineListener successorListener() {
      return ENGINE_MUST_WORK;
    }

    @Override
    public DiskSpaceMonitor.Disk engineDisk() {
      return EMPTY_DISK;
    }

    @Override
    public DiskSpaceMonitor.Disk logDisk() {
      return EMPTY_DISK;
    }

    @Override
    public boolean isInherited() {
      return false;
    }

    @Override
    public void confirm(long index) {}

    @Override
    public HashMismatch storedHashMismatch() {
      return HashMismatch.NONE;
    }

    @Override
    public void store(HashMismatch dispute) {}

    @Override
    public long freeBytes() {
      return EMPTY_DISK.freeBytes();
    }

    @Override
    public Path live() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Path prepareNext() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void markComplete(EntryId last) {}

    @Override
    public void switchToNext() {}

    @Override
    public void remove(Path directory) {}
  }

  private static final class BusyReaders implements ReaderPool.Reporting {
    @Override
    public boolean offer(Runnable task) {
      return false;
    }

    @Override
    public void reportFailuresTo(BiConsumer<MvccEngine, Throwable> receiver) {}
  }

  private final class Alone implements Peers {
    @Override
    public void updateMembers(View view) {
      followed.add(view);
    }

    @Override
    public void connect(RaftDriver messages, SnapshotSink snapshots) {}

    @Override
    public void send(List<Message> messages) {}

    @Override
    public void send(long memberId, long term, SnapshotSource source) {}

    @Override
    public void cancelSends() {}

    @Override
    public boolean sendForRepair(long memberId, SnapshotSource source) {
      return false;
    }

    @Override
    public Future<Boolean> receive(Loop caller, Message.InstallSnapshot snapshot) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Future<CompareResponse> compare(long memberId, CompareRequest request, long timeoutNs) {
      throw new UnsupportedOperationException();
    }
  }
}
