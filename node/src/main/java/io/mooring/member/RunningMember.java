package io.mooring.member;

import io.mooring.admission.Admission;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PublishMember;
import io.mooring.audit.AuditFile;
import io.mooring.audit.Auditor;
import io.mooring.auth.JwtKeys;
import io.mooring.auth.Logins;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemberUrl;
import io.mooring.base.MemoryUse;
import io.mooring.base.OpenFiles;
import io.mooring.base.StartException;
import io.mooring.catalogue.Catalogue;
import io.mooring.config.CatalogueSettings;
import io.mooring.config.DialectSettings;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.RegistryVerticle;
import io.mooring.lease.LeaseVerticle;
import io.mooring.machine.Outcome;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.bootstrap.ClusterProbe;
import io.mooring.member.bootstrap.SrvDiscovery;
import io.mooring.member.bootstrap.TokenDiscovery;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.ListenAddresses;
import io.mooring.metrics.AuditMetrics;
import io.mooring.metrics.DnsMetrics;
import io.mooring.net.dial.SrvResolver;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.http.ClientConnections;
import io.mooring.net.http.ClientListener;
import io.mooring.net.http.ClientListener.Traffic;
import io.mooring.net.http.ClientServer;
import io.mooring.net.http.OptionalTls;
import io.mooring.raft.RaftDriver;
import io.mooring.read.Readers;
import io.mooring.registry.dns.DnsServer;
import io.mooring.registry.dns.LabelFile;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member that serves: all its parts, their start and their stop. A process may run any number of
 * them. One thread starts and closes a member; it must not be an event loop, since both calls
 * block.
 *
 * <p>The parts start in this order, and close in the opposite one:
 *
 * <ol>
 *   <li>{@link Repair}, only if the member is damaged;
 *   <li>{@link MemberCore}: Raft listens for the other members and replays the log;
 *   <li>{@link LeaseVerticle}: the log reports whether there is a leader;
 *   <li>{@link DnsServer}: it answers SERVFAIL for services until the catalogue has its keys;
 *   <li>the metrics URLs: a monitor sees a member that runs and is not healthy yet, as with etcd;
 *   <li>the member waits for the end of the replay, for which it may need a quorum;
 *   <li>the {@link Catalogue} begins to read its keys, in the background;
 *   <li>the member publishes its name and client URLs to the cluster;
 *   <li>a member that has joined by itself waits until it votes;
 *   <li>the lease clock and the other {@link BackgroundTasks} start;
 *   <li>the member answers requests of other members to the leader;
 *   <li>{@link ClientServer}: it listens for clients;
 *   <li>{@link RegistryVerticle}: it applies control keys, and runs health checks.
 * </ol>
 *
 * <p>A registry must serve its lists without a quorum, too (G5). So if a member with a listener for
 * DNS or a dialect restarts and finds no leader, it starts the catalogue and listens for clients
 * while it waits. It then answers like any member that has lost its leader.
 */
