package io.mooring.member;

import io.mooring.admission.Admission;
import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpace;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.storage.EngineStats;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.largedelete.LargeDeleteDriver;
import io.mooring.base.Check;
import io.mooring.base.Dangers;
import io.mooring.base.Limits;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.base.Version;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.log.LogWriter;
import io.mooring.machine.cluster.MemberNames;
import io.mooring.member.datadir.Identity;
import io.mooring.member.peers.ClusterNetwork;
import io.mooring.metrics.ApplyMetrics;
import io.mooring.metrics.LeaseMetrics;
import io.mooring.metrics.MemoryMetrics;
import io.mooring.metrics.PeerMetrics;
import io.mooring.metrics.RaftMetrics;
import io.mooring.metrics.Registrar;
import io.mooring.metrics.ServerMetrics;
import io.mooring.metrics.SnapshotMetrics;
import io.mooring.metrics.StoreMetrics;
import io.mooring.outage.Outages;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftVerticle;
import io.mooring.raft.Recovery;
import io.mooring.read.ReaderPool;
import io.mooring.service.ServiceLimits;
import io.mooring.snapshot.SnapshotService;
import io.mooring.verify.Scrubber;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A member below its services: storage, Raft, the state machine and the network between members.
 *
 * <p>These parts need each other. {@link #build} constructs them in the only possible order, and
 * the two references against that order are set by {@link RaftVerticle} (state machine to Raft) and
 * by {@link ClusterNetwork#connect} (network to Raft). The thread that starts and stops the member
 * runs everything here except {@link #build} and {@link #abort}; it may block.
 */
public final class MemberCore {

  private final NodeConfig config;
  private final Host host;
  private final FirstFault fatal;
  private final Loops loops;
  private final MemberTls tls;
  private final MemberStorage storage;

  private final Exclusion exclusion;
  private final MemberInfo info;
  private final SpaceQuota quota;
  private final MemoryLedger ledger;
  private final ClientShares shares;
  private final ClusterCapacity capacity;
  private final DiskSpace disk;
  private final MemberNames names;
  private final Registrar metrics = new Registrar();
  private final Dangers dangers = new Dangers();
  private final RaftVerticle raft;
  private final ApplyDriver apply;
  private final Scrubber scrubber;
  private Runnable undeployRaft = () -> {};

  // Set by build.
  private @Nullable ClusterNetwork network;
  private volatile @Nullable SnapshotService snapshots;

  // Set by start.
  private @Nullable Outages outages;

  /** Restores the state machine; nothing runs yet. */
  MemberCore(
      NodeConfig config,
      Host host,
      FirstFault fatal,
      Loops loops,
      MemberTls tls,
      MemberStorage storage) {
    this.config = config;
    this.fatal = fatal;
    this.loops = loops;
    this.tls = tls;
    this.storage = storage;
    this.host = host;
    exclusion = new Exclusion(this, host.removed());
    Identity identity = storage.identity();
    info =
        new MemberInfo(
            identity.clusterId(),
            identity.memberId(),
            Version.ETCD,
            Version.ETCD_CLUSTER,
            Version.MOORING,
            storage.engineName());
    ledger = storage.memory().ledger();
    shares = new ClientShares(ledger, loops.connections()::maxConnections);
    quota = storage.quota(config.limits().quotaBytes()).lentTo(shares);
    raft = new RaftVerticle(fatal, this::build);
    apply =
        new ApplyDriver(
            applySettings(), loops.apply(), storage.engine(), storage.pins(), raft, fatal);
    capacity =
        new ClusterCapacity(
            info.memberId(),
            MemoryUse.REVISION.limitBytes(host.resources().heapBytes()),
            storage.memory()::unlentRevisionBytes,
            quota,
            apply::view);
    disk = new DiskSpace(loops.files(), new Disks(), capacity, config.limits().maxRequestBytes());
    names = new MemberNames(storage.bootstrap().members(), () -> apply.view().members());
    scrubber =
        new Scrubber(
            loops.verify(), () -> apply.view().engine(), storage.pins(), clock()::unixMs, fatal);
    storage.engineEvents().bind(apply);
    storage.memory().lendIdleStore(apply::view, this::standbyHeapBytes);
    ServerMetrics.register(metrics, info, loops.acceptor());
    ServerMetrics.registerDangers(metrics, dangers);
    ServerMetrics.registerCertificates(metrics, tls.clients()::expiry, tls.peers()::expiry);
    StoreMetrics.register(
        metrics,
        apply::view,
        storage.log().meter(),
        storage.engineEvents().writesNs(),
        storage.pins());
    StoreMetrics.registerDisk(metrics, disk);
    MemoryMetrics.register(metrics, ledger);
    MemoryMetrics.registerShares(metrics, shares);
    ApplyMetrics.register(metrics, apply);
    LeaseMetrics.registerApplied(metrics, apply);
  }

  private long standbyHeapBytes() {
    SnapshotService transfers = snapshots;
    return transfers == null ? 0 : transfers.standbyHeapBytes();
  }

  private ApplyDriver.Settings applySettings() {
    return new ApplyDriver.Settings(
        config.logs().slow().applyNs(),
        ledger.account(MemoryUse.PREVIOUS_VALUES),
        loops.prefetch(),
        new LargeDeleteDriver.Config(
            loops.delete(), Limits.LARGE_DELETE_KEYS, ledger.account(MemoryUse.DELETE_PREVIEW)));
  }

  /** What this member has on its disks. Asked only after {@link #start}. */
  private final class Disks implements DiskSpace.Storage {
    @Override
    public DiskSpace.Disk engineDisk() {
      return storage.engineDisk();
    }

    @Override
    public DiskSpace.Disk logDisk() {
      return storage.logDisk();
    }

    @Override
    public EngineStats engineStats() {
      return apply.view().engine().stats();
    }

    @Override
    public long engineIndex() {
      return apply.view().engine().base().state().appliedIndex();
    }

    @Override
    public boolean logLacksSpace() {
      return storage.log().meter().lacksSpace();
    }

    @Override
    public boolean isReplacingState() {
      return Check.present(snapshots, "not started").isReplacingState();
    }

    @Override
    public boolean isLearner() {
      return apply.view().members().isLearner(info.memberId());
    }

    @Override
    public void releaseSpace(long freeBytes) {
      apply.view().engine().releaseSpace(freeBytes);
    }
  }

  /** Builds what runs on the event loop of Raft. */
  private RaftVerticle.Parts build(VertxLoop raftLoop, VertxLoop linkLoop) {
    ClusterNetwork peers =
        new ClusterNetwork(
            new ClusterNetwork.Self(
                config,
                info,
                tls.peers(),
                storage.bootstrap().members(),
                apply::view,
                names,
                capacity,
                new DirectoryGuard(info.memberId(), storage.directories().ids(), exclusion),
                exclusion::removed,
                exclusion::refusedAsCopy),
            linkLoop,
            loops.peer());
    SnapshotService transfers =
        new SnapshotService(
            loops.transfer(),
            loops.rangeReaders(),
            apply,
            storage.engineDirectories(),
            storage::openEngine,
            storage.engineEvents().ofSuccessors(),
            peers);
    transfers.limitSendRate(config.limits().snapshotSendRateBytes());
    transfers.fitInto(ledger.account(MemoryUse.SNAPSHOT_READ_AHEAD));
    transfers.keepFree(disk::marginBytes);
    transfers.whenRefused(scrubber::verifySoon);
    Recovery recovery =
        new Recovery(
            new LogWriter(raftLoop, loops.log(), storage.log(), disk::isLow),
            apply.view(),
            storage.bootstrap().joining());
    RaftDriver driver =
        new RaftDriver(
            ConsensusSettings.of(config, host.resources(), info.memberId()),
            ledger.account(MemoryUse.RAFT_INBOX),
            raftLoop,
            recovery,
            peers,
            transfers,
            fatal);
    peers.connect(driver, transfers.sink());
    host.hooks().networkBuilt(peers);
    network = peers;
    snapshots = transfers;
    return new RaftVerticle.Parts(driver, peers, apply);
  }

  /**
   * Listens for the other members and begins to replay the log.
   *
   * @throws RuntimeException when that is not possible; {@link #close} is still needed
   */
  void start() {
    tls.start(config, dangers, fatal);
    undeployRaft = loops.deploy(raft, "Raft");
    // The other members take this one for silent after a pause of this length, too.
    long minPauseNs = 2 * config.timing().electionTimeoutNs();
    outages =
        new Outages(
            clock(),
            raft(),
            raft().links(),
            () -> raft().view().members().list(),
            info.memberId(),
            minPauseNs);
    apply.start();
    storage.verification().handOver(scrubber);
    FirstElection.hasten(this);
    RaftMetrics.register(metrics, info.memberId(), raft(), raft().links(), this::isLearner);
    PeerMetrics.register(metrics, info.memberId(), apply::view, network().meters());
    SnapshotMetrics.register(metrics, Check.present(snapshots, "not started").meter());
  }

  /** A member that joins is a learner before it has received the table that says so. */
  private boolean isLearner() {
    Member self = apply.view().members().get(info.memberId());
    if (self != null) {
      return self.getIsLearner();
    }
    return storage.directories().isJoining()
        || storage.bootstrap().members().stream()
            .anyMatch(member -> member.getID() == info.memberId() && member.getIsLearner());
  }

  /**
   * Waits until the log is replayed and a leader is known.
   *
   * @throws EtcdException after {@link #abort}
   */
  void awaitServing() {
    Futures.awaitWithoutLimit(fatal.or(raft.serving()), "replaying the log");
  }

  /** Ends a start that is in progress, and shortens {@link #close}. Any thread. */
  public void abort() {
    raft.abort();
  }

  /**
   * Closes everything, each part before those that it needs. Nothing above this class runs any
   * more, except the readers.
   *
   * @param closeReaders runs once every linearizable read has its response
   * @throws RuntimeException the first failure, with the others as suppressed exceptions; all the
   *     rest is closed nevertheless
   */
  void close(Runnable closeReaders) {
    SnapshotService transfers = snapshots;
    if (transfers != null) {
      transfers.cancelRewrite();
    }
    scrubber.stop();
    loops.verify().close();
    if (!raft.isBuilt()) { // log and engine still belong to the storage
      new CloseSequence()
          .then("closing the readers", closeReaders)
          .then("closing the storage", storage::close)
          .then("ending the check of certificates", tls::close)
          .then("ending the threads", loops::close)
          .end();
      return;
    }
    CloseSequence closing =
        new CloseSequence()
            .then("stopping Raft", undeployRaft)
            .then("closing the readers", closeReaders);
    if (!fatal.happened()) {
      closeStorage(closing);
    }
    if (fatal.happened()) { // perhaps only just
      abandonStorage(closing);
    }
    closing
        .then("ending the check of certificates", tls::close)
        .then("ending the threads", loops::close)
        .then("releasing the data directory", storage::release)
        .end();
  }

  /** Lets the threads of engine and log close them. */
  private void closeStorage(CloseSequence closing) {
    Loop caller = loops.caller();
    SnapshotService transfers = Check.present(snapshots, "not built");
    closing
        .then(
            "syncing the engine",
            () -> Futures.awaitWithoutLimit(fatal.or(apply.stop(caller)), "syncing the engine"))
        .then(
            "ending the transfer of snapshots",
            () -> Futures.awaitWithoutLimit(fatal.or(transfers.stop(caller)), "ending transfers"))
        .then(
            "closing the log",
            () -> Futures.await(fatal.or(raft.driver().closeLog(caller)), "closing the log"));
  }

  /** Closes engines and log on this thread, since their own may have failed. */
  private void abandonStorage(CloseSequence closing) {
    closing
        .then("ending the threads of log and engine", loops::closeWriters)
        .then("closing the engines", Check.present(snapshots, "not built")::abandon)
        .then("closing the log", () -> storage.log().close(false));
  }

  /** The member's share of the process. */
  MemoryLedger ledger() {
    return ledger;
  }

  ClientShares shares() {
    return shares;
  }

  Resources resources() {
    return host.resources();
  }

  /** Begins the names of the member's threads. */
  String threadPrefix() {
    return host.threadPrefix();
  }

  Clock clock() {
    return host.hooks().clock();
  }

  public NodeConfig config() {
    return config;
  }

  Exclusion exclusion() {
    return exclusion;
  }

  FirstFault fatal() {
    return fatal;
  }

  public Loops loops() {
    return loops;
  }

  public MemberTls tls() {
    return tls;
  }

  public MemberStorage storage() {
    return storage;
  }

  public MemberInfo info() {
    return info;
  }

  /** Names of the members, for the log. */
  public MemberNames names() {
    return names;
  }

  SpaceQuota quota() {
    return quota;
  }

  ClusterCapacity capacity() {
    return capacity;
  }

  /** Free space of the disks that hold log and engine. */
  public DiskSpace disk() {
    return disk;
  }

  /** The limits of a request, and the quota that it must fit into. */
  ServiceLimits limits() {
    return new ServiceLimits(config.limits().maxRequestBytes(), config.limits().maxTxnOps());
  }

  /** The recent outages. The record stays empty unless the lease clock has the expiry guard. */
  Outages outages() {
    return Check.present(outages, "not started");
  }

  /** Takes the dangers of every part of the member. */
  Dangers dangers() {
    return dangers;
  }

  /** Takes the metrics of every part of the member. */
  Registrar metrics() {
    return metrics;
  }

  /** Verifies the live store. */
  public Scrubber scrubber() {
    return scrubber;
  }

  public ApplyDriver apply() {
    return apply;
  }

  /** Once started. */
  public RaftDriver raft() {
    return raft.driver();
  }

  /** While this member leads, returns the connected voter with the longest log. Once started. */
  Optional<Long> successor() {
    RaftDriver driver = raft();
    long memberId = info.memberId();
    return driver.status().leaderId() != memberId
        ? Optional.empty()
        : driver.view().members().voters().stream()
            .filter(voter -> voter != memberId && driver.links().connectedNs(voter) >= 0)
            .max(Comparator.comparingLong(driver.links()::matchIndex));
  }

  /** Creates what the admission of all loops shares. To be called once, after the start. */
  Admission.Shared newAdmission(ReaderPool readers) {
    return new Admission.Shared(
        info.memberId(),
        raft(),
        readers,
        capacity,
        quota,
        ledger.account(MemoryUse.TRANSACTIONS),
        disk::isFull);
  }

  /** The event loop of Raft, once started. */
  VertxLoop raftLoop() {
    return raft.loop();
  }

  /** Once started. */
  ClusterNetwork network() {
    return Check.present(network, "not started");
  }

  /** Once started. */
  SnapshotService snapshots() {
    return Check.present(snapshots, "not started");
  }
}
