package io.mooring.sim.cluster;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.ApplyDriver;
import io.mooring.auth.SimpleTokens;
import io.mooring.base.ChunkPool;
import io.mooring.base.HealthWarnings;
import io.mooring.base.Limits;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.damage.Corruption;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.diagnostics.SlowRequestLog;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseTiming;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.SegmentLog;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.outage.GuardedPrefix;
import io.mooring.raft.CommittedBatch;
import io.mooring.raft.DriverConfig;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.Recovery;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.service.KvService;
import io.mooring.service.LeaseService;
import io.mooring.service.Proposer;
import io.mooring.service.ServiceFactory;
import io.mooring.service.ServiceLimits;
import io.mooring.service.WatchService;
import io.mooring.service.leader.LeaderClient;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.mooring.store.Environment;
import io.mooring.store.ReplicatedStore;
import io.mooring.store.RestoredStore;
import io.mooring.store.StoreConfig;
import io.mooring.store.StoreTasks;
import io.mooring.verify.StoreVerifier;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One process of a member: the production {@link ReplicatedStore} in a simulated {@link
 * Environment}, and the services above it. {@link ReferenceStore} checks the outcomes of its
 * entries.
 */
@SuppressWarnings("NullAway.Init") // open() sets the fields
final class Incarnation {

  static final long CLUSTER_ID = 11;

  private static final long MAX_SCRUB_INTERVAL_NS = 10 * Settings.SECOND;

  final SimulatedMember member;
  final World world;
  final PinRegistry pins = new PinRegistry();

  /**
   * The ledger has a fixed size, so that a seed gives the same result on every host. With these
   * limits, runs reach the watcher limit, and about twenty writes are applied during a large
   * delete.
   */
  private final MemoryLedger ledger =
      new MemoryLedger(
          1L << 30, Map.of(MemoryUse.WATCHERS, 50_000L, MemoryUse.DELETE_PREVIEW, 10_000L));

  final MemoryAccount replyMemory = ledger.account(MemoryUse.REPLIES);
  private final List<SimLoop> loops = new ArrayList<>();

  private final long clockOriginNs;
  final SimLoop raftLoop;
  private final SimLoop logLoop;
  private final SimLoop filesLoop;
  final SimLoop applyLoop;
  private final SimLoop deleteLoop;
  private final SimLoop transferLoop;
  private final SimLoop verifyLoop;
  final SimLoop backgroundLoop;
  private final SimLoop readerLoop;
  private final SimLoop engineLoop;
  private boolean engineFails;
  final SimLoop peerLoop;
  final SimLoop clientLoop;
  final SimulatedCapacity capacity;
  private final SimulatedReaders readers;

  SegmentLog log;
  RestoredStore restored;
  ReplicatedStore store;
  private StoreTasks tasks;
  ApplyDriver apply;
  RaftDriver raft;
  LeaseExpiry leaseExpiry;
  WatchHub hub;
  Proposer proposer;
  KvService kv;
  LeaseService leaseService;
  private ServiceFactory services;
  private boolean verified;

  /** The initial members, if this process bootstraps the cluster. */
  private List<io.mooring.api.etcdserverpb.Member> initialMembers = List.of();

  /**
   * Any flaw exempts this process's responses and state from the checks. It is kept when the store
   * is replaced, because reads can outlive a store.
   */
  Flaw flaw = Flaw.NONE;

  /** Whether a flaw has caused the state hash to differ from that of the committed log. */
  boolean diverged;

  private boolean altersNextPut;

  /** Whether the process has applied every entry that was committed before it started. */
  boolean serving;

  /** Null in a run without regions. */
  @Nullable SimulatedRegion region;

  private boolean stopping;