public final class RunningMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RunningMember.class);

  /** A part that has started above the core, and what the log calls its closing. */
  private record Part(String closing, Runnable close) {}

  private final MemberCore core;
  private final NodeConfig config;
  private final Loops loops;
  private final Readers readers;

  /** The newest first. */
  private final Deque<Part> parts = new ArrayDeque<>();

  // Set by serve.
  private @Nullable BackgroundTasks tasks;
  private @Nullable DnsServer dns;
  private @Nullable RegistryVerticle registry;
  private List<Integer> clientPorts = List.of();

  private boolean closed;

  private RunningMember(MemberCore core) {
    this.core = core;
    this.config = core.config();
    this.loops = core.loops();
    this.readers =
        new Readers(
            Math.max(2, core.resources().processors()),
            core.ledger().account(MemoryUse.WAITING_READS));
    readers.reportFailuresTo(core.scrubber()::readFailed);
  }

  /**
   * Starts a member and waits until it serves.
   *
   * @param fatal called when the member has failed and cannot go on; {@link #close} is still needed
   * @throws StartException when the member cannot start; nothing is left open
   */
  public static RunningMember start(NodeConfig config, FatalHandler fatal) {
    return start(config, fatal, abort -> {}, () -> {});
  }

  /**
   * Starts a member, and reports once its addresses and its data directory are known to be usable.
   *
   * @param checked called once on this thread, before the log is replayed and before the member
   *     waits for a quorum. Its argument aborts the start, which then throws; any thread may run it
   * @param removed called once, on an event loop, when the cluster has removed this member; the
   *     member is then of no use and should be closed
   */
  public static RunningMember start(
      NodeConfig config, FatalHandler fatal, Consumer<Runnable> checked, Runnable removed) {
    return start(config, fatal, checked, removed, Hooks.NONE);
  }

  /** Starts a member as the method above does, for a program that takes part in the start. */
  public static RunningMember start(
      NodeConfig config,
      FatalHandler fatal,
      Consumer<Runnable> checked,
      Runnable removed,
      Hooks hooks) {
    return start(config, Host.process(fatal, removed, hooks), core -> checked.accept(core::abort));
  }

  /**
   * Starts a member with a share of the process.
   *
   * @param checked called once on this thread, before the log is replayed
   */
  static RunningMember start(NodeConfig config, Host host, Consumer<MemberCore> checked) {
    FirstFault fatal = new FirstFault(host);
    MemberTls tls = MemberTls.open(config);
    ListenAddresses.checkFree(config);
    JwtKeys tokenKeys = Logins.readKeys(config.auth());
    Loops loops =
        Loops.start(
            new ClientConnections(connectionSettings(config)),
            !config.catalogue().probedNetworks().isEmpty(),
            host,
            fatal);
    MemberCore core;
    try {
      core = openRepaired(config, host, loops, tls, fatal);
    } catch (RuntimeException | LinkageError e) {
      loops.close();
      throw e;
    }
    checked.accept(core);
    core.storage().engineEvents().logFormat(core.storage().engine());
    RunningMember member = new RunningMember(core);
    try {
      member.serve(tokenKeys, host.hooks());
      return member;
    } catch (EtcdException e) {
      member.undoStart();
      core.exclusion().afterFailedStart();
      throw new StartException("ended before it could serve: " + e.getMessage());
    } catch (RuntimeException | LinkageError e) {
      fatal.record(e);
      member.undoStart();
      throw e;
    }
  }

  /** Repairs damage that an earlier run has marked, or that the opening finds. */
  private static MemberCore openRepaired(
      NodeConfig config, Host host, Loops loops, MemberTls tls, FirstFault fatal) {
    Repair repair = new Repair(config, host, loops, tls, fatal);
    while (true) {
      repair.run(); // it refuses a second damage, which ends this loop
      try {
        return open(config, host, loops, tls, fatal);
      } catch (RuntimeException e) {
        if (fatal.happened() || !repair.isDue()) {
          throw e;
        }
      }
    }
  }

  private static MemberCore open(
      NodeConfig config, Host host, Loops loops, MemberTls tls, FirstFault fatal) {
    SrvDiscovery dns = new SrvDiscovery(SrvResolver.SYSTEM);
    MemberStorage storage =
        MemberStorage.open(
            config,
            host,
            given -> TokenDiscovery.resolve(dns.resolve(given), host.closing()),
            ClusterProbe.overPeerUrls(loops.caller(), tls.peers()),
            new AutoBootstrap(
                config, loops.peer(), loops.files(), tls.peers(), tls.clients(), host.closing()),
            probes -> listenForMonitors(loops.peer(), config, tls, probes),
            loops.files(),
            fatal);
    try {
      return new MemberCore(config, host, fatal, loops, tls, storage);
    } catch (RuntimeException | LinkageError e) {
      fatal.record(e);
      storage.close();
      throw e;
    }
  }

  private void serve(@Nullable JwtKeys tokenKeys, Hooks hooks) {
    Auditor.Log auditLog = openAuditLog();
    core.start();
    DamageWatch damage = new DamageWatch(core);
    parts.push(new Part("stopping the comparison of states", damage::stop));
    parts.push(new Part("ending the calls to former members", Newcomers.announce(core)));

    GrpcStats calls = new GrpcStats(config.logs().extensiveMetrics());
    Catalogue catalogue = newCatalogue(); // it has no thread yet
    Admission.Shared admission = core.newAdmission(readers);
    tasks = new BackgroundTasks(core, readers, admission, catalogue, calls::failedCalls);
    LeaseVerticle background = new LeaseVerticle(core.fatal(), tasks::build);
    parts.push(
        new Part("stopping the periodic tasks", loops.deploy(background, "the lease clock")));

    Logins logins = startLogins(tokenKeys);
    parts.push(new Part("ending the threads for logins", logins::close));
    parts.push(new Part("closing the catalogue", catalogue::close));
    dns = config.dns().listen() == null ? null : startDns(catalogue);
    ClientApi api =
        new ClientApi(
            core,
            background,
            tasks.history(),
            readers,
            admission,
            calls,
            logins,
            catalogue,
            dns,
            auditLog);
    InternalListeners metrics =
        listenForMonitors(
            background.loop(), config, core.tls(), api.metricsHandler(background.loop()));
    closeLater("closing the metrics listeners", metrics::close);

    if (hasRegistryListeners() && MissingQuorum.await(core)) {
      LOG.warn("no leader yet: the registry's lists are served from this member's own state");
      startCatalogue(catalogue);
      listenForClients(api);
      awaitReplay(logins);
      joinCluster(background, api);
    } else {
      awaitReplay(logins);
      startCatalogue(catalogue);
      joinCluster(background, api);
      hooks.beforeClients(core.raft()::othersServe);
      listenForClients(api);
    }
    damage.start();
    registry = api.registry().verticle();
    parts.push(new Part("stopping the health checks", loops.deploy(registry, "health checks")));
  }

  private void awaitReplay(Logins logins) {
    core.awaitServing();
    core.apply().sendTokensTo(logins.tokens()::issued); // not the old ones of the replay
  }

  private void startCatalogue(Catalogue catalogue) {
    if (config.catalogue().enabled()) {
      catalogue.start(core.apply()::addEventSink);
    }
  }

  /** Publishes this member, waits until it votes, and makes it ready to lead. */
  private void joinCluster(LeaseVerticle background, ClientApi api) {
    publish();
    Newcomers.awaitVote(core);
    Futures.awaitWithoutLimit(
        core.fatal().or(core.storage().directories().flush(loops.caller())),
        "storing the ids of data directories");
    background.serve(core.apply()::addLeaseSink);
    core.network()
        .leaderRequests()
        .open(core.raft(), background.leases(), api.clusterService(), api.joinService());
    core.network().leaderRequests().openInquiries(api::inquire);
  }

  static InternalListeners listenForMonitors(
      VertxLoop loop, NodeConfig config, MemberTls tls, Handler<HttpServerRequest> pages) {
    return Futures.await(
        InternalListeners.start(loop, config.urls().listenMetrics(), tls.clients(), pages),
        "listening for monitors");
  }

  /** Without these, the client ports stay closed until there is a quorum, as in etcd. */
  private boolean hasRegistryListeners() {
    return config.catalogue().enabled() && (dns != null || !config.dialects().isEmpty());
  }

  private void listenForClients(ClientApi api) {
    List<ClientListener> listeners = clientListeners();
    loops.connections().limitFiles(reservedFiles());
    loops.connections().countIn(core.shares());
    // Already now: after a restart all clients connect as soon as the first loop listens.
    loops.connections().guard(listeners.stream().map(each -> each.address().port()).toList());
    ClientServer clients =
        Futures.await(
            ClientServer.start(
                loops.vertx(),
                listeners,
                loops.clientLoops(),
                loops.connections(),
                api::handlersOf),
            "listening for clients");
    closeLater("closing the client listeners", clients::stop);
    loops.connections().guard(clients.ports()); // also those that the system has chosen
    clientPorts = clients.ports().subList(0, clients.ports().size() - config.dialects().size());
  }

  /** The file descriptors that engine, DNS and probes may take. */
  private long reservedFiles() {
    // There are two stores while a snapshot is loaded, and other members ask for probes, too.
    return 2L * core.storage().maxEngineFiles()
        + (dns == null ? 0 : Limits.DNS_CONNECTIONS)
        + (config.catalogue().probedNetworks().isEmpty() ? 0 : 2 * OpenFiles.MAX_PROBES);
  }

  private void closeLater(String closing, Supplier<Future<?>> close) {
    parts.push(new Part(closing, () -> Futures.await(close.get(), closing)));
  }

  private Auditor.@Nullable Log openAuditLog() {
    Path path = config.audit().file();
    if (path == null) {
      return null;
    }
    AuditFile file =
        AuditFile.open(
            path,
            core.ledger().account(MemoryUse.AUDIT),
            System::currentTimeMillis,
            core.threadPrefix() + "audit");
    parts.push(new Part("closing the audit log", file::close));
    AuditMetrics.register(core.metrics(), file);
    return new Auditor.Log(file, config.audit().leasedKeys());
  }

  private Catalogue newCatalogue() {
    CatalogueSettings settings = config.catalogue();
    Catalogue catalogue =
        new Catalogue(
            new Catalogue.Settings(
                settings.sources(),
                core.ledger().account(MemoryUse.CATALOGUE).capacityBytes(),
                settings.orphanRetentionNs()),
            core.ledger().account(MemoryUse.EVENTS),
            core.apply()::view,
            core.clock()::unixMs,
            core.threadPrefix() + "catalogue");
    core.ledger().lendIdle(MemoryUse.CATALOGUE, () -> catalogue.view().bytes());
    return catalogue;
  }

  private DnsServer startDns(Catalogue catalogue) {
    DataDirectory directory = core.storage().directory();
    LabelFile labels =
        new LabelFile(
            directory.dnsLabels(), directory::replace, core.threadPrefix() + "dns-labels");
    DnsServer server;
    try {
      server =
          DnsServer.start(
              config.dns(),
              catalogue,
              () -> core.apply().view().auth().enabled(),
              labels,
              core.ledger(),
              core.threadPrefix() + "dns");
    } catch (RuntimeException | LinkageError e) {
      labels.close(); // otherwise the server does
      throw e;
    }
    parts.push(new Part("closing the DNS server", server::close));
    DnsMetrics.register(core.metrics(), server.meter());
    return server;
  }

  private Logins startLogins(@Nullable JwtKeys tokenKeys) {
    Logins.Clocks clocks = new Logins.Clocks(core.clock()::nowNs, core.clock()::unixMs);
    Logins logins =
        Logins.start(
            config.auth(),
            tokenKeys,
            core.resources(),
            core.ledger(),
            core.raft(),
            readers,
            clocks,
            core.fatal());
    core.metrics()
        .gauge("mooring_logins_waiting", "Logins that wait for a computation.", logins::waiting);
    return logins;
  }

  /** Returns the limits of client connections. */
  private static ClientConnections.Settings connectionSettings(NodeConfig config) {
    NodeConfig.Keepalive keepalive = config.keepalive();
    return new ClientConnections.Settings(
        config.limits().maxConnections(),
        keepalive.minTimeNs(),
        keepalive.intervalNs(),
        keepalive.timeoutNs());
  }

  private List<ClientListener> clientListeners() {
    List<URI> http = config.urls().listenHttp();
    List<ClientListener> listeners = new ArrayList<>();
    for (List<URI> urls : ListenAddresses.byAddress(config.urls().listenClient())) {
      listeners.add(clientListener(urls, http.isEmpty() ? Traffic.ALL : Traffic.GRPC, ""));
    }
    for (List<URI> urls : ListenAddresses.byAddress(http)) {
      listeners.add(clientListener(urls, Traffic.HTTP, ""));
    }
    for (DialectSettings dialect : config.dialects()) {
      listeners.add(clientListener(List.of(dialect.listen()), Traffic.HTTP, dialect.name()));
    }
    return listeners;
  }

  /** Returns the listener for the URLs of one address: a plain one, a secure one, or both. */
  private ClientListener clientListener(List<URI> urls, Traffic traffic, String dialect) {
    SocketAddress address = ListenAddresses.of(urls.get(0));
    boolean secure = urls.stream().anyMatch(MemberUrl::isSecure);
    boolean both = secure && !urls.stream().allMatch(MemberUrl::isSecure);
    if (both) {
      loops.acceptor().offer(new OptionalTls(loops.vertx(), address, core.tls().clients()));
    }
    return new ClientListener(
        address,
        traffic,
        (int) Math.min(Integer.MAX_VALUE, config.limits().maxConcurrentStreams()),
        core.resources().streamWindowBytes(),
        secure ? core.tls().clients() : null,
        both,
        dialect);
  }

  /**
   * Publishes this member's name and client URLs to the cluster. Like etcd it repeats this until it
   * succeeds: the quorum may be lost again at any moment.
   */
  private void publish() {
    PublishMember attributes =
        PublishMember.newBuilder()
            .setId(core.info().memberId())
            .setName(config.name())
            .addAllClientUrls(config.urls().advertiseClient().stream().map(URI::toString).toList())
            .build();
    Command command = Command.newBuilder().setPublishMember(attributes).build();
    while (!isPublished(command)) {
      LOG.info("trying again to publish this member's name and client URLs");
    }
  }

  private boolean isPublished(Command command) {
    Outcome outcome;
    try {
      outcome =
          Futures.await(
              core.fatal().or(core.raft().propose(loops.caller(), command, Long.MAX_VALUE)),
              "publishing this member");
    } catch (EtcdException e) {
      if (e.error() == EtcdError.STOPPED) {
        throw e;
      }
      LOG.warn("this member's name and client URLs are not published yet: {}", e.getMessage());
      return false;
    }
    if (outcome.refusal() != null) {
      throw new StartException("publishing this member: " + outcome.refusal().text());
    }
    return true;
  }

  public MemberCore core() {
    return core;
  }

  /** Null if the member does not answer DNS. */
  public @Nullable DnsServer dns() {
    return dns;
  }

  /** See {@link RegistryVerticle#roundsOfProbes}. */
  public Future<Integer> roundsOfProbes() {
    return Check.present(registry, "not started").roundsOfProbes(loops.caller());
  }

  /** As {@link BackgroundTasks#settled}, and also for health checks. */
  public Future<Boolean> settled() {
    RegistryVerticle checks = Check.present(registry, "not started");
    Loop caller = loops.caller();
    return checks
        .probed(caller)
        .compose(probed -> Check.present(tasks, "not started").settled())
        .compose(led -> led ? checks.settled(caller).map(true) : Future.succeededFuture(false));
  }

  /** Returns whether the member is deleting very many keys. */
  public boolean deletesInBackground() {
    return core.apply().meter().largeDeleteRunning();
  }

  /**
   * The bound client ports, in the order of the listen addresses; those for HTTP alone come last.
   */
  public List<Integer> clientPorts() {
    return clientPorts;
  }

  /**
   * Stops the member. Calls in progress have 7 s to end. A second call has no effect.
   *
   * @throws RuntimeException the first failure, with the others as suppressed exceptions; all the
   *     rest is closed nevertheless
   */
  @Override
  public void close() {
    stop(this::transferLeadership);
  }

  /** Stops the member as clients and other members see a process die: connections just end. */
  void kill() {
    core.loops().connections().closeAll();
    core.abort();
    stop(() -> {});
  }

  /** Failures here are only logged: the caller needs to know why the start has failed. */
  private void undoStart() {
    closeAll(core::abort);
  }

  private void stop(Runnable handOver) {
    if (!closed) {
      closed = true;
      closeAll(handOver).end();
    }
  }

  /** Closes the parts, ends this member's role in Raft as given, and closes the core. */
  private CloseSequence closeAll(Runnable resign) {
    CloseSequence closing = new CloseSequence();
    parts.forEach(part -> closing.then(part.closing, part.close));
    return closing
        .then("giving up leadership", resign)
        .then("closing the member", () -> core.close(readers::close));
  }

  /**
   * Transfers leadership to the connected voter with the longest log, so that the others need not
   * wait for an election timeout. Like etcd, the member stops even if this fails.
   */
  private void transferLeadership() {
    RaftDriver raft = core.raft();
    Optional<Long> successor = core.successor();
    if (successor.isEmpty()) {
      return;
    }
    // The leader itself gives up after an election timeout, for example when all members stop.
    Loop caller = core.loops().caller();
    long deadlineNs = caller.nowNs() + core.config().timing().electionTimeoutNs();
    try {
      Futures.await(
          core.fatal().or(raft.transfer(caller, successor.get(), deadlineNs)),
          "transferring leadership");
      LOG.info("leadership transferred to {}", core.names().of(successor.get()));
    } catch (EtcdException e) {
      LOG.warn(
          "leadership not transferred ({}): the others elect a leader after an election timeout",
          e.getMessage());
    }
  }
}
