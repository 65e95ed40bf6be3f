package io.mooring.member;

import io.mooring.api.storage.PinRegistry;
import io.mooring.apply.ApplyDriver;
import io.mooring.auth.Logins;
import io.mooring.backup.StoreScans;
import io.mooring.base.Resources;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.LoopDelay;
import io.mooring.eventloop.VertxLoop;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.LeaseVerticle;
import io.mooring.metrics.ConnectionMetrics;
import io.mooring.metrics.GrpcMetrics;
import io.mooring.metrics.LeaseMetrics;
import io.mooring.metrics.ProcessMetrics;
import io.mooring.metrics.Registrar;
import io.mooring.metrics.RequestMetrics;
import io.mooring.metrics.StoreMetrics;
import io.mooring.metrics.WatchMetrics;
import io.mooring.net.gateway.JsonGateway;
import io.mooring.net.grpc.EtcdRoutes;
import io.mooring.net.grpc.GrpcHandler;
import io.mooring.net.grpc.GrpcRoutes;
import io.mooring.net.grpc.GrpcStats;
import io.mooring.net.grpc.LeaderGate;
import io.mooring.net.grpc.LearnerGuard;
import io.mooring.net.grpc.RequestBudget;
import io.mooring.net.http.BrowserGuard;
import io.mooring.net.http.ClientHandlers;
import io.mooring.net.http.HttpRouter;
import io.mooring.net.http.PrometheusPage;
import io.mooring.net.http.StatusPages;
import io.mooring.raft.RaftDriver;
import io.mooring.read.HeaderWriter;
import io.mooring.read.LeaseReader;
import io.mooring.read.RangeReader;
import io.mooring.read.Readers;
import io.mooring.read.ReplyBudget;
import io.mooring.read.RevisionLimit;
import io.mooring.read.StoreCapacity;
import io.mooring.service.AccessControl;
import io.mooring.service.AuthService;
import io.mooring.service.ClusterService;
import io.mooring.service.DebugVariables;
import io.mooring.service.ElectionService;
import io.mooring.service.HealthService;
import io.mooring.service.HeapGuard;
import io.mooring.service.KeyQueue;
import io.mooring.service.KvService;
import io.mooring.service.LeaderRouter;
import io.mooring.service.LeaseClient;
import io.mooring.service.LeaseService;
import io.mooring.service.LocalClient;
import io.mooring.service.LockService;
import io.mooring.service.MaintenanceService;
import io.mooring.service.MemberInfo;
import io.mooring.service.Probes;
import io.mooring.service.Proposer;
import io.mooring.service.QuotaGuard;
import io.mooring.service.ReconfigCheck;
import io.mooring.service.ServiceLimits;
import io.mooring.service.ServiceStats;
import io.mooring.service.SlowRequests;
import io.mooring.service.WatchService;
import io.mooring.watch.ResponseMemory;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchLimits;
import io.mooring.watch.WatchResponses;
import io.mooring.watch.WatcherMemory;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/**
 * Builds the services of a member. Every client loop has its own services, made by {@link
 * #handlersOf}; this class holds what all loops share.
 */
final class ClientApi {

  private final MemberCore core;
  private final Resources resources;
  private final Vertx vertx;
  private final MemberInfo member;
  private final ServiceLimits limits;
  private final StoreCapacity capacity;
  private final NodeConfig.Timing timing;
  private final RaftDriver consensus;
  private final ApplyDriver apply;
  private final PinRegistry pins;
  private final LeaseExpiry leases;
  private final LeaderRouter leaderRouter;
  private final Logins logins;
  private final Readers readers;
  private final HeaderWriter headers;
  private final StoreScans scans;
  private final RevisionLimit revisions;
  private final ReplyBudget budget;
  private final WatcherMemory watcherMemory;
  private final ResponseMemory watchResponses;
  private final RequestBudget requests;
  private final GrpcStats grpcStats;
  private final ServiceStats serviceStats;
  private final List<WatchHub> hubs = new CopyOnWriteArrayList<>();
  private final List<LoopDelay> delays = new CopyOnWriteArrayList<>();
  private final AtomicInteger nextLoop = new AtomicInteger();

