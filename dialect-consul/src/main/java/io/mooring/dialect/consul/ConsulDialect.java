package io.mooring.dialect.consul;

import io.mooring.catalogue.Draft;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.registry.web.WebApi;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Serves Consul's clients: it puts the parts of the dialect together, once for each loop. */
public final class ConsulDialect implements Dialect {

  private static final long DUTY_PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

  /** What all loops of a member share. */
  private record Shared(
      ConsulSettings settings,
      CatalogRoutes.Caches caches,
      JsonParts json,
      AgentTable agents,
      AtomicInteger waitingQueries) {}

  @Override
  public String name() {
    return ConsulFlags.NAME;
  }

  @Override
  public void undrain(Draft own) {
    ConsulDetails details = ConsulDetails.of(own);
    if (!details.maintenance().isEmpty()) {
      details.withMaintenance("").writeTo(own);
    }
  }

  @Override
  public ApiFactory open(Settings flags) {
    Shared shared =
        new Shared(
            ConsulSettings.of(flags),
            new CatalogRoutes.Caches(flags.budget()),
            new JsonParts(flags.budget()),
            new AgentTable(),
            new AtomicInteger());
    return (registry, loop) -> createApi(registry, loop, shared);
  }

  private static WebApi createApi(RegistryAccess registry, DialectLoop loop, Shared shared) {
    IndexedReads indexed = new IndexedReads(registry, loop, shared.waitingQueries());
    AgentIndex agents = new AgentIndex(registry, loop, shared.agents());
    KvWriter kv = new KvWriter(registry.store().transactions());
    Sessions sessions = new Sessions(registry, kv);

    ConsulApi api = new ConsulApi(registry, shared.settings());
    new ClusterRoutes(registry).addTo(api);
    new CatalogRoutes(registry, loop, indexed, shared.caches(), shared.json()).addTo(api);
    new AgentReads(registry, loop, agents, shared.json()).addTo(api);
    AgentWrites writes = new AgentWrites(registry, agents);
    writes.addTo(api);
    new CatalogWrites(registry, loop, agents, writes).addTo(api);
    new KvRoutes(registry, indexed, kv).addTo(api);
    new TxnRoute(registry.store(), indexed).addTo(api);
    new SessionRoutes(registry.store(), indexed, sessions).addTo(api);

    if (loop.isFirst()) {
      loop.whileLeading(DUTY_PERIOD_NS, new SessionSweeper(loop, registry.store(), sessions));
      OrphanCollector orphans = new OrphanCollector(loop, registry.store(), sessions);
      loop.whileLeading(DUTY_PERIOD_NS, orphans);
      loop.whileLeading(DUTY_PERIOD_NS, new DirectWrites(loop, registry, orphans));
    }
    return api;
  }
}