  Incarnation(SimulatedMember member) {
    this.member = member;
    this.world = member.world;
    this.clockOriginNs = member.nextClockOriginNs();
    raftLoop = createLoop("raft");
    logLoop = createLoop("log");
    filesLoop = createLoop("files");
    applyLoop = createLoop("apply");
    deleteLoop = createLoop("delete");
    transferLoop = createLoop("transfer");
    backgroundLoop = createLoop("background");
    readerLoop = createLoop("reader");
    engineLoop = createLoop("engine");
    peerLoop = createLoop("peer");
    clientLoop = createLoop("client");
    verifyLoop = createLoop("verify");
    capacity = new SimulatedCapacity(this, filesLoop);
    readers = new SimulatedReaders(readerLoop, member.random);
  }

  /** Opens the member's files and joins the cluster. May throw a simulated disk crash. */
  void open() {
    world.trace.recordEvent("member %d starts", member.id);
    resetDiskLatency();
    MvccEngine engine = openStores();
    restored = new RestoredStore(environment(engine), config());
    apply = restored.apply();
    deleteLoop.slowDown(() -> member.random.nextLong(Settings.MS << member.random.nextInt(10)));
    // Lets writes, compactions and Raft snapshots interleave with the steps of a verification.
    verifyLoop.slowDown(() -> member.random.nextLong(100 * Settings.MS));
    if (!world.isObsolete(member)) {
      checkOpenedState(apply.view());
      world.invariants.checkRecoveredState(this);
    }

    SimulatedPeers peers = new SimulatedPeers(this);
    store = restored.buildStore(raftLoop, peers);
    raft = store.raft();
    if (world.regions != null) {
      region = new SimulatedRegion(this, world.regions.apply(member));
    }

    tasks = store.buildTasks(backgroundLoop, null, () -> world.operator.onRemovalDetected(this));
    leaseExpiry = tasks.leases();
    enableGuard();
    tasks.enableDelegation(new SimulatedInstances.Classifier(), peers);
    createServices(peers);

    tasks.start();
    raft.start(clientLoop, this::onCommitted).onSuccess(this::startServing);
    store.start(initialMembers);
    scheduleSync();
    scheduleEngineWrite();
  }

  private Environment environment(MvccEngine engine) {
    SimulatedStorage storage = new SimulatedStorage(this, engine, log, new Listener());
    Executor noPrefetch = task -> {}; // a simulated store is never cold
    return new Environment(
        new Environment.Threads(this::loopOf, noPrefetch, this::readRange, readers),
        Clock.of(backgroundLoop),
        new Environment.Memory(
            ledger, capacity.maxRevisionHeapBytes(), () -> ClusterCapacity.UNLIMITED),
        storage,
        storage,
        new HealthWarnings(),
        this::onFatalError);
  }

  private Loop loopOf(Environment.LoopRole role) {
    return switch (role) {
      case LOG -> logLoop;
      case FILES -> filesLoop;
      case APPLY -> applyLoop;
      case DELETE -> deleteLoop;
      case TRANSFER -> transferLoop;
      case VERIFY -> verifyLoop;
      case PEER -> peerLoop;
    };
  }

  private StoreConfig config() {
    Switches switches = world.settings.switches();
    LeaseTiming leaseTiming =
        ConfigBuilder.from(LeaseTiming.of(Settings.SECOND))
            .with(LeaseTiming::maxCheckpointIntervalNs, 3 * Settings.SECOND)
            .with(LeaseTiming::minCheckpointTtlSeconds, world.minCheckpointTtlSeconds)
            .build();
    int largeDeleteKeys = member.random.nextInt(3) == 0 ? 2 : 1;
    return new StoreConfig(
        driverConfig(),
        Settings.SECOND,
        leaseTiming,
        new SpaceQuota(switches.quotaBytes(), 0),
        new StoreConfig.Retention(switches.retentionNs(), 0, switches.compactionBySpace()),
        Limits.REQUEST_BYTES,
        100 * Settings.MS,
        largeDeleteKeys,
        Limits.SNAPSHOT_SEND_RATE_BYTES);
  }

