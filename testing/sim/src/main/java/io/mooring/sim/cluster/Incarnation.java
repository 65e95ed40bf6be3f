package io.mooring.sim.cluster;

import io.mooring.admission.Admission;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.MemberPromoteRequest;
import io.mooring.api.etcdserverpb.MemberPromoteResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.FoundCluster;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.largedelete.LargeDeleteDriver;
import io.mooring.auth.SimpleTokens;
import io.mooring.background.PinExpiry;
import io.mooring.base.ChunkPool;
import io.mooring.base.Limits;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.damage.Damage;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.diagnostics.SlowRequests;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.lease.GuardSettings;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseKeys;
import io.mooring.lease.LeaseTiming;
import io.mooring.log.LogConfig;
import io.mooring.log.LogException;
import io.mooring.log.LogWriter;
import io.mooring.log.SegmentLog;
import io.mooring.machine.Membership;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.RangeTombstoneEngine;
import io.mooring.outage.GuardedPrefix;
import io.mooring.outage.Outages;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.AppliedListener;
import io.mooring.raft.Committed;
import io.mooring.raft.DriverConfig;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftTransport;
import io.mooring.raft.Recovery;
import io.mooring.raft.SnapshotTransport;
import io.mooring.raft.core.Entry;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.read.LeaseKeysReader;
import io.mooring.service.KvService;
import io.mooring.service.LeaseService;
import io.mooring.service.Proposer;
import io.mooring.service.ServiceFactory;
import io.mooring.service.ServiceLimits;
import io.mooring.service.WatchService;
import io.mooring.service.leader.LeaderClient;
import io.mooring.service.leader.LeaderRouter;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.simulated.SimScheduler.SimLoop;
import io.mooring.snapshot.SnapshotService;
import io.mooring.verify.StoreVerifier;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One process of a member. It connects the real components as the {@code member} package does,
 * except that the network is simulated and that {@link ReferenceStore} checks the outcomes of
 * entries.
 */
@SuppressWarnings("NullAway.Init") // open() sets the fields
final class Incarnation implements AppliedListener, RaftTransport, SnapshotService.Carrier {

  static final long CLUSTER = 11;

  final Member member;
  final World world;
  final PinRegistry pins = new PinRegistry();

  /** Equal on every host, so that a seed has one outcome. Runs reach the limit of watchers. */
  private final MemoryLedger ledger =
      new MemoryLedger(1L << 30, Map.of(MemoryUse.WATCHERS, 50_000L));

  final MemoryAccount budget = ledger.account(MemoryUse.REPLIES);
  private final List<SimLoop> loops = new ArrayList<>();

  private final long clockOriginNs;
  final SimLoop raftLoop;
  private final SimLoop logLoop;
  private final SimLoop filesLoop;
  final SimLoop applyLoop;
  private final SimLoop deleteLoop;
  private final SimLoop transferLoop;
  private final SimLoop backgroundLoop;
  private final SimLoop readerLoop;
  private final SimLoop engineLoop;
  private boolean engineFails;
  final SimLoop peerLoop;
  final SimLoop clientLoop;

  SegmentLog log;
  ApplyDriver apply;
  RaftDriver raft;
  SnapshotService states;
  LeaseExpiry leases;
  SimulatedCapacity capacity;
  WatchHub hub;
  Proposer proposer;
  KvService kv;
  LeaseService lease;
  private ServiceFactory services;
  private PinExpiry pinExpiry;
  DamageServices damage;
  private boolean verified;

  /** Exempts its answers and its state from the checks. It stays, since reads outlive a store. */
  Flaw flaw = Flaw.NONE;

  /** Whether a flaw has led to another hash than that of the committed log. */
  boolean diverged;

  private boolean altersNextPut;

  /** Whether the process has applied every entry that was committed before it started. */
  boolean serving;

  private boolean stopping;

  Incarnation(Member member) {
    this.member = member;
    this.world = member.world;
    this.clockOriginNs = member.nextClockOriginNs();
    raftLoop = loop("raft");
    logLoop = loop("log");
    filesLoop = loop("files");
    applyLoop = loop("apply");
    deleteLoop = loop("delete");
    transferLoop = loop("transfer");
    backgroundLoop = loop("background");
    readerLoop = loop("reader");
    engineLoop = loop("engine");
    peerLoop = loop("peer");
    clientLoop = loop("client");
  }