  /**
   * Prepares the services, and registers their metrics.
   *
   * @param core a member that has started
   */
  ClientApi(
      MemberCore core,
      LeaseVerticle background,
      Readers readers,
      GrpcStats grpcStats,
      Logins logins) {
    this.core = core;
    this.resources = core.resources();
    this.budget = ReplyBudget.ofHeap(resources);
    this.watcherMemory = WatcherMemory.ofHeap(resources);
    this.watchResponses = ResponseMemory.ofHeap(resources);
    this.vertx = core.loops().vertx();
    this.member = core.info();
    this.limits = core.limits();
    this.capacity = new StoreCapacity(core.quota(), core.disk()::spareBytes, resources);
    this.timing = core.config().timing();
    this.consensus = core.raft();
    this.apply = core.apply();
    this.pins = core.storage().pins();
    this.leases = background.leases();
    this.leaderRouter =
        new LeaderRouter(
            consensus,
            core.network().leaderClient(),
            member.memberId(),
            timing.electionTimeoutNs());
    this.logins = logins;
    this.readers = readers;
    this.revisions = RevisionLimit.ofHeap(resources, readers);
    this.headers =
        new HeaderWriter(member.clusterId(), member.memberId(), () -> consensus.status().term());
    this.scans = new StoreScans(resources, readers, pins, core.storage().temporaryFiles());
    this.requests = RequestBudget.ofHeap(resources, limits.maxMessageBytes());
    this.grpcStats = grpcStats;
    NodeConfig.Logs.Slow slow = core.config().logs().slow();
    this.serviceStats = new ServiceStats(new SlowRequests(slow.requestNs(), slow.applyNs()));
    delays.add(LoopDelay.of("raft", core.raftLoop()));
    delays.add(LoopDelay.of("background", background.loop()));
    delays.add(LoopDelay.of("log", core.loops().log()));
    delays.add(LoopDelay.of("apply", core.loops().apply()));
    Registrar metrics = core.metrics();
    ConnectionMetrics.register(metrics, core.loops().connections(), requests);
    GrpcMetrics.register(metrics, grpcStats);
    RequestMetrics.register(metrics, serviceStats, readers, budget);
    StoreMetrics.registerCapacity(metrics, apply::view, capacity);
    StoreMetrics.registerScans(metrics, scans.meter());
    WatchMetrics.register(metrics, hubs);
    LeaseMetrics.registerClock(metrics, leases.meter());
    ProcessMetrics.register(metrics, delays);
  }

  /** Builds the services of a client loop. Called on that loop, before it listens. */
  ClientHandlers handlersOf(VertxLoop loop) {
    delays.add(LoopDelay.of("client-" + nextLoop.getAndIncrement(), loop));
    GrpcHandler grpc =
        new GrpcHandler(
            loop,
            requests,
            routes(loop, readerOf(loop)),
            grpcStats,
            new LeaderGate(loop, consensus::leaderlessNs, timing.electionTimeoutNs()));
    return new ClientHandlers(grpc, new HttpRouter(vertx, router -> addRoutes(router, loop, grpc)));
  }

  private void addRoutes(Router router, VertxLoop loop, GrpcHandler grpc) {
    NodeConfig.Http http = core.config().http();
    router.route().handler(new BrowserGuard(http.origins(), http.hosts()));
    if (http.gateway()) {
      new JsonGateway(grpc.calls(), () -> consensus.view().auth().enabled()).addTo(router);
    }
    pagesOf(loop, () -> true).addTo(router);
  }

  /** Builds the handler of the metrics URLs. */
  Handler<HttpServerRequest> metricsHandler(VertxLoop loop) {
    return new HttpRouter(
        vertx, pagesOf(loop, core.loops().connections()::listening)::addMonitoringTo);
  }

  private StatusPages pagesOf(VertxLoop loop, BooleanSupplier listening) {
    return new StatusPages(
        member,
        new Probes(loop, member.memberId(), consensus, readerOf(loop), serviceStats, listening),
        new PrometheusPage(
            loop, core.metrics().registry(), core.metrics().countersWithoutTotal(), readers::offer),
        new DebugVariables(member.memberId(), consensus, consensus.links()));
  }

