package io.mooring.member;

import io.mooring.api.error.EtcdException;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.util.Threads;
import io.mooring.audit.AuditFile;
import io.mooring.audit.Auditor;
import io.mooring.auth.JwtKeys;
import io.mooring.auth.Logins;
import io.mooring.base.MemberUrl;
import io.mooring.base.MemoryUse;
import io.mooring.base.OpenFiles;
import io.mooring.base.StartupException;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.DepartureFile;
import io.mooring.config.CatalogueSettings;
import io.mooring.config.DialectSettings;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Periodic;
import io.mooring.health.RegistryVerticle;
import io.mooring.lease.LeaseVerticle;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.ListenAddresses;
import io.mooring.member.peers.PeerMethods;
import io.mooring.metrics.AuditMetrics;
import io.mooring.metrics.DnsMetrics;
import io.mooring.metrics.LoginMetrics;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.http.ClientListener;
import io.mooring.net.http.ClientListener.Traffic;
import io.mooring.net.http.ClientServer;
import io.mooring.net.http.OptionalTls;
import io.mooring.registry.api.DepartureSync;
import io.mooring.registry.dns.DnsServer;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.PasswordSync;
import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.net.SocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a member, and defines the order of its startup and shutdown. The {@link ProcessRole}
 * supplies the steps that differ for a read replica. Blocks.
 *
 * <h2>Startup</h2>
 *
 * <ol>
 *   <li>{@link OpenedMember} starts the threads and opens the files, after a {@link StartupRepair}
 *       if they are corrupt.
 *   <li>{@link MemberCore} listens for the other members, and Raft begins to replay its log.
 *   <li>{@link LeaseVerticle} starts logging whether there is a leader.
 *   <li>{@link DnsServer} listens. It responds with SERVFAIL until the catalog is loaded.
 *   <li>The metrics URLs open, and report the member as alive but not ready, as in etcd.
 *   <li>The member waits for the replay to finish, which may need a quorum.
 *   <li>The {@link Catalogue} and the {@link DepartureFile} begin to load in the background.
 *   <li>The member publishes its name and client URLs. If it joined automatically, it waits until
 *       it is a voter.
 *   <li>The {@link BackgroundTasks} start, and the member accepts requests that others forward to
 *       the leader.
 *   <li>{@link PasswordSync} fetches the passwords that the others have verified.
 *   <li>{@link Hooks#beforeClients} runs, which is where the server warms up.
 *   <li>{@link ClientServer} opens the client ports, and the member tells the others.
 *   <li>{@link RegistryVerticle} starts applying overrides and running health checks.
 * </ol>
 *
 * <p>A new leader starts the leases' TTLs only once some member has its client ports open. A slow
 * startup therefore doesn't use up any lease's TTL, and a leader that is stuck before its own ports
 * open still renews and expires leases for the other members' clients.
 *
 * <p>A registry must serve its service lists without a quorum (G5). If a member with a DNS or
 * compatibility API listener restarts and finds no leader, it loads the catalog and opens its
 * client ports before step 6, and responds like any member that has lost its leader.
 *
 * <p>A read replica always does so. It listens for no peers and publishes no attributes, and with a
 * leader it opens its client ports only once its catalog is loaded and it has caught up. A new
 * replica warms up before step 6, while the leader is still sending it the data.
 *
 * <h2>Shutdown</h2>
 *
 * <ol>
 *   <li>A leader transfers leadership.
 *   <li>Health checks stop.
 *   <li>The member tells the others that its client ports are closing, which starts the grace
 *       period for its Eureka and Consul clients (G2). It then closes the ports.
 *   <li>A read replica disconnects its HTTP/2 clients a few at a time, over up to 5 s.
 *   <li>Every HTTP/2 connection gets a GOAWAY. This happens before any stream is closed, so a
 *       client cannot reopen a stream on this member or authenticate with this process.
 *   <li>Backups, hashes, defragmentations and blocking queries end immediately.
 *   <li>Other requests get 7 s to finish. As soon as an event loop has none left, its watches,
 *       keepalive streams, locks and campaigns fail with a status that clients retry.
 *   <li>The remaining components close in the reverse of their startup order, Raft and the files
 *       last.
 * </ol>
 */
final class MemberStartup {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /**
   * Several times what the catalog needs to process a delete of 100,000 instances, and a third of
   * the time that the systemd unit and the Kubernetes manifests allow for a shutdown.
   */
  private static final long CATALOGUE_WAIT_SECONDS = 20;

  private final OpenedMember opened;
  private final MemberCore core;
  private final NodeConfig config;
  private final ProcessRole role;
  private final Loops loops;
  private final StartedComponents components;

  /**
   * Does nothing until the catalog starts, so that a failed startup does not overwrite the file.
   */
  private volatile Runnable saveDepartures = () -> {};

  private MemberStartup(MemberCore core, StartedComponents components) {
    this.opened = core.opened;
    this.core = core;
    this.config = opened.config;
    this.role = opened.role;
    this.loops = opened.loops;
    this.components = components;
  }

  /**
   * Starts a member in the given host, and waits until it is serving.
   *
   * @param onOpened called once on this thread, before the Raft log is replayed
   * @throws StartupException if the member cannot start; nothing is left open
   */
  static RunningMember run(NodeConfig config, Host host, Consumer<OpenedMember> onOpened) {
    MemberTls tls = MemberTls.open(config);
    ListenAddresses.checkFree(config);
    JwtKeys tokenKeys = Logins.readKeys(config.auth());
    OpenedMember opened = OpenedMember.open(config, host, tls);
    StartedComponents components = new StartedComponents(opened);
    try {
      onOpened.accept(opened);
      opened.storage.engineEvents().logFormat(opened.storage.engine());
      Auditor.Log auditLog = openAuditLog(opened, components);
      return new MemberStartup(opened.join(), components).serve(tokenKeys, auditLog);
    } catch (EtcdException e) {
      components.abortStartup();
      opened.afterFailedStart();
      throw new StartupException("startup aborted: " + e.getMessage());
    } catch (RuntimeException | LinkageError e) {
      opened.fatal.record(e);
      components.abortStartup();
      throw e;
    }
  }

  private RunningMember serve(@Nullable JwtKeys tokenKeys, Auditor.@Nullable Log auditLog) {
    CorruptionReporter corruption = new CorruptionReporter(core);
    components.add("stopping corruption reporting", corruption::stop);
    components.add("stopping requests to former members", MembershipWiring.startAnnouncer(core));

    role.startMonitors(core, components);
    GrpcStats grpcStats = new GrpcStats(config.logs().extensiveMetrics());
    Catalogue catalogue = newCatalogue(); // starts no thread yet
    LeaseVerticle<BackgroundTasks> leaseVerticle =
        BackgroundTasks.verticle(core, catalogue, grpcStats::failedCalls);
    deploy(leaseVerticle, "the lease clock");
    BackgroundTasks background = leaseVerticle.tasks();
    closeOnShutdown("releasing the delegated leases", background::releaseLeases);

    Logins logins = startLogins(tokenKeys);
    components.add("stopping the authentication threads", logins::close);
    CredentialCache passwords = new CredentialCache(core.raft(), logins.passwords());
    LoginMetrics.register(opened.metrics, logins, passwords);
    components.add("closing the catalog", () -> closeCatalogue(catalogue));
    DnsServer dns = servesDns() ? startDns(catalogue) : null;
    ClientApi api =
        new ClientApi(core, background, grpcStats, logins, passwords, catalogue, dns, auditLog);
    InternalListeners metrics =
        OpenedMember.startMetricsListeners(
            background.loop, config, opened.tls, api.metricsHandler(background.loop));
    closeOnShutdown("closing the metrics listeners", metrics::close);

    boolean warmsUpEarly = role.warmsUpEarly(opened);
    if (warmsUpEarly) {
      opened.host.hooks().beforeClients(() -> true);
    }
    List<Integer> clientPorts;
    if (role.awaitMissingQuorum(core)) {
      LOG.warn(
          "no leader yet; serving registry reads from this member's local state, which may be"
              + " stale");
      startCatalogue(catalogue, api);
      sharePasswords(passwords);
      clientPorts = listenForClients(api);
      awaitReplay(logins);
      joinCluster(background, api);
    } else {
      awaitReplay(logins);
      startCatalogue(catalogue, api);
      joinCluster(background, api);
      sharePasswords(passwords);
      if (!warmsUpEarly) {
        opened.host.hooks().beforeClients(core.raft()::othersCanServe);
      }
      role.awaitCaughtUp(core, catalogue);
      clientPorts = listenForClients(api);
    }
    core.store().outages().onClientPortsOpened();
    background.storeTasks.leases().onClientPortsOpened();
    corruption.start();
    RegistryVerticle registry = api.registry().verticle();
    deploy(registry, "health checks");
    return new RunningMember(
        core, components, background.storeTasks, registry, dns, clientPorts, api.httpPaths());
  }

  private void deploy(VerticleBase verticle, String name) {
    loops.deploy(verticle, name);
    components.add("stopping " + name, () -> loops.undeploy(verticle, name));
  }

  private boolean servesDns() {
    return config.dns().listen() != null;
  }

  private void awaitReplay(Logins logins) {
    opened.awaitServing();
    core.apply()
        .setTokenSink(logins.tokens()::onIssued); // skips the old tokens in the replayed log
  }

  private void startCatalogue(Catalogue catalogue, ClientApi api) {
    if (config.catalogue().enabled()) {
      catalogue.start(core.apply()::addEventSink);
      restoreDepartures(catalogue, api.registry().departures());
      closeOnShutdown("recording the last departures", () -> pendingDeletes(catalogue));
    }
  }

  /** Reads the saved departures in the background, and then copies the missing ones. */
  private void restoreDepartures(Catalogue catalogue, DepartureSync sync) {
    DataDirectory directory = opened.storage.directory();
    DepartureFile file = new DepartureFile(directory.departures(), directory::replace);
    CompletableFuture<Void> restored =
        CompletableFuture.runAsync(
            () -> {
              catalogue.restoreDepartures(file);
              sync.start();
            },
            task -> Threads.daemon("mooring-departures", task).start());
    saveDepartures =
        () -> {
          restored.join();
          catalogue.saveDepartures(file);
        };
  }

  /** Waits for the catalog to process all applied deletes, so that their departures are saved. */
  private Future<?> pendingDeletes(Catalogue catalogue) {
    if (!catalogue.view().loaded()) {
      return Future.succeededFuture();
    }
    Future<?> processed =
        catalogue
            .current(loops.caller())
            .timeout(CATALOGUE_WAIT_SECONDS, TimeUnit.SECONDS)
            .onFailure(timeout ->
                LOG.warn(
                    "the catalog did not catch up within {} s; the latest departures may not"
                        + " be saved",
                    CATALOGUE_WAIT_SECONDS));
    return opened.fatal.failOnFatalError(processed).otherwiseEmpty();
  }

  private void closeCatalogue(Catalogue catalogue) {
    catalogue.close();
    saveDepartures.run();
  }

  /**
   * Publishes this member's attributes, waits for any automatic promotion, and prepares it to act
   * as leader.
   */
  private void joinCluster(BackgroundTasks background, ClientApi api) {
    role.announce(core);
    MembershipWiring.awaitPromotion(core);
    BlockingFutures.awaitWithoutTimeout(
        opened.fatal.failOnFatalError(opened.storage.directoryFileWriter().flush(loops.caller())),
        "saving the data directory IDs");
    background.storeTasks.leases().startTtlsWhen(this::anyMemberServes);
    background.serve();
    core.network()
        .leaderRequests()
        .open(
            core.raft(),
            background.storeTasks.leases().renewals(),
            api.clusterService(),
            api.joinService());
    core.network().peers().serve(PeerMethods.INQUIRE, api::handlePeerQuery);
  }

  private boolean anyMemberServes() {
    return loops.connections().isListening()
        || connectedMembers().stream().anyMatch(core.network()::servesClients);
  }

  /**
   * Opens the client listeners, and returns the bound ports except those of the compatibility APIs.
   */
  private List<Integer> listenForClients(ClientApi api) {
    List<ClientListener> listeners = clientListeners();
    loops.connections().applyOpenFileLimit(reservedFiles());
    loops.connections().setShares(opened.shares);
    // Do this before binding: after a restart, all clients connect as soon as the first event loop
    // listens.
    loops
        .connections()
        .setClientPorts(listeners.stream().map(each -> each.address().port()).toList());
    ClientServer clients =
        BlockingFutures.await(
            ClientServer.start(
                loops.vertx(),
                listeners,
                loops.clientLoopCount(),
                loops.connections(),
                api::createHandlers),
            "listening for clients");
    closeOnShutdown("closing the client listeners", clients::stop);
    closeOnShutdown("releasing the clients", () -> role.releaseClients(opened, clients));
    core.network().peers().setClientPortsOpen(true);
    components.add(
        "announcing the shutdown", () -> core.network().peers().setClientPortsOpen(false));
    loops.connections().setClientPorts(clients.ports()); // now including the ephemeral ports
    return clients.ports().subList(0, clients.ports().size() - config.dialects().size());
  }

  /** Returns the number of file descriptors to reserve for the engine, DNS and probes. */
  private long reservedFiles() {
    // Two stores are open while a snapshot is being loaded, and peers can request probes too.
    return 2L * opened.storage.maxEngineFiles()
        + DnsServer.reservedFiles(config.dns().listen())
        + (config.catalogue().probedNetworks().isEmpty() ? 0 : 2 * OpenFiles.MAX_PROBES);
  }

  private void closeOnShutdown(String action, Supplier<Future<?>> close) {
    components.add(action, () -> BlockingFutures.await(close.get(), action));
  }

  private static Auditor.@Nullable Log openAuditLog(
      OpenedMember opened, StartedComponents components) {
    Path path = opened.config.audit().file();
    if (path == null) {
      return null;
    }
    AuditFile file =
        AuditFile.open(
            path,
            opened.ledger.account(MemoryUse.AUDIT),
            System::currentTimeMillis,
            opened.host.threadPrefix() + "audit");
    components.add("closing the audit log", file::close);
    AuditMetrics.register(opened.metrics, file);
    return new Auditor.Log(file, opened.config.audit().leasedKeys());
  }

  private Catalogue newCatalogue() {
    CatalogueSettings settings = config.catalogue();
    Catalogue catalogue =
        new Catalogue(
            new Catalogue.Settings(
                settings.sources(),
                opened.ledger.account(MemoryUse.CATALOGUE).capacityBytes(),
                settings.orphanRetentionNs(),
                config.region()),
            opened.ledger.account(MemoryUse.EVENTS),
            core.apply()::view,
            opened.clock::unixMs,
            opened.host.threadPrefix() + "catalogue");
    opened.ledger.lendIdle(MemoryUse.CATALOGUE, () -> catalogue.view().bytes());
    return catalogue;
  }

  private DnsServer startDns(Catalogue catalogue) {
    DnsServer server =
        DnsServer.start(
            config.dns(),
            catalogue,
            () -> core.apply().view().auth().enabled(),
            opened.ledger,
            opened.host.threadPrefix() + "dns");
    components.add("closing the DNS server", server::close);
    DnsMetrics.register(opened.metrics, server.meter());
    return server;
  }

  private Logins startLogins(@Nullable JwtKeys tokenKeys) {
    Logins.Clocks clocks = new Logins.Clocks(opened.clock::nowNs, opened.clock::unixMs);
    return Logins.start(
        config.auth(),
        tokenKeys,
        opened.host.resources(),
        opened.ledger,
        core.raft(),
        opened.readers,
        clocks,
        opened.fatal);
  }

  /**
   * Starts sharing verified passwords with peers. Waits until the first round finishes or times
   * out, because the next member may be stopped as soon as this one is ready.
   */
  private void sharePasswords(CredentialCache passwords) {
    core.network().servePasswords(passwords);
    PasswordSync sync =
        new PasswordSync(
            passwords,
            () -> core.raft().view().auth(),
            this::connectedMembers,
            core.network()::passwordsVersion,
            core.network()::fetchPasswords);
    Future<Void> fetched =
        Future.future(done -> loops.peer().execute(() -> sync.run().onComplete(done)));
    BlockingFutures.awaitWithoutTimeout(
        opened.fatal.failOnFatalError(fetched), "fetching the verified passwords");
    Periodic rounds = Periodic.of(loops.peer(), PasswordSync.PERIOD_NS, sync::run);
    rounds.start();
    components.add("stopping the password cache requests", rounds::stop);
  }

  /** Includes the read replicas. */
  private List<Long> connectedMembers() {
    return Stream.concat(
            core.raft().view().members().list().stream().map(Member::getID),
            core.network().connectedReplicas().stream())
        .filter(memberId -> core.network().connectedNs(memberId) >= 0)
        .toList();
  }

  private List<ClientListener> clientListeners() {
    List<URI> http = config.urls().listenHttp();
    List<ClientListener> listeners = new ArrayList<>();
    for (List<URI> urls : ListenAddresses.groupByAddress(config.urls().listenClient())) {
      listeners.add(clientListener(urls, http.isEmpty() ? Traffic.ALL : Traffic.GRPC, ""));
    }
    for (List<URI> urls : ListenAddresses.groupByAddress(http)) {
      listeners.add(clientListener(urls, Traffic.HTTP, ""));
    }
    for (DialectSettings dialect : config.dialects()) {
      listeners.add(clientListener(List.of(dialect.listen()), Traffic.HTTP, dialect.name()));
    }
    return listeners;
  }

  /**
   * Returns the listener for the URLs that share one address, which may be plaintext, TLS or both.
   */
  private ClientListener clientListener(List<URI> urls, Traffic traffic, String dialect) {
    SocketAddress address = ListenAddresses.of(urls.get(0));
    boolean secure = urls.stream().anyMatch(MemberUrl::isSecure);
    boolean optionalTls = secure && !urls.stream().allMatch(MemberUrl::isSecure);
    if (optionalTls) {
      loops.acceptor().addOptionalTlsAddress(new OptionalTls(address, opened.tls.clients()));
    }
    return new ClientListener(
        address,
        traffic,
        (int) Math.min(Integer.MAX_VALUE, config.limits().maxConcurrentStreams()),
        opened.host.resources().streamWindowBytes(),
        secure ? opened.tls.clients() : null,
        optionalTls,
        dialect);
  }
}
