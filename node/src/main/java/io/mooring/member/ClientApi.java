package io.mooring.member;

import com.google.protobuf.StringValue;
import io.mooring.admission.StoreCapacity;
import io.mooring.apply.ApplyDriver;
import io.mooring.audit.Auditor;
import io.mooring.auth.Logins;
import io.mooring.background.HistoryStats;
import io.mooring.backup.StoreScans;
import io.mooring.base.ChunkPool;
import io.mooring.base.Limits;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.Resources;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.config.NodeConfig;
import io.mooring.console.Assets;
import io.mooring.console.BusiestClients;
import io.mooring.console.Console;
import io.mooring.console.Diagnostics;
import io.mooring.console.DnsRoutes;
import io.mooring.console.LastContactTracker;
import io.mooring.console.LeaseOwners;
import io.mooring.console.MemberActivity;
import io.mooring.console.MemberStats;
import io.mooring.console.ServiceWatchers;
import io.mooring.console.SharedClusterState;
import io.mooring.console.TrafficSampler;
import io.mooring.diagnostics.DebugVariables;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.diagnostics.SlowRequestLog;
import io.mooring.dialect.DialectServer;
import io.mooring.eventloop.LoopDelay;
import io.mooring.eventloop.VertxLoop;
import io.mooring.lease.LeaseDelegate;
import io.mooring.lease.LeaseExpiry;
import io.mooring.membership.JoinService;
import io.mooring.metrics.ConnectionMetrics;
import io.mooring.metrics.GrpcMetrics;
import io.mooring.metrics.LeaseMetrics;
import io.mooring.metrics.MetricsRegistrar;
import io.mooring.metrics.ProcessMetrics;
import io.mooring.metrics.RequestMetrics;
import io.mooring.metrics.StoreMetrics;
import io.mooring.metrics.WatchMetrics;
import io.mooring.net.gateway.JsonGateway;
import io.mooring.net.grpc.EtcdRoutes;
import io.mooring.net.grpc.GrpcHandler;
import io.mooring.net.grpc.GrpcRoutes;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.grpc.LargeRequestQueue;
import io.mooring.net.grpc.LeaderGate;
import io.mooring.net.grpc.LearnerGuard;
import io.mooring.net.grpc.RequestMemoryLimiter;
import io.mooring.net.http.BrowserGuard;
import io.mooring.net.http.ClientHandlers;
import io.mooring.net.http.HttpRouter;
import io.mooring.net.http.PrometheusPage;
import io.mooring.net.http.RebindingGuard;
import io.mooring.net.http.StatusPages;
import io.mooring.peer.PeerMethod;
import io.mooring.raft.RaftDriver;
import io.mooring.read.ReaderThreads;
import io.mooring.registry.api.CatalogueRoutes;
import io.mooring.registry.dns.DnsServer;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.service.ClusterService;
import io.mooring.service.LeaseService;
import io.mooring.service.ReconfigCheck;
import io.mooring.service.ServiceFactory;
import io.mooring.service.ServiceLimits;
import io.mooring.service.WatchService;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the handlers for the client and metrics URLs. It passes a running member's components to a
 * {@link ServiceFactory}, and routes gRPC and HTTP requests to each client event loop's services.
 */
final class ClientApi {

  private final MemberCore core;
  private final OpenedMember opened;
  private final ServiceLimits limits;
  private final Vertx vertx;
  private final MemberInfo member;
  private final NodeConfig.Timing timing;
  private final RaftDriver consensus;
  private final LeaseExpiry leases;
  private final LeaseDelegate delegate;
  private final HistoryStats history;
  private final ReaderThreads readers;
  private final ServiceFactory services;
  private final ServiceFactory.Administration administration;
  private final LargeRequestQueue largeRequests;
  private final RequestMemoryLimiter decodedRequests;
  private final GrpcStats grpcStats;
  private final Catalogue catalogue;
  private final @Nullable DnsServer dns;
  private final RegistryComponents registry;
  private final TrafficSampler traffic;
  private final LastContactTracker contacts;
  private final Assets consoleFiles;
  private final List<WatchHub> hubs = new CopyOnWriteArrayList<>();
  private final List<LoopDelay> loopDelays = new CopyOnWriteArrayList<>();
  private final AtomicInteger nextLoopNumber = new AtomicInteger();
  private final HttpTraffic httpTraffic = new HttpTraffic();
  private final MemberActivity activity = new MemberActivity(hubs);
  private final long startedNs = System.nanoTime();
  private volatile List<String> httpPaths = List.of();

