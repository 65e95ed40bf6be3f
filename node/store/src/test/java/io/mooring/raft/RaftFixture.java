package io.mooring.raft;

import io.mooring.api.internalpb.Command;
import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogFixture;
import io.mooring.log.LogWriter;
import io.mooring.log.SegmentLog;
import io.mooring.machine.CommandCodec;
import io.mooring.machine.Commands;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.simulated.SimFileStore;
import io.mooring.simulated.SimScheduler;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A Raft driver over a real log, on simulated event loops and a simulated disk, for tests of one
 * member. Clusters are tested in {@code sim.cluster}.
 */
@SuppressWarnings("NullAway.Init") // set by start
final class RaftFixture {

  static final long MEMBER = 22;
  static final long SECOND_NS = 1_000_000_000;

  final SimScheduler scheduler;
  final MemoryAccount memory = new MemoryAccount(64 << 20);
  final SplittableRandom random;
  final SimLoop client;
  SimFileStore store;
  List<Entry> engineImage = List.of();
  long epoch;
  int segmentBytes = 4_096;
  Configuration members = Configuration.of(MEMBER);
  DriverConfig config;

  SimLoop raftLoop;
  SimLoop logLoop;
  FakeMachine machine;
  RaftDriver driver;
  private long storedTerm;
  final List<Message> sent = new ArrayList<>();
  int snapshotLoads;
  final List<Throwable> fatal = new ArrayList<>();
  private final List<SimLoop> memberLoops = new ArrayList<>();

  RaftFixture(long seed) {
    random = new SplittableRandom(seed);
    scheduler = new SimScheduler(random.nextLong());
    store = new SimFileStore(random.nextLong());
    client = scheduler.loop("client");
    config = config(MEMBER);
  }

  /** Settings with small limits, so that a few entries reach some of them. */
  static DriverConfig config(long memberId) {
    RaftLimits limits =
        ConfigBuilder.from(RaftLimits.DEFAULT)
            .with(RaftLimits::maxAppendBytes, 10_000)
            .with(RaftLimits::maxApplyingBytes, 20_000)
            .with(RaftLimits::retainedBytes, 0)
            .build();
    RaftConfig core = new RaftConfig(memberId, 10, 1, true, limits);
    return ConfigBuilder.from(
            DriverConfig.of(Resources.PROCESS, core, 0, 2_000, SECOND_NS / 10, SECOND_NS))
        .with(DriverConfig::retainedEntries, 5)
        .build();
  }

  /** Starts the member on the state of its disk and its engine. */
  Future<View> start() {
    epoch++;
    config = ConfigBuilder.from(config).with(DriverConfig::processEpoch, epoch).build();
    raftLoop = loop("raft");
    logLoop = loop("log");
    SimLoop background = loop("background");
    machine = new FakeMachine(loop("apply"), engineImage, random.nextLong());
    LogConfig logConfig = LogFixture.config(MEMBER, segmentBytes, random.split()::nextLong);
    SegmentLog log = open(logConfig, background);
    Recovery.check(log, machine.engine.state());
    storedTerm = log.hardState().term();
    driver =
        new RaftDriver(
            config,
            memory,
            raftLoop,
            new Recovery(
                new LogWriter(raftLoop, logLoop, log, () -> false), machine.view(), members),
            sent::addAll,
            new FailingSnapshots(),
            (where, cause) -> fatal.add(cause));
    return driver.start(client, machine.listener(driver));
  }

  private SegmentLog open(LogConfig logConfig, SimLoop background) {
    try {
      return SegmentLog.exists(store)
          ? SegmentLog.open(store, logConfig, background, engineImage.size())
          : SegmentLog.create(store, logConfig, background);
    } catch (java.io.IOException e) {
      throw new AssertionError(e);
    }
  }

  RaftFixture serve() {
    Future<View> serving = start();
    scheduler.runUntil(serving::isComplete, 100_000);
    if (serving.failed()) {
      throw new AssertionError(serving.cause());
    }
    if (driver.status().term() <= storedTerm) {
      throw new AssertionError("led again in term " + storedTerm + " (R3)");
    }
    return this;
  }

  /** Kills the process, or the machine with its page cache; only durable state remains. */
  void crash(boolean powerLoss) {
    memberLoops.forEach(SimLoop::kill);
    memberLoops.clear();
    store = powerLoss ? store.crash() : store.kill();
    engineImage = machine.durable();
  }

  Future<Outcome> put(String value) {
    return put(value, scheduler.nowNs() + 60 * SECOND_NS);
  }

  Future<Outcome> put(String value, long deadlineNs) {
    return driver.propose(client, command(value), deadlineNs);
  }

  static Command command(String value) {
    return Commands.put("key", value);
  }

  /** The value of the put in an entry; empty for other entries. */
  static String value(Entry entry) {
    return entry.kind() == Entry.Kind.COMMAND
        ? CommandCodec.decode(entry.data()).getPut().getValue().toStringUtf8()
        : "";
  }

  private SimLoop loop(String name) {
    SimLoop loop = scheduler.loop(name);
    memberLoops.add(loop);
    return loop;
  }

  private final class FailingSnapshots implements SnapshotTransport {
    @Override
    public void send(long memberId, long term) {
      throw new IllegalStateException("a snapshot for member " + memberId + " of no cluster");
    }

    @Override
    public void cancelSends() {}

    @Override
    public Future<Void> load(Loop caller, SnapshotMetadata snapshot) {
      snapshotLoads++;
      Promise<Void> loaded = caller.promise();
      caller.execute(() -> loaded.fail("planted"));
      return loaded.future();
    }

    @Override
    public Future<View> install(Loop caller, SnapshotMetadata snapshot) {
      return Future.failedFuture("no snapshot is loaded");
    }
  }
}
