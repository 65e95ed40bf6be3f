package io.mooring.dialect.consul;

import io.mooring.catalogue.Dependents;
import io.mooring.catalogue.InstanceDraft;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.consul.agent.AgentIndex;
import io.mooring.dialect.consul.agent.AgentReads;
import io.mooring.dialect.consul.agent.AgentTable;
import io.mooring.dialect.consul.agent.AgentWrites;
import io.mooring.dialect.consul.agent.CallerNodeResolver;
import io.mooring.dialect.consul.agent.CheckOutputCache;
import io.mooring.dialect.consul.agent.ClusterRoutes;
import io.mooring.dialect.consul.agent.ConsulDetails;
import io.mooring.dialect.consul.agent.NodeEffects;
import io.mooring.dialect.consul.agent.NodeWrites;
import io.mooring.dialect.consul.catalog.CatalogRoutes;
import io.mooring.dialect.consul.catalog.CatalogWrites;
import io.mooring.dialect.consul.catalog.IdleNodeCollector;
import io.mooring.dialect.consul.catalog.NodeEffectsReconciler;
import io.mooring.dialect.consul.http.ConsulApi;
import io.mooring.dialect.consul.http.ConsulSettings;
import io.mooring.dialect.consul.http.IndexedReads;
import io.mooring.dialect.consul.http.JsonParts;
import io.mooring.dialect.consul.kv.DirectWriteMarker;
import io.mooring.dialect.consul.kv.KvRoutes;
import io.mooring.dialect.consul.kv.KvWriter;
import io.mooring.dialect.consul.kv.TxnRoute;
import io.mooring.dialect.consul.session.OrphanCollector;
import io.mooring.dialect.consul.session.SessionChecks;
import io.mooring.dialect.consul.session.SessionFeeds;
import io.mooring.dialect.consul.session.SessionRoutes;
import io.mooring.dialect.consul.session.SessionStore;
import io.mooring.dialect.consul.session.SessionSweeper;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.WebApi;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Entry point of the Consul API. Wires up the routes and their dependencies once per client event
 * loop.
 */
public final class ConsulDialect implements Dialect {

  private static final long LEADER_TASK_PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

  /** State shared by all of a member's event loops. */
  private record Shared(
      ConsulSettings settings,
      CatalogRoutes.Caches caches,
      JsonParts json,
      HttpMemory budget,
      AgentTable agents) {}

  @Override
  public String name() {
    return ConsulSettings.DIALECT;
  }

  @Override
  public void undrain(InstanceDraft instance) {
    ConsulDetails details = ConsulDetails.of(instance);
    if (!details.maintenance().isEmpty()) {
      details.withMaintenance("").writeTo(instance);
    }
  }

  @Override
  public String nodeDrainMessage(InstanceDraft instance) {
    return NodeEffects.maintenanceMessage(instance);
  }

  @Override
  public Optional<Dependents.Format> format() {
    return Optional.of(new SessionChecks.DependentsFormat());
  }

  @Override
  public ApiFactory open(Settings flags) {
    Shared shared =
        new Shared(
            ConsulSettings.of(flags),
            new CatalogRoutes.Caches(flags.memory()),
            new JsonParts(flags.memory()),
            flags.memory(),
            new AgentTable());
    return (registry, loop) -> createApi(registry, loop, shared);
  }

  private static WebApi createApi(RegistryAccess registry, DialectLoop loop, Shared shared) {
    IndexedReads indexedReads = new IndexedReads(registry, loop);
    AgentIndex agents = new AgentIndex(registry, loop, shared.agents());
    CheckOutputCache checkOutputs = new CheckOutputCache(shared.budget());
    KvWriter kv = new KvWriter(registry.store().transactions());
    SessionStore sessions = new SessionStore(registry, kv);

    CallerNodeResolver callerNodes = new CallerNodeResolver(loop, agents, shared.budget());
    ConsulApi api = new ConsulApi(registry, shared.settings(), callerNodes::nameOf);
    new ClusterRoutes(registry).addTo(api);
    new CatalogRoutes(registry, loop, indexedReads, shared.caches(), shared.json()).addTo(api);
    new AgentReads(registry, loop, agents, shared.json(), checkOutputs).addTo(api);
    NodeWrites nodes = new NodeWrites(registry, loop, agents);
    AgentWrites writes = new AgentWrites(registry, agents, nodes, checkOutputs);
    writes.addTo(api);
    new CatalogWrites(registry, loop, agents, shared.caches(), writes, nodes).addTo(api);
    new KvRoutes(registry, indexedReads, kv).addTo(api);
    new TxnRoute(registry.store(), indexedReads).addTo(api);
    SessionChecks sessionChecks = new SessionChecks(registry, loop, agents, sessions);
    SessionFeeds sessionFeeds = new SessionFeeds(registry.store(), loop);
    new SessionRoutes(registry.store(), indexedReads, sessionFeeds, sessions, sessionChecks)
        .addTo(api);

    if (loop.isFirst()) {
      loop.scheduleLeaderTask(LEADER_TASK_PERIOD_NS, new NodeEffectsReconciler(loop, nodes));
      loop.scheduleLeaderTask(LEADER_TASK_PERIOD_NS, new IdleNodeCollector(registry, loop, agents));
      loop.scheduleLeaderTask(LEADER_TASK_PERIOD_NS, sessionChecks);
      loop.scheduleLeaderTask(LEADER_TASK_PERIOD_NS, new SessionSweeper(loop, registry, sessions));
      OrphanCollector orphans = new OrphanCollector(loop, registry.store(), sessions);
      loop.scheduleLeaderTask(LEADER_TASK_PERIOD_NS, orphans);
      loop.scheduleLeaderTask(
          LEADER_TASK_PERIOD_NS, new DirectWriteMarker(loop, registry, orphans));
    }
    return api;
  }
}