  /** Created lazily, when the console, the catalog or a peer query first needs it. */
  private final AtomicReference<@Nullable SharedClusterState> sharedClusterState =
      new AtomicReference<>();

  /**
   * Prepares the services and registers their metrics.
   *
   * @param core the core of a member that has already started
   */
  ClientApi(
      MemberCore core,
      BackgroundTasks background,
      GrpcStats grpcStats,
      Logins logins,
      CredentialCache passwords,
      Catalogue catalogue,
      @Nullable DnsServer dns,
      Auditor.@Nullable Log auditLog) {
    this.core = core;
    this.opened = core.opened;
    this.limits =
        new ServiceLimits(
            opened.config.limits().maxRequestBytes(), opened.config.limits().maxTxnOps());
    this.history = background.storeTasks.history();
    this.catalogue = catalogue;
    this.dns = dns;
    this.vertx = opened.loops.vertx();
    this.member = opened.info;
    this.timing = opened.config.timing();
    this.consensus = core.raft();
    this.leases = background.storeTasks.leases();
    this.delegate = background.storeTasks.delegate();
    this.readers = opened.readers;
    this.largeRequests =
        new LargeRequestQueue(
            limits.maxMessageBytes(),
            opened.host.resources().streamWindowBytes(),
            opened.ledger.account(MemoryUse.LARGE_REQUESTS),
            opened.ledger.account(MemoryUse.WAITING_REQUESTS));
    this.decodedRequests =
        new RequestMemoryLimiter(
            limits.maxTxnOps(), opened.ledger.account(MemoryUse.DECODED_REQUESTS));
    this.grpcStats = grpcStats;
    NodeConfig.Logs.SlowThresholds slow = opened.config.logs().slow();
    ServiceStats serviceStats =
        new ServiceStats(
            new SlowRequestLog(
                slow.requestNs(), slow.applyNs(), activity::recordSlowRequest, System::nanoTime));
    this.traffic =
        new TrafficSampler(
            serviceStats, grpcStats, httpTraffic, () -> System.nanoTime() - startedNs);
    traffic.startSampling(background.loop);
    this.contacts = new LastContactTracker(consensus, consensus.links(), System::nanoTime);
    contacts.startSampling(background.loop);
    this.consoleFiles = new Assets(readers);
    ServiceFactory.Memory memory = createMemory();
    this.services = createServiceFactory(memory, logins, serviceStats, auditLog);
    this.administration = createAdministration(logins, passwords);
    this.registry =
        new RegistryComponents(
            core,
            catalogue,
            services,
            passwords,
            readers,
            httpTraffic,
            () -> sharedClusterState().peerQueries());
    loopDelays.add(LoopDelay.start("raft", core.raftLoop()));
    loopDelays.add(LoopDelay.start("background", background.loop));
    loopDelays.add(LoopDelay.start("log", opened.loops.log()));
    loopDelays.add(LoopDelay.start("apply", opened.loops.apply()));
    MetricsRegistrar metrics = opened.metrics;
    ConnectionMetrics.register(metrics, opened.loops.connections(), largeRequests);
    GrpcMetrics.register(metrics, grpcStats);
    RequestMetrics.register(metrics, serviceStats, readers, memory.replies());
    StoreMetrics.registerCapacity(metrics, core.apply()::view, administration.capacity());
    StoreMetrics.registerScans(metrics, administration.scans().meter());
    WatchMetrics.register(metrics, hubs);
    LeaseMetrics.registerExpiry(metrics, leases);

    ProcessMetrics.register(metrics, loopDelays);
  }