  /**
   * Opens the member's files and joins the cluster. A simulated crash of the disk may be thrown
   * here.
   */
  void open() {
    world.trace.note("member %d starts", member.id);
    usualDisk();
    MvccEngine engine = openStores();
    // In most lives one key is large already. About twenty writes are applied while it is deleted.
    LargeDeleteDriver.Config largeDeletes =
        new LargeDeleteDriver.Config(
            deleteLoop, member.random.nextInt(3) == 0 ? 2 : 1, new MemoryAccount(10_000));
    ApplyDriver.Settings applySettings =
        new ApplyDriver.Settings(
            100 * Settings.MS, ledger.account(MemoryUse.PREVIOUS_VALUES), task -> {}, largeDeletes);
    apply = new ApplyDriver(applySettings, applyLoop, engine, pins, this, this::fatal);
    deleteLoop.slowDown(() -> member.random.nextLong(Settings.MS << member.random.nextInt(10)));
    checkOpenedState(apply.view());
    world.invariants.opened(this);
    states =
        new SnapshotService(
            transferLoop,
            this::readRange,
            apply,
            member.engines,
            (directory, listener, bytes) -> member.engines.open(directory, listener, pins),
            new Listener(),
            this);
    raft =
        new RaftDriver(
            driverConfig(),
            ledger.account(MemoryUse.RAFT_INBOX),
            raftLoop,
            new Recovery(
                new LogWriter(raftLoop, logLoop, log, log.meter()::lacksSpace),
                apply.view(),
                member.joining),
            this,
            new SlowLoading(),
            this::fatal);
    serve();
    damage = new DamageServices(this, loop("verify"), this::fatal);
    apply.start();
    raft.start(clientLoop, this::committed).onSuccess(this::begin);
    syncLater();
    writeLater();
  }

