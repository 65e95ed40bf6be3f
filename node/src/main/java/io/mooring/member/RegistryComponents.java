package io.mooring.member;

import io.mooring.base.HealthWarnings;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.control.OverrideWriter;
import io.mooring.catalogue.store.Transactions;
import io.mooring.config.DialectSettings;
import io.mooring.console.HeldLeasesQuery;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.DialectMeter;
import io.mooring.dialect.DialectServer;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.CheckMeter;
import io.mooring.health.ProbePolicy;
import io.mooring.health.RegistryVerticle;
import io.mooring.member.listeners.ListenAddresses;
import io.mooring.metrics.CatalogueMetrics;
import io.mooring.metrics.HttpMetrics;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.read.ReaderPool;
import io.mooring.registry.api.CatalogueApi;
import io.mooring.registry.api.CatalogueRoutes;
import io.mooring.registry.api.DepartureSync;
import io.mooring.registry.api.OverrideHandlers;
import io.mooring.registry.api.RegistrationHandlers;
import io.mooring.registry.leader.MemberSurvey;
import io.mooring.registry.leader.RegistrySettings;
import io.mooring.registry.leader.TaskAssignment;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.registry.web.WebApi;
import io.mooring.service.ServiceFactory;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.inquiry.PeerQueries;
import io.mooring.watch.WatchHub;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** The registry API components that all of a member's event loops share, and their metrics. */
final class RegistryComponents {

  private final Catalogue catalogue;
  private final ProbePolicy probePolicy;
  private final CredentialCache credentialCache;
  private final RegistryVerticle verticle;
  private final AtomicInteger openStreams = new AtomicInteger();
  private final ServiceFactory services;
  private final MemberCore core;
  private final OpenedMember opened;

  private final Map<String, Dialect.ApiFactory> apis = new LinkedHashMap<>();
  private final HttpMemory httpMemory;
  private final HttpTraffic traffic;
  private final TaskAssignment taskAssignment;
  private final DepartureSync departures;
  private final HostResolver dialectResolver = HostResolver.ofSystem();
  private final Map<String, OverrideWriter.Undrainer> undrainers = Dialect.undrainers();
  private final DialectMeter dialectMeter = new DialectMeter();

  RegistryComponents(
      MemberCore core,
      Catalogue catalogue,
      ServiceFactory services,
      CredentialCache credentialCache,
      ReaderPool readers,
      HttpTraffic traffic,
      Supplier<PeerQueries> peerQueries) {
    this.traffic = traffic;
    this.catalogue = catalogue;
    this.services = services;
    this.core = core;
    this.opened = core.opened;

    this.probePolicy =
        new ProbePolicy(
            opened.config.catalogue().probedNetworks(),
            ListenAddresses.ports(opened.config),
            () -> core.apply().view().members(),
            HostResolver.ofSystem()); // separate, so that hung lookups never delay peers
    this.credentialCache = credentialCache;
    this.httpMemory = new HttpMemory(opened.ledger);
    this.taskAssignment = opened.role.taskAssignment(core);
    CheckMeter meter = new CheckMeter();
    MemberSurvey.Cluster cluster =
        new MemberSurvey.Cluster(
            opened.info.memberId(), core.raft(), core.raft().links(), taskAssignment, peerQueries);
    this.departures = new DepartureSync(opened.loops.peer(), cluster, catalogue);
    this.verticle =
        new RegistryVerticle(
            new RegistryVerticle.Components(
                opened.clock,
                cluster,
                catalogue,
                probePolicy,
                this::newRegistrar,
                meter,
                RegistrySettings.of(opened.config),
                guardParts(readers),
                opened.warnings));
    CatalogueMetrics.register(opened.metrics, catalogue, openStreams::get);
    CatalogueMetrics.registerMemory(opened.metrics, httpMemory);
    CatalogueMetrics.registerChecks(opened.metrics, meter);
    HttpMetrics.register(opened.metrics, traffic);
    reportFullCatalogue();
    for (DialectSettings settings : opened.config.dialects()) {
      Dialect dialect = Dialect.named(settings.name());
      apis.put(settings.name(), dialect.open(new Dialect.Settings(settings, httpMemory)));
    }
    if (!apis.isEmpty()) {
      HttpMetrics.registerDialects(opened.metrics, traffic, Set.copyOf(apis.keySet()));
      CatalogueMetrics.registerDialects(opened.metrics, dialectMeter);
    }
  }