  /**
   * Builds the services for a client event loop. Called on that loop before it starts listening.
   */
  ClientHandlers createHandlers(VertxLoop loop) {
    int number = nextLoopNumber.getAndIncrement();
    loopDelays.add(LoopDelay.start("client-" + number, loop));
    WatchHub hub = services.startHub(loop);
    hubs.add(hub);
    GrpcRoutes routes =
        new GrpcRoutes(
            new LearnerGuard(() -> consensus.view().members().isLearner(member.memberId())));
    ServiceFactory.Services loopServices = services.createServices(hub, administration);
    EtcdRoutes.addAll(routes, loopServices);
    GrpcHandler grpc =
        new GrpcHandler(
            loop,
            largeRequests,
            decodedRequests,
            routes,
            grpcStats,
            new LeaderGate(loop, consensus::leaderlessNs, timing.electionTimeoutNs()),
            opened.config.region());
    grpc.calls().whenDraining(loopServices.maintenance()::stop);
    Map<String, DialectServer> dialects =
        registry.createDialectServers(loop, hub, loopServices, readers, number == 0);
    Map<String, Handler<HttpServerRequest>> routers = new HashMap<>();
    dialects.forEach((name, listener) ->
        routers.put(
            name,
            new HttpRouter(vertx, router -> addBrowserGuard(router).route().handler(listener))));
    HttpRouter http =
        new HttpRouter(
            vertx,
            router -> addRoutes(addBrowserGuard(router), loop, grpc, hub, loopServices),
            HttpApi.disabledErrors(opened.config));
    httpPaths = http.paths();
    return new ClientHandlers(
        grpc, http, routers, () -> dialects.values().forEach(DialectServer::shutDown));
  }

  /** Returns the {@link HttpRouter#paths} of the client URLs, once they are listening. */
  List<String> httpPaths() {
    return httpPaths;
  }

  private Router addBrowserGuard(Router router) {
    NodeConfig.Http http = opened.config.http();
    router
        .route()
        .handler(
            new BrowserGuard(
                http.origins(), http.hosts(), new RebindingGuard(http.browserHosts())));
    return router;
  }

  private void addRoutes(
      Router router,
      VertxLoop loop,
      GrpcHandler grpc,
      WatchHub hub,
      ServiceFactory.Services loopServices) {
    CatalogueService catalogService = registry.catalogueService(hub, loopServices);
    CatalogueRoutes catalogueRoutes =
        new CatalogueRoutes(
            registry.pipeline(loop, loopServices),
            opened.config.catalogue().enabled(),
            () ->
                registry.createHandlers(
                    loop,
                    catalogService,
                    readers,
                    sharedClusterState().heldLeases(),
                    grpc.calls()));
    Diagnostics diagnostics =
        new Diagnostics(
            consensus,
            loopServices.access(),
            readers,
            core.store().admission().quotas(),
            catalogService,
            this::sharedClusterState);
    for (HttpApi api : HttpApi.values()) {
      if (!api.isEnabled(opened.config)) {
        continue;
      }
      switch (api) {
        case GATEWAY ->
            new JsonGateway(
                    grpc.calls(),
                    opened.ledger.account(MemoryUse.GATEWAY_REQUESTS),
                    () -> consensus.view().auth().enabled())
                .addTo(router);
        case CATALOGUE -> catalogueRoutes.addTo(router);
        case DIAGNOSTICS -> diagnostics.addTo(router, registry.pipeline(loop, loopServices));
        case CONSOLE ->
            new Console(
                    new Console.Dependencies(
                        loop,
                        member,
                        consensus,
                        loopServices,
                        readers,
                        traffic,
                        contacts,
                        sharedClusterState(),
                        catalogService,
                        catalogueRoutes,
                        new DnsRoutes(dns, catalogue, catalogService),
                        diagnostics),
                    registry.pipeline(loop, loopServices),
                    consoleFiles)
                .addTo(router);
        case STATUS ->
            statusPages(loop, () -> true).addTo(router, HttpApi.CONSOLE.isEnabled(opened.config));
      }
    }
  }

  RegistryComponents registry() {
    return registry;
  }

  /** Builds the handler for the metrics URLs. */
  Handler<HttpServerRequest> metricsHandler(VertxLoop loop) {
    return new HttpRouter(
        vertx, statusPages(loop, opened.loops.connections()::isListening)::addMonitoringTo);
  }

  private StatusPages statusPages(VertxLoop loop, BooleanSupplier listening) {
    return new StatusPages(
        member,
        services.createProbes(loop, listening, this::hasHashMismatch),
        new PrometheusPage(
            loop, opened.metrics::writeTo, opened.metrics.registry(), readers::offer),
        new DebugVariables(member.memberId(), consensus, consensus.links()));
  }

  /**
   * Builds the service for requests that followers forward to this member when it is the leader.
   */
  ClusterService clusterService() {
    return services.clusterService(services.createCore(core.raftLoop()), administration);
  }

  /** Builds the service that handles join requests. Its membership changes are audited. */
  JoinService joinService() {
    JoinService joins = MembershipWiring.joinService(core);
    if (opened.config.audit().file() != null) {
      Auditor auditor = Objects.requireNonNull(services.createCore(opened.loops.peer()).auditor());
      joins.setProposalListener(auditor::recordMemberProposal);
    }
    return joins;
  }

