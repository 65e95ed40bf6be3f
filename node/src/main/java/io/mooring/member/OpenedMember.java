package io.mooring.member;

import io.mooring.admission.SpaceQuota;
import io.mooring.api.error.EtcdException;
import io.mooring.base.HealthWarnings;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Version;
import io.mooring.config.NodeConfig;
import io.mooring.config.UnknownSetting;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.cluster.MemberNames;
import io.mooring.member.bootstrap.LeaderSearch;
import io.mooring.member.datadir.Identity;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.membership.ReplicaAdmission;
import io.mooring.metrics.MetricsRegistrar;
import io.mooring.net.http.ClientConnections;
import io.mooring.raft.RaftVerticle;
import io.mooring.read.ReaderThreads;
import io.mooring.store.Environment;
import io.mooring.store.RestoredStore;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * The first startup stage: the member has its threads, files and restored state, but doesn't
 * communicate with peers yet. It provides the store's real {@link Environment}, and all later
 * stages share its fields.
 *
 * <p>Except for {@link #abort}, everything here runs on the thread that starts and stops the
 * member.
 */
final class OpenedMember {

  final NodeConfig config;
  final ProcessRole role;
  final Host host;
  final MemberFatalHandler fatal;
  final Loops loops;
  final MemberTls tls;
  final MemberStorage storage;
  final MemberInfo info;
  final Clock clock;
  final MemoryLedger ledger;
  final ClientShares shares;
  final MemoryReclaimer reclaimer;
  final ReaderThreads readers;
  final RestoredStore restored;
  final MemberNames names;
  final MetricsRegistrar metrics = new MetricsRegistrar();
  final HealthWarnings warnings = new HealthWarnings();

  private final RaftVerticle<MemberCore> raft;

  /**
   * Starts the threads and opens the data directory, repairing it first if necessary.
   *
   * @throws StartupException if a file or setting is unusable; the message names it, and nothing is
   *     left open
   */
  static OpenedMember open(NodeConfig config, Host host, MemberTls tls) {
    MemberFatalHandler fatal = new MemberFatalHandler(host);
    NodeConfig.Keepalive keepalive = config.keepalive();
    ClientConnections connections =
        new ClientConnections(
            new ClientConnections.Settings(
                config.limits().maxConnections(),
                keepalive.minTimeNs(),
                keepalive.intervalNs(),
                keepalive.timeoutNs()));
    Loops loops =
        Loops.start(connections, !config.catalogue().probedNetworks().isEmpty(), host, fatal);
    try {
      ProcessRole role = ProcessRole.of(config);
      return role.open(
          host,
          loops,
          tls,
          fatal,
          enrollment -> new OpenedMember(config, role, host, loops, tls, fatal, enrollment));
    } catch (RuntimeException | LinkageError e) {
      loops.close();
      throw e;
    }
  }

  private OpenedMember(
      NodeConfig config,
      ProcessRole role,
      Host host,
      Loops loops,
      MemberTls tls,
      MemberFatalHandler fatal,
      Enrollment enrollment) {
    this.config = config;
    this.role = role;
    this.host = host;
    this.loops = loops;
    this.tls = tls;
    this.fatal = fatal;
    clock = host.hooks().clock();
    storage =
        StorageOpener.open(
            config,
            host,
            enrollment,
            probes -> startMetricsListeners(loops.peer(), config, tls, probes),
            loops.files(),
            fatal);
    Identity identity = storage.identity();
    info =
        new MemberInfo(
            identity.clusterId(),
            role.chooseId(identity),
            Version.ETCD,
            Version.ETCD_CLUSTER,
            Version.MOORING,
            storage.engineName());
    ledger = storage.memory().ledger();
    shares = new ClientShares(ledger, loops.connections()::maxConnections);
    readers =
        new ReaderThreads(
            Math.max(2, host.resources().processors()), ledger.account(MemoryUse.WAITING_READS));
    reclaimer =
        new MemoryReclaimer(
            shares, loops.connections()::closeLargest, this::tableBytes, System::nanoTime);
    try {
      restored = restore();
    } catch (RuntimeException | LinkageError e) {
      fatal.record(e);
      readers.close();
      storage.close();
      throw e;
    }
    names = new MemberNames(storage.bootstrap().members(), () -> restored.apply().view().members());
    raft =
        new RaftVerticle<>(fatal, (raftLoop, linkLoop) -> new MemberCore(this, raftLoop, linkLoop));
  }

  static LeaderSearch leaderSearch(NodeConfig config, Host host, Loops loops, MemberTls tls) {
    return new LeaderSearch(
        config,
        loops.peer(),
        tls.peers(),
        ReplicaAdmission.credentials(config.cluster().token(), host.resources().heapBytes()));
  }

  static InternalListeners startMetricsListeners(
      VertxLoop loop, NodeConfig config, MemberTls tls, Handler<HttpServerRequest> pages) {
    return BlockingFutures.await(
        InternalListeners.startMetrics(loop, config, tls.clients(), pages),
        "starting the metrics listeners");
  }

  private RestoredStore restore() {
    Environment environment =
        new Environment(
            loops.storeThreads(readers),
            clock,
            new Environment.Memory(
                ledger,
                MemoryUse.REVISION.limitBytes(host.resources().heapBytes()),
                storage.memory()::unlentRevisionBytes),
            storage,
            new StateComparisonStore(storage.directory(), loops),
            warnings,
            fatal);
    SpaceQuota quota = storage.quota(config.limits().quotaBytes()).withBorrowers(shares);
    RestoredStore store =
        new RestoredStore(
            environment,
            ConsensusSettings.storeConfig(config, host.resources(), info.memberId(), quota));
    storage.engineEvents().bind(store.apply(), reclaimer::makeRoom);
    storage
        .memory()
        .lendIdleStore(store.apply()::view, store::standbyHeapBytes, reclaimer::batchBytes);
    return store;
  }

  private long tableBytes() {
    return storage.memory().tableBytes(restored.apply().view());
  }

  /**
   * Starts listening for peers and replaying the Raft log.
   *
   * @throws RuntimeException on failure; {@link #close} must still be called
   */
  MemberCore join() {
    reportUnknownSettings();
    tls.start(config, warnings, fatal);
    loops.deploy(raft, "Raft");
    MemberCore core = raft.components();
    core.start();
    return core;
  }

  /**
   * Waits until the Raft log has been replayed and a leader is known.
   *
   * @throws EtcdException after {@link #abort}
   */
  void awaitServing() {
    BlockingFutures.awaitWithoutTimeout(
        fatal.failOnFatalError(raft.serving()), "replaying the Raft log");
  }

  /** Aborts a startup in progress and speeds up {@link #close}. Thread-safe. */
  void abort() {
    raft.abort();
  }

  /** See {@link ExclusionHandler#afterFailedStart}. */
  void afterFailedStart() {
    if (raft.isBuilt()) {
      raft.components().exclusion.afterFailedStart();
    }
  }

  /**
   * Closes everything, each component before its dependencies. Everything above the {@link
   * MemberCore} must already be stopped.
   *
   * @throws RuntimeException the first failure, with the others as suppressed exceptions; the
   *     remaining components are still closed
   */
  void close() {
    CloseSequence closing = new CloseSequence();
    if (raft.isBuilt()) {
      raft.components().close(closing, () -> loops.undeploy(raft, "Raft"));
    } else {
      closing.then("closing the readers", readers::close);
      storage.closeLogAndEngine(closing);
    }
    closing
        .then("stopping the threads", loops::close)
        .then("stopping the TLS threads", tls::close)
        .then("releasing the data directory", storage::release)
        .throwIfFailed();
  }

  /** Every console user can see health warnings, so this one quotes nothing from the settings. */
  private void reportUnknownSettings() {
    HealthWarnings.HealthWarning warning =
        warnings.declare("unknown-setting", "An unknown setting is being ignored");
    if (config.unknownSettings().isEmpty()) {
      return;
    }
    String suggestions =
        config.unknownSettings().stream()
            .map(UnknownSetting::suggestion)
            .filter(Objects::nonNull)
            .distinct()
            .collect(Collectors.joining(", "));
    warning.raise(
        (suggestions.isEmpty() ? "" : "Did you mean " + suggestions + "? ")
            + "The startup log and mooring config check list each unknown setting. Correct or"
            + " remove it, then restart the member."
            + (suggestions.contains("data-dir") || suggestions.contains("DATA_DIR")
                ? " Existing data is not moved; it stays in the current data directory."
                : ""));
  }
}