  private RangeReader readerOf(VertxLoop loop) {
    return new RangeReader(loop, readers, budget, headers, consensus::view, pins);
  }

  private GrpcRoutes routes(VertxLoop loop, RangeReader reader) {
    AccessControl access = access(loop);
    Proposer proposer = proposer(access);
    QuotaGuard guard =
        new QuotaGuard(core.quota(), core.disk()::isFull, consensus, member.memberId());
    GrpcRoutes routes =
        new GrpcRoutes(
            new LearnerGuard(() -> consensus.view().members().isLearner(member.memberId())));
    KvService kv = new KvService(access, proposer, guard, reader, limits, serviceStats);
    EtcdRoutes.kv(routes, kv);
    WatchHub hub = hub(loop);
    EtcdRoutes.watch(routes, watch(hub, access));
    LeaseService lease =
        new LeaseService(
            consensus,
            access,
            proposer,
            guard,
            new LeaseClient(loop, leaderRouter, leases),
            new LeaseReader(loop, readers),
            new LeaseService.Grants(
                LeaseService.minTtlSeconds(timing.heartbeatMs(), timing.electionTimeoutMs()),
                new Random(new SecureRandom().nextLong())));
    EtcdRoutes.lease(routes, lease);
    locksAndElections(routes, new LocalClient(consensus, access, kv, lease, hub), proposer);
    EtcdRoutes.maintenance(
        routes,
        new MaintenanceService(consensus, access, proposer, member, capacity, consensus, scans));
    EtcdRoutes.cluster(routes, clusterService(access, proposer));
    EtcdRoutes.auth(
        routes, new AuthService(consensus, access, proposer, logins.passwords(), logins.tokens()));
    EtcdRoutes.health(routes, new HealthService());
    return routes;
  }

  private AccessControl access(Loop loop) {
    return new AccessControl(consensus, logins.tokens(), new LeaseReader(loop, readers));
  }

  private Proposer proposer(AccessControl access) {
    HeapGuard heap = new HeapGuard(revisions, new Random(new SecureRandom().nextLong()));
    return new Proposer(
        core.guardedRaft(readers), access, headers, limits, serviceStats, budget, heap);
  }

  /** Builds the service for requests that another member forwards to this one as leader. */
  ClusterService clusterService() {
    AccessControl access = access(core.raftLoop());
    return clusterService(access, proposer(access));
  }

  private ClusterService clusterService(AccessControl access, Proposer proposer) {
    NodeConfig.Rules rules = core.config().rules();
    return new ClusterService(
        access,
        proposer,
        new ReconfigCheck(
            new ReconfigCheck.Rules(rules.strictReconfigCheck(), rules.maxLearners()),
            member.memberId(),
            consensus,
            consensus.links()),
        leaderRouter,
        serviceStats,
        () -> Instant.now().getEpochSecond());
  }

  private void locksAndElections(GrpcRoutes routes, LocalClient client, Proposer proposer) {
    KeyQueue queue = new KeyQueue(client, consensus);
    EtcdRoutes.lock(routes, new LockService(client, queue, proposer));
    EtcdRoutes.election(
        routes,
        new ElectionService(consensus, client, queue, proposer, timing.electionTimeoutNs()));
  }

  private WatchHub hub(VertxLoop loop) {
    WatchHub hub =
        new WatchHub(
            loop,
            apply::view,
            readers,
            pins,
            new WatchResponses(
                member.clusterId(), member.memberId(), () -> consensus.status().term()),
            WatchLimits.of(
                resources, watcherMemory, limits.maxRequestBytes(), timing.progressNotifyNs()));
    hubs.add(hub);
    apply.addEventSink(hub);
    hub.start();
    return hub;
  }

  private WatchService watch(WatchHub hub, AccessControl access) {
    return new WatchService(
        consensus,
        access,
        hub,
        WatchService.Bounds.of(resources, timing.electionTimeoutNs()),
        watchResponses);
  }
}