  /** Responds to a query from another member. Called on the peer event loop. */
  Future<StringValue> handlePeerQuery(StringValue query, PeerMethod.Call call) {
    return sharedClusterState()
        .peerQueries()
        .respond(opened.loops.peer(), query.getValue(), call.deadlineNs())
        .map(StringValue::of);
  }

  /**
   * Thread-safe. If two event loops race to create the shared state, both get the first instance.
   */
  private SharedClusterState sharedClusterState() {
    return Objects.requireNonNull(
        sharedClusterState.updateAndGet(
            existing -> existing == null ? newSharedClusterState() : existing));
  }

  private SharedClusterState newSharedClusterState() {
    ServiceFactory.Core loopServices = services.createCore(opened.loops.peer());
    MemberStorage storage = opened.storage;
    PeerQueries peerQueries =
        new PeerQueries(member.memberId(), loopServices.access(), core.network()::query);
    registry.verticle().addTo(peerQueries);
    registry.departures().addTo(peerQueries);
    return new SharedClusterState(
        peerQueries,
        new MemberStats(
            member,
            consensus,
            consensus.links(),
            core.network().peers().meters(),
            new MemberStats.Storage(
                administration.capacity(),
                core.store().disk(),
                history,
                storage.log().meter().fsyncNs(),
                storage.engineEvents().writesNs()),
            hubs,
            traffic,
            () -> System.nanoTime() - startedNs,
            opened.warnings),
        activity,
        new ServiceWatchers(hubs, httpTraffic, catalogue.sources()),
        new BusiestClients(
            peerQueries,
            opened.shares.traffic(),
            opened.loops.connections()::countByAddress,
            hubs,
            httpTraffic,
            readers),
        new LeaseOwners(consensus, readers),
        services.maintenanceService(loopServices, administration),
        consensus,
        leases);
  }

  private ServiceFactory createServiceFactory(
      ServiceFactory.Memory memory,
      Logins logins,
      ServiceStats stats,
      Auditor.@Nullable Log auditLog) {
    ApplyDriver apply = core.apply();
    return new ServiceFactory(
        new ServiceFactory.Settings(
            member,
            limits,
            timing.electionTimeoutNs(),
            LeaseService.minTtlSeconds(timing.heartbeatMs(), timing.electionTimeoutMs()),
            new SecureRandom()::nextLong),
        new ServiceFactory.Cluster(
            consensus, core.store().admission(), core.network().leaderClient(), leases, delegate),
        new ServiceFactory.Store(apply::view, apply::addEventSink, opened.storage.pins(), readers),
        memory,
        logins.tokens(),
        stats,
        auditLog);
  }

  private ServiceFactory.Memory createMemory() {
    MemoryLedger ledger = opened.ledger;
    long chunkPoolBytes =
        Math.min(
            Limits.REPLY_POOL_BYTES,
            MemoryUse.REPLIES.limitBytes(opened.host.resources().heapBytes()));
    return new ServiceFactory.Memory(
        ledger.account(MemoryUse.REPLIES),
        new ChunkPool(chunkPoolBytes),
        WatchLimits.of(
            opened.host.resources(), ledger, limits.maxRequestBytes(), timing.progressNotifyNs()),
        WatchService.Bounds.of(timing.electionTimeoutNs()),
        ledger.account(MemoryUse.WATCH_RESPONSES));
  }

  private ServiceFactory.Administration createAdministration(
      Logins logins, CredentialCache passwords) {
    Resources resources = opened.host.resources();
    NodeConfig.Rules rules = opened.config.rules();
    return new ServiceFactory.Administration(
        new StoreCapacity(core.store().quota(), core.store().disk()::spareBytes, resources),
        new StoreScans(
                resources,
                opened.ledger.account(MemoryUse.STORE_SCANS),
                readers,
                opened.storage.pins(),
                opened.storage.temporaryDirectory())
            .withRewrite(new Defragmenter(core.store(), opened.storage)),
        consensus,
        consensus.links(),
        new ReconfigCheck.Rules(rules.strictReconfigCheck(), rules.maxLearners()),
        logins.passwords(),
        passwords,
        () -> Instant.now().getEpochSecond(),
        this::hasHashMismatch);
  }

  private boolean hasHashMismatch() {
    return opened.warnings.isRaised(CorruptionReporter.HASH_MISMATCH);
  }
}