  private RegistryVerticle.GuardComponents guardParts(ReaderPool readers) {
    return new RegistryVerticle.GuardComponents(
        opened.config.limits().guardedPrefixes(),
        core.store().outages(),
        new Dependents(Dialect.formats()),
        readers,
        () -> core.apply().view().engine());
  }

  private void reportFullCatalogue() {
    HealthWarnings.HealthWarning warning =
        opened.warnings.declare("catalogue-full", "The service catalog is nearly full");
    catalogue.addListener(() -> {
      if (catalogue.view().shares().isOnReserve()) {
        warning.raise(
            "New instances are rejected in any namespace that exceeds its share. Deregister"
                + " instances, or increase --catalogue-max-bytes or the heap.");
      } else {
        warning.clear();
      }
    });
  }

  DepartureSync departures() {
    return departures;
  }

  RegistryVerticle verticle() {
    return verticle;
  }

  /** Returns the components that the HTTP APIs share on a client event loop. */
  HttpPipeline.Components pipeline(Loop loop, ServiceFactory.Services loopServices) {
    return new HttpPipeline.Components(
        loop,
        loopServices.access(),
        credentialCache,
        httpMemory,
        traffic,
        new SlowReaders(loop),
        loopServices.auditor());
  }

  /** Creates the catalog API's service on a watch hub's event loop. */
  CatalogueService catalogueService(WatchHub hub, ServiceFactory.Services loopServices) {
    return new CatalogueService(
        opened.info, core.raft(), loopServices.access(), services.renewalForwarder(hub.loop()));
  }

  /** Creates a registrar for an event loop, with its own service instances. */
  private InstanceRegistrar newRegistrar(Loop loop) {
    ServiceFactory.Core loopServices = services.createCore(loop);
    return new InstanceRegistrar(
        loop,
        core.raft(),
        catalogue,
        loopServices.access(),
        new Transactions(services.localClient(loopServices)),
        services.renewalForwarder(loop),
        services.minTtlSeconds());
  }

  /** Builds the JSON API handlers for a client event loop. */
  CatalogueRoutes.Handlers createHandlers(
      VertxLoop loop,
      CatalogueService service,
      ReaderPool readers,
      HeldLeasesQuery heldLeases,
      CallDispatcher calls) {
    InstanceRegistrar registrar = newRegistrar(loop);
    return new CatalogueRoutes.Handlers(
        new CatalogueApi(
            loop,
            new CatalogueApi.Shared(
                catalogue, readers, httpMemory, heldLeases::queryLeader, departures, openStreams),
            service,
            calls),
        new OverrideHandlers(
            loop, catalogue, service, registrar, new OverrideWriter(registrar, undrainers)),
        new RegistrationHandlers(loop, catalogue, service, registrar, probePolicy));
  }

  /** Builds the compatibility API servers for a client event loop, keyed by name. */
  Map<String, DialectServer> createDialectServers(
      VertxLoop loop,
      WatchHub hub,
      ServiceFactory.Services loopServices,
      ReaderPool readers,
      boolean firstLoop) {
    Map<String, DialectServer> servers = new HashMap<>();
    apis.forEach((name, factory) -> {
      DialectLoop.Shared shared =
          new DialectLoop.Shared(
              name, catalogue, readers, dialectResolver, taskAssignment, dialectMeter);
      DialectLoop dialectLoop = new DialectLoop(loop, firstLoop, shared);
      WebApi api = factory.create(access(name, loop, hub, loopServices, readers), dialectLoop);
      servers.put(name, new DialectServer(name, dialectLoop, api, pipeline(loop, loopServices)));
    });
    return servers;
  }

  private RegistryAccess access(
      String dialect,
      VertxLoop loop,
      WatchHub hub,
      ServiceFactory.Services loopServices,
      ReaderPool readers) {
    return new RegistryAccess(
        dialect,
        loop,
        new RegistryAccess.Shared(
            opened.clock,
            core.raft(),
            core.store().outages(),
            catalogue,
            probePolicy,
            undrainers,
            readers,
            core.store().limitWarnings()),
        catalogueService(hub, loopServices),
        newRegistrar(loop),
        new StoreAccess(
            loop,
            core.raft(),
            loopServices.access(),
            services.localClient(hub, loopServices),
            loopServices.lease()));
  }
}