  private MvccEngine openStores() {
    LogConfig config = member.logConfig();
    try {
      boolean exists = SegmentLog.exists(member.disk);
      if (exists) {
        member.engines.recoverInterruptedSwitch(SegmentLog.lastResetPoint(member.disk, config));
      }
      flaw = member.engines.flaw;
      MvccEngine engine = member.engines.open(member.engines.live(), new Listener(), pins);
      verify(engine);
      log =
          exists
              ? SegmentLog.open(member.disk, config, filesLoop, engine.state().appliedIndex())
              : SegmentLog.create(member.disk, config, filesLoop);
      Recovery.check(log, engine.state());
      if (member.joinConfiguration == null) {
        Command bootstrap =
            member.bootstrapCommand == null ? bootstrapCommand() : member.bootstrapCommand;
        InitialEntries.bootstrap(log, bootstrap);
        initialMembers = exists ? List.of() : bootstrap.getFoundCluster().getMembersList();
      }
      member.onOpen.accept(log);
      return engine;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Command bootstrapCommand() {
    FoundCluster.Builder bootstrap = FoundCluster.newBuilder();
    for (long id = 1; id <= world.settings.voters(); id++) {
      var initialMember = io.mooring.api.etcdserverpb.Member.newBuilder().setID(id);
      bootstrap.addMembers(initialMember.addPeerURLs(World.peerUrl(id)));
    }
    return Command.newBuilder().setFoundCluster(bootstrap).build();
  }

  /**
   * Verifies the store at startup. Some startups treat the store as a large one, which the scrubber
   * verifies while the member serves.
   */
  private void verify(MvccEngine engine) {
    verified = member.verificationDue || world.injector.isStopped() || member.random.nextBoolean();
    if (verified) {
      StoreVerifier.verify(engine);
      member.verificationDue = false;
    } else {
      StoreVerifier.verifyTables(engine);
    }
  }

  /**
   * Checks the state found at startup. If a flawed store passed verification and has the correct
   * hash, its flaw is cleared, so it must pass all other checks.
   */
  private void checkOpenedState(View view) {
    if (flaw != Flaw.NONE && verified && world.reference.matchesStateHash(view)) {
      world.count("damage undone");
      flaw = Flaw.NONE;
      member.engines.flaw = Flaw.NONE;
    }
    checkState(view);
    if (flaw == Flaw.NONE) {
      world.reference.checkContent(member.id, view);
    }
  }

  private void checkState(View view) {
    if (flaw == Flaw.NONE) {
      flaw = member.engines.flaw; // a Raft snapshot may have introduced one
    }
    if (flaw == Flaw.NONE) {
      world.reference.checkPublishedView(member.id, view);
    } else if (!(view.engine() instanceof RangeTombstoneEngine)) {
      diverged = !world.reference.matchesStateHash(view);
    }
  }

  private DriverConfig driverConfig() {
    Settings settings = world.settings;
    RaftLimits limits =
        ConfigBuilder.from(RaftLimits.DEFAULT)
            .with(RaftLimits::maxAppendBytes, 10_000)
            .with(RaftLimits::maxApplyingBytes, 20_000)
            .with(RaftLimits::retainedBytes, settings.retainedBytes())
            .with(RaftLimits::maxMessageBytes, 4_000)
            .with(RaftLimits::maxInflightBytes, 1 << 16)
            .with(RaftLimits::maxInflightMessages, 8)
            .with(RaftLimits::maxWaitingReads, 64)
            .build();
    RaftConfig core = new RaftConfig(member.id, 10, 1, true, limits);
    long epoch = member.random.nextLong();
    return ConfigBuilder.from(
            DriverConfig.of(
                Resources.PROCESS, core, epoch, 1 << 20, 100 * Settings.MS, Settings.SECOND))
        .with(DriverConfig::maxWaiting, 10_000)
        .with(DriverConfig::retainedEntries, settings.retainedEntries())
        .with(DriverConfig::maxRetainedLogBytes, settings.maxRetainedLogBytes())
        .build();
  }

  /** Creates the client-facing services. */
  private void createServices(LeaderClient otherLeader) {
    services =
        new ServiceFactory(
            new ServiceFactory.Settings(
                info(), ServiceLimits.DEFAULT, Settings.SECOND, 2, member.random::nextLong),
            new ServiceFactory.Cluster(
                raft, store.admission(), otherLeader, leaseExpiry, tasks.delegate()),
            new ServiceFactory.Store(apply::view, apply::addEventSink, pins, readers),
            new ServiceFactory.Memory(
                replyMemory,
                new ChunkPool(Limits.REPLY_POOL_BYTES),
                watchLimits(),
                WatchService.Bounds.of(Settings.SECOND),
                ledger.account(MemoryUse.WATCH_RESPONSES)),
            new SimpleTokens(
                ledger.account(MemoryUse.TOKENS), raft, Long.MAX_VALUE, clientLoop::nowNs),
            // Faults cause thousands of slow requests, and test logs have no size limit.
            new ServiceStats(new SlowRequestLog(Long.MAX_VALUE, Long.MAX_VALUE)),
            /* auditLog= */ null);
    ServiceFactory.Core core = services.createCore(clientLoop);
    proposer = core.proposer();
    kv = core.kv();
    leaseService = core.lease();
  }

  /** Leaves the versions empty, because no simulated client asks for them. */
  private MemberInfo info() {
    return new MemberInfo(CLUSTER_ID, member.id, "", "", "", member.engine.name());
  }

  /**
   * Configures the expiry guard so that the few leases of {@link SimulatedInstances} are enough to
   * trigger it.
   */
  private void enableGuard() {
    Settings.Guard guard = world.settings.guard();
    if (guard != Settings.Guard.OFF) {
      boolean guardsAllLeases = guard == Settings.Guard.ALL_LEASES;
      List<GuardedPrefix> prefixes =
          guardsAllLeases ? List.of() : List.of(SimulatedInstances.GUARDED_PREFIX);
      tasks.enableGuard(guardsAllLeases ? 15 : 0, 2, prefixes, new SimulatedInstances.Classifier());
    }
  }

  /** Returns limits that are small enough for runs to reach all of them. */
  private WatchLimits watchLimits() {
    return ConfigBuilder.from(
            WatchLimits.of(Resources.PROCESS, ledger, 1 << 20, 5 * Settings.SECOND))
        .with(WatchLimits::maxQueuedBatches, 4)
        .with(WatchLimits::maxQueuedBytes, 20_000)
        .with(WatchLimits::maxRecentRevisions, 20)
        .with(WatchLimits::maxRecentBytes, 10_000)
        .with(WatchLimits::maxLiveFanOut, 2)
        .with(WatchLimits::deliveriesPerTurn, 3)
        .with(WatchLimits::maxSliceRevisions, 5)
        .with(WatchLimits::maxSliceBytes, 2_000)
        .with(WatchLimits::maxSliceRows, 50)
        .with(WatchLimits::maxRevisionBytes, 300)
        .with(WatchLimits::maxPendingEvents, 20)
        .with(WatchLimits::maxSlicesInFlight, 1)
        .build();
  }

  private void startServing(View view) {
    world.trace.recordEvent("member %d serves, applied %d", member.id, view.appliedIndex());
    serving = true;
    member.hasServed = true;
    hub = services.startHub(clientLoop);
    tasks.serve();
    capacity.startReporting();
    store.scrubber().start(verified, () -> world.count("store verified"));
    scheduleScrub();
    world.injector.onServing(this);
  }

  /** Verifies the store every few seconds instead of once a day. */
  private void scheduleScrub() {
    peerLoop.timer(
        member.random.nextLong(MAX_SCRUB_INTERVAL_NS),
        () -> {
          if (!world.injector.isStopped()) {
            store.scrubber().verifySoon();
            scheduleScrub();
          }
        });
  }

  /**
   * Reads part of a Raft snapshot after a random delay, so that its ranges complete out of order.
   */
  private void readRange(Runnable task) {
    readerLoop.timer(member.random.nextLong(Settings.MS), task);
  }

  /** Syncs the engine at random times, because a real engine decides for itself when to sync. */
  private void scheduleSync() {
    applyLoop.timer(
        world.settings.syncNs() / 2 + member.random.nextLong(world.settings.syncNs()),
        () -> {
          if (!stopping) {
            try {
              apply.view().engine().sync();
              scheduleSync();
            } catch (EngineException e) {
              onFatalError("sync", e);
            }
          }
        });
  }

  /** Runs the ordered engines' background work at random times. */
  private void scheduleEngineWrite() {
    if (member.engine != EngineKind.MEMORY) {
      engineLoop.timer(
          member.random.nextLong(200 * Settings.MS),
          () -> {
            member.engines.write();
            scheduleEngineWrite();
          });
    }
  }

  // Between Raft and the state machine.

  private void onCommitted(CommittedBatch batch) {
    for (int i = 0; i < batch.entries().size(); i++) {
      long index = batch.entries().get(i).index();
      world.onCommitted(this, batch.entries().get(i));
      var reply = batch.replies().get(i);
      if (reply != null) {
        reply
            .promise()
            .future()
            .onSuccess(world.failRunOnException(outcome -> checkOutcome(index, outcome)));
      }
    }
    apply.apply(altersNextPut ? withAlteredPut(batch) : batch);
  }

  /**
   * Makes the state machine apply the next put with a different value than the one in the Raft log,
   * as after a bit flip in memory.
   */
  void diverge() {
    altersNextPut = true;
    flaw = Flaw.DIVERGED;
  }

  private CommittedBatch withAlteredPut(CommittedBatch batch) {
    List<Entry> entries = new ArrayList<>();
    for (Entry entry : batch.entries()) {
      Entry altered = altersNextPut ? BitRot.withOtherValue(entry) : null;
      if (altered != null) {
        altersNextPut = false;
        diverged = true;
        member.engines.flaw = Flaw.DIVERGED;
      }
      entries.add(altered == null ? entry : altered);
    }
    return new CommittedBatch(entries, batch.replies());
  }

  private void checkOutcome(long index, Outcome outcome) {
    if (flaw == Flaw.NONE) {
      world.reference.checkOutcome(member.id, index, outcome);
    }
  }

  /** Checks a view that the state machine has published. */
  void onApplied(View view) {
    world.trace.recordDetail(
        "member %d applied %d, revision %d", member.id, view.appliedIndex(), view.revision());
    if (world.isObsolete(member)) {
      return;
    }
    checkState(view);
    if (view.engine() instanceof RangeTombstoneEngine) {
      world.count("large delete");
    }
    if (view.alarms().noSpace()) {
      world.count("applied under NOSPACE");
    }
    if (tasks.history().spaceCompactions().getAsLong() > 0) {
      world.count("applied after a compaction for space");
    }
  }

  // Failures and shutdown.

  private void onFatalError(String where, Throwable cause) {
    if (engineFails && cause instanceof EngineException && Corruption.provenBy(cause) == null) {
      engineLoop.resume();
      engineLoop.execute(this::crashAfterEngineFault);
    } else {
      world.onFatalError(member, where, cause);
    }
  }

  /**
   * If corruption could explain a task's failure, treats the failure as fatal and returns true.
   * {@link World} handles disk failures.
   */
  private boolean handleCorruptionFailure(String where, RuntimeException failure) {
    boolean explained = flaw == Flaw.LOST_DATA && !(failure instanceof LogException);
    if (explained) {
      onFatalError(where, failure);
    }
    return explained;
  }

  private void crashAfterEngineFault() {
    world.countFault("engine failed");
    world.crash(member, member.random.nextBoolean());
  }

  /** Kills all event loops of the process. */
  void kill() {
    loops.forEach(SimLoop::kill);
  }

  /**
   * Checks that the process holds no resources for clients after all clients have left (W7, S14).
   */
  void checkNoLeaks() {
    String who = member.toString();
    ReferenceStore.that(hub.watcherCount() == 0, "W7 watchers left at " + who);
    ReferenceStore.that(hub.streamCount() == 0, "W7 streams left at " + who);
    ReferenceStore.that(pins.count() == 0, "pins left at " + who + ": " + pins.lowest());
    ReferenceStore.that(replyMemory.usedBytes() == 0, "reply bytes left at " + who);
    long snapshots = apply.view().engine().stats().openSnapshots();
    ReferenceStore.that(snapshots == 0, "S14 engine snapshots left at " + who);
  }

  /** Stops the process gracefully, as on a signal. A leader first transfers leadership. */
  Future<?> stop(Loop caller) {
    stopping = true;
    serving = false;
    if (region != null) {
      region.ping(); // announces the shutdown
    }
    var _ = tasks.delegate().releaseAll(caller);
    tasks.stop();
    Future<?> stopped =
        store
            .transferLeadership(caller)
            .onSuccess(successor -> successor.ifPresent(id -> world.count("hand-over at a stop")))
            .transform(ended -> {
              store.cancelMaintenance();
              return raft.stop(caller, 0);
            });
    for (ReplicatedStore.StopStep step : store.closingSteps(caller)) {
      stopped = stopped.compose(done -> step.begin().get());
    }
    return stopped;
  }

  /**
   * Temporarily hangs the Raft log's disk. Writes neither complete nor fail, while everything else
   * keeps running.
   */
  void hangDisk(long durationNs) {
    logLoop.pause(durationNs);
  }

  /** Temporarily hangs the engine's disk, and with it every thread that accesses that disk. */
  void hangEngine(long durationNs) {
    List.of(engineLoop, applyLoop, deleteLoop, transferLoop, readerLoop)
        .forEach(loop -> loop.pause(durationNs));
  }

  /** Makes the engine's next write fail, which must stop the member. */
  void failEngine() {
    engineFails = true;
    member.engines.failWrites(
        new EngineException(EngineException.Kind.IO, "simulated fault", null));
  }

  /** Makes each subsequent Raft log write take {@code writeNs}. */
  void slowDownDisk(long writeNs) {
    logLoop.slowDown(() -> writeNs);
  }

  /** Restores the Raft log write latency that the run's settings specify. */
  void resetDiskLatency() {
    long maxNs = world.settings.diskNs();
    logLoop.slowDown(maxNs == 0 ? () -> 0 : () -> member.random.nextLong(maxNs));
  }

  /** Pauses the given event loop, or all loops if it is null. */
  void pause(@Nullable SimLoop onlyLoop, long durationNs) {
    if (onlyLoop != null) {
      onlyLoop.pause(durationNs);
    } else {
      loops.forEach(loop -> loop.pause(durationNs));
    }
  }

  List<SimLoop> loops() {
    return loops;
  }

  private SimLoop createLoop(String name) {
    SimLoop loop = world.scheduler.loop(name + "-" + member.id, member.driftPpm, clockOriginNs);
    loop.onFailure(failure -> handleCorruptionFailure(name, failure));
    loops.add(loop);
    return loop;
  }

  /**
   * Forwards failures, as well as the notifications that the engine sends on the simulator's
   * thread. Notifications from the engine's own thread are ignored, because their timing is not
   * deterministic.
   */
  private final class Listener implements EngineListener {
    @Override
    public void wrote(long tookNs) {
      if (apply != null && member.engine != EngineKind.MEMORY) {
        apply.onEngineFlushed();
      }
    }

    @Override
    public void reclaimed(long revision) {
      if (apply != null) {
        apply.onReclaimed(revision);
      }
    }

    @Override
    public void failed(EngineException cause) {
      onFatalError("engine", cause);
    }
  }
}