  private MvccEngine openStores() {
    LogConfig config = member.logConfig();
    try {
      boolean exists = SegmentLog.exists(member.disk);
      if (exists) {
        member.engines.settle(SegmentLog.beginning(member.disk, config));
      }
      flaw = member.engines.flaw;
      MvccEngine engine = member.engines.open(member.engines.live(), new Listener(), pins);
      verify(engine);
      log =
          exists
              ? SegmentLog.open(member.disk, config, filesLoop, engine.state().appliedIndex())
              : SegmentLog.create(member.disk, config, filesLoop);
      Recovery.check(log, engine.state());
      if (member.joining == null) {
        InitialEntries.first(log, member.founding == null ? founding() : member.founding);
      }
      member.onOpen.accept(log);
      return engine;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Command founding() {
    FoundCluster.Builder found = FoundCluster.newBuilder();
    for (long id = 1; id <= world.settings.voters(); id++) {
      var founder = io.mooring.api.etcdserverpb.Member.newBuilder().setID(id);
      found.addMembers(founder.addPeerURLs(World.peerUrl(id)));
    }
    return Command.newBuilder().setFoundCluster(found).build();
  }

  /** Some starts treat the store as a large one, which the scrubber verifies while it serves. */
  private void verify(MvccEngine engine) {
    verified = member.verificationDue || world.injector.isOver() || member.random.nextBoolean();
    if (verified) {
      StoreVerifier.verify(engine);
      member.verificationDue = false;
    } else {
      StoreVerifier.verifyTables(engine);
    }
  }

  /** A store that has passed the verifier, and has the right hash, must pass all other checks. */
  private void checkOpenedState(View view) {
    if (flaw != Flaw.NONE && verified && world.reference.agrees(view)) {
      world.count("damage undone");
      flaw = Flaw.NONE;
      member.engines.flaw = Flaw.NONE;
    }
    checkState(view);
    if (flaw == Flaw.NONE) {
      world.reference.content(member.id, view);
    }
  }

  private void checkState(View view) {
    if (flaw == Flaw.NONE) {
      flaw = member.engines.flaw; // a snapshot may have brought one
    }
    if (flaw == Flaw.NONE) {
      world.reference.published(member.id, view);
    } else if (!(view.engine() instanceof RangeTombstoneEngine)) {
      diverged = !world.reference.agrees(view);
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
        .with(DriverConfig::maxHeldLogBytes, settings.heldLogBytes())
        .build();
  }

  /** Creates the services that answer clients. */
  private void serve() {
    LeaseTiming timing =
        ConfigBuilder.from(LeaseTiming.of(Settings.SECOND))
            .with(LeaseTiming::checkpointTtlSeconds, 3) // the leases of a run are short
            .build();
    capacity = new SimulatedCapacity(this, filesLoop);
    Admission.Shared admission =
        new Admission.Shared(
            member.id,
            raft,
            this::offerRead,
            capacity.cluster,
            SpaceQuota.NONE,
            ledger.account(MemoryUse.TRANSACTIONS),
            log.meter()::lacksSpace);
    leases =
        new LeaseExpiry(
            backgroundLoop,
            Clock.of(backgroundLoop),
            raft,
            new Admission(admission, 0),
            member.id,
            timing,
            apply.meter()::expiryNs);
    enableGuard();
    services =
        new ServiceFactory(
            new ServiceFactory.Settings(
                info(), ServiceLimits.DEFAULT, Settings.SECOND, 2, member.random::nextLong),
            new ServiceFactory.Cluster(raft, admission, new OtherLeader(), leases),
            new ServiceFactory.Store(apply::view, apply::addEventSink, pins, this::offerRead),
            new ServiceFactory.Memory(
                budget,
                new ChunkPool(Limits.REPLY_POOL_BYTES),
                watchLimits(),
                WatchService.Bounds.of(Settings.SECOND),
                ledger.account(MemoryUse.WATCH_RESPONSES)),
            new SimpleTokens(
                ledger.account(MemoryUse.TOKENS), raft, Long.MAX_VALUE, clientLoop::nowNs),
            // Faults make thousands of requests slow, and the log of tests has no limit.
            new ServiceStats(new SlowRequests(Long.MAX_VALUE, Long.MAX_VALUE)));
    ServiceFactory.Core core = services.core(clientLoop);
    proposer = core.proposer();
    kv = core.kv();
    lease = core.lease();
    pinExpiry = new PinExpiry(backgroundLoop, pins);
  }

  /** No simulated client asks for the versions. */
  private MemberInfo info() {
    return new MemberInfo(CLUSTER, member.id, "", "", "", member.engine.name());
  }

  /** Sets the expiry guard so that the few leases of {@link Registry} begin a hold. */
  private void enableGuard() {
    Settings.Guard guard = world.settings.guard();
    if (guard != Settings.Guard.OFF) {
      boolean ofAll = guard == Settings.Guard.ALL_LEASES;
      List<GuardedPrefix> prefixes = ofAll ? List.of() : List.of(Registry.SERVICES);
      LeaseKeys keys =
          new LeaseKeysReader(
              backgroundLoop,
              this::offerRead,
              raft::view,
              prefixes,
              (store, key) -> Registry.kindOf(key));
      Outages outages =
          new Outages(
              Clock.of(backgroundLoop),
              raft,
              raft.links(),
              this::membersWithClients,
              member.id,
              2 * Settings.SECOND);
      leases.enableGuard(new GuardSettings(ofAll ? 15 : 0, 2, keys, outages));
    }
  }

  /** Simulated members publish no URLs, but all of them have clients. */
  private List<io.mooring.api.etcdserverpb.Member> membersWithClients() {
    return raft.view().members().list().stream()
        .map(each -> each.toBuilder().addClientURLs("simulated").build())
        .toList();
  }

  /** Returns limits so small that runs reach every one of them. */
  private WatchLimits watchLimits() {
    return ConfigBuilder.from(
            WatchLimits.of(Resources.PROCESS, ledger, 1 << 20, 5 * Settings.SECOND))
        .with(WatchLimits::maxQueuedBatches, 4)
        .with(WatchLimits::maxQueuedBytes, 20_000)
        .with(WatchLimits::recentRevisions, 20)
        .with(WatchLimits::recentBytes, 10_000)
        .with(WatchLimits::liveFanOut, 2)
        .with(WatchLimits::deliveriesPerTurn, 3)
        .with(WatchLimits::sliceRevisions, 5)
        .with(WatchLimits::sliceBytes, 2_000)
        .with(WatchLimits::sliceRows, 50)
        .with(WatchLimits::revisionBytes, 300)
        .with(WatchLimits::maxPendingEvents, 20)
        .with(WatchLimits::maxSlicesInFlight, 1)
        .build();
  }

  private void begin(View view) {
    world.trace.note("member %d serves, applied %d", member.id, view.appliedIndex());
    serving = true;
    hub = services.startHub(clientLoop);
    apply.addLeaseSink(leases);
    leases.start();
    capacity.measure();
    pinExpiry.start();
    damage.start(verified);
    world.injector.serves(this);
  }

  /** Reads a part of a snapshot after a random time, so that its ranges overtake each other. */
  private void readRange(Runnable task) {
    readerLoop.timer(member.random.nextLong(Settings.MS), task);
  }

  private boolean offerRead(Runnable task) {
    if (member.random.nextInt(16) == 0) {
      return false;
    }
    readerLoop.execute(task);
    return true;
  }

  /**
   * Makes the engine's state durable at random times, since a real engine chooses these times
   * itself.
   */
  private void syncLater() {
    applyLoop.timer(
        world.settings.syncNs() / 2 + member.random.nextLong(world.settings.syncNs()),
        () -> {
          if (!stopping) {
            try {
              apply.view().engine().sync();
              syncLater();
            } catch (EngineException e) {
              fatal("sync", e);
            }
          }
        });
  }

  /** Does the work of the threads of ordered engines, at random times. */
  private void writeLater() {
    if (member.engine != EngineKind.MEMORY) {
      engineLoop.timer(
          member.random.nextLong(200 * Settings.MS),
          () -> {
            member.engines.write();
            writeLater();
          });
    }
  }

  // Between consensus and the machine.

  private void committed(Committed batch) {
    for (int i = 0; i < batch.entries().size(); i++) {
      long index = batch.entries().get(i).index();
      world.committed(this, batch.entries().get(i));
      var reply = batch.replies().get(i);
      if (reply != null) {
        reply.promise().future().onSuccess(outcome -> answered(index, outcome));
      }
    }
    apply.apply(altersNextPut ? withAlteredPut(batch) : batch);
  }

  /** Lets the machine write another value than the log has, as after a flipped bit in memory. */
  void diverge() {
    altersNextPut = true;
    flaw = Flaw.DIVERGED;
  }

  private Committed withAlteredPut(Committed batch) {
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
    return new Committed(entries, batch.replies());
  }

  private void answered(long index, Outcome outcome) {
    if (flaw == Flaw.NONE) {
      world.reference.outcome(member.id, index, outcome);
    }
  }

  @Override
  public void configured(long index, boolean accepted, Membership now) {
    raft.configured(index, accepted, now);
  }

  @Override
  public void applied(View view) {
    world.trace.detail(
        "member %d applied %d, revision %d", member.id, view.appliedIndex(), view.revision());
    checkState(view);
    if (view.engine() instanceof RangeTombstoneEngine) {
      world.count("large delete");
    }
    raft.applied(view);
  }

  // Between members.

  @Override
  public void send(List<Message> messages) {
    for (Message message : messages) {
      world.invariants.sends(this, message);
      world.network.send(message);
      world.injector.sends(this, message);
    }
  }

  @Override
  public long connectedNs(long to) {
    boolean down = world.settings.linksKnow() && world.network.isCut(member.id, to);
    return down ? -1 : world.nowNs();
  }

  @Override
  public void send(long to, long term, SnapshotSource source) {
    world.network.carry(this, to, term, source);
  }

  @Override
  public void cancelSends() {
    world.network.cancelSends(this);
  }

  @Override
  public Future<Boolean> received(Loop caller, Message.InstallSnapshot snapshot) {
    return raft.received(caller, snapshot)
        .onSuccess(
            installed -> {
              if (installed) {
                world.injector.installed(this, snapshot);
              }
            });
  }

  // The end.

  private void fatal(String where, Throwable cause) {
    if (engineFails && cause instanceof EngineException && Damage.provenBy(cause) == null) {
      engineLoop.resume();
      engineLoop.execute(this::endAfterEngineFault);
    } else {
      world.fatal(member, where, cause);
    }
  }

  /** Takes the failure of a task if damage may explain it. The world handles those of disks. */
  private boolean failedByDamage(String where, RuntimeException failure) {
    boolean explained = flaw == Flaw.LOST_DATA && !(failure instanceof LogException);
    if (explained) {
      fatal(where, failure);
    }
    return explained;
  }

  private void endAfterEngineFault() {
    world.fault("engine failed");
    world.crash(member, member.random.nextBoolean());
  }

  /** Kills all event loops of the process. */
  void kill() {
    loops.forEach(SimLoop::kill);
  }

  /**
   * Checks that the process holds no resources for clients after all clients have left (W7, S14).
   */
  void checkNothingLeft() {
    String who = member.toString();
    ReferenceStore.that(hub.watcherCount() == 0, "W7 watchers left at " + who);
    ReferenceStore.that(hub.streamCount() == 0, "W7 streams left at " + who);
    ReferenceStore.that(pins.count() == 0, "pins left at " + who + ": " + pins.lowest());
    ReferenceStore.that(budget.usedBytes() == 0, "reply bytes left at " + who);
    long snapshots = apply.view().engine().stats().openSnapshots();
    ReferenceStore.that(snapshots == 0, "S14 engine snapshots left at " + who);
  }

  /** Stops the process in the same order as the {@code member} package. */
  Future<Void> stop(Loop caller) {
    stopping = true;
    leases.stop();
    pinExpiry.stop();
    damage.stop();
    return raft.stop(caller, 0)
        .compose(done -> apply.stop(caller))
        .compose(durable -> states.stop(caller))
        .compose(done -> raft.closeLog(caller));
  }

  /**
   * Makes the log's disk hang for a while: a write neither finishes nor fails, and all other parts
   * continue.
   */
  void hangDisk(long forNs) {
    logLoop.pause(forNs);
  }

  /** Lets the disk of the engine hang, and with it every thread that reads or writes there. */
  void hangEngine(long forNs) {
    List.of(engineLoop, applyLoop, deleteLoop, transferLoop, readerLoop)
        .forEach(loop -> loop.pause(forNs));
  }

  /** Lets the next write of the engine fail, which must end the member. */
  void failEngine() {
    engineFails = true;
    member.engines.failWrites(
        new EngineException(EngineException.Kind.IO, "simulated fault", null));
  }

  /** Makes each write to the log take {@code writeNs} from now on. */
  void slowDisk(long writeNs) {
    logLoop.slowDown(() -> writeNs);
  }

  /** Lets each write to the log take as long as the settings say. */
  void usualDisk() {
    long mostNs = world.settings.diskNs();
    logLoop.slowDown(mostNs == 0 ? () -> 0 : () -> member.random.nextLong(mostNs));
  }

  /** Pauses one event loop, or all of them if {@code one} is null. */
  void pause(@Nullable SimLoop one, long forNs) {
    if (one != null) {
      one.pause(forNs);
    } else {
      loops.forEach(loop -> loop.pause(forNs));
    }
  }

  List<SimLoop> loops() {
    return loops;
  }

  private SimLoop loop(String name) {
    SimLoop loop = world.scheduler.loop(name + "-" + member.id, member.driftPpm, clockOriginNs);
    loop.onFailure(failure -> failedByDamage(name, failure));
    loops.add(loop);
    return loop;
  }

  /** Sends requests to a leader on another member, as the {@code member} package does. */
  private final class OtherLeader implements LeaderClient {
    @Override
    public Future<long[]> renew(Loop loop, long leaderId, long[] ids, long timeoutNs) {
      return world.network.call(
          member,
          loop,
          leaderId,
          timeoutNs,
          leader ->
              leader.serving && LeaderRouter.isLeader(leader.raft, leaderId)
                  ? leader.leases.renew(leader.peerLoop, ids)
                  : Future.failedFuture(EtcdError.NOT_LEADER.exception()));
    }

    @Override
    public Future<Long> remainingNs(Loop loop, long leaderId, long leaseId, long timeoutNs) {
      throw new AssertionError("simulated clients make no such call");
    }

    @Override
    public Future<MemberPromoteResponse> promote(
        Loop loop, long leaderId, Caller caller, MemberPromoteRequest request, long timeoutNs) {
      throw new AssertionError("simulated clients make no such call");
    }
  }

  /** Delays the loading of a received snapshot, as if its size were gigabytes. */
  private final class SlowLoading implements SnapshotTransport {
    @Override
    public void send(long memberId, long term) {
      states.send(memberId, term);
    }

    @Override
    public void cancelSends() {
      states.cancelSends();
    }

    @Override
    public Future<Void> load(Loop caller, SnapshotMetadata transfer) {
      world.count("loading");
      world.invariants.loads(Incarnation.this, transfer.last());
      world.injector.loads();
      Promise<Void> begins = caller.promise();
      raftLoop.timer(member.nextLoadingNs(), begins::complete);
      return begins.future().compose(begun -> states.load(caller, transfer));
    }

    @Override
    public Future<View> install(Loop caller, SnapshotMetadata transfer) {
      return states.install(caller, transfer);
    }
  }

  /**
   * Forwards the reports that the engine makes on the simulator's thread, and failures. Other
   * reports come from the engine's own thread, at times that differ from run to run.
   */
  private final class Listener implements EngineListener {
    @Override
    public void wrote(long tookNs) {
      if (apply != null && member.engine != EngineKind.MEMORY) {
        apply.wrote();
      }
    }

    @Override
    public void reclaimed(long revision) {
      if (apply != null) {
        apply.reclaimed(revision);
      }
    }

    @Override
    public void failed(EngineException cause) {
      fatal("engine", cause);
    }
  }
}
