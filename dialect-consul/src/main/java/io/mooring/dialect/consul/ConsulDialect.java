package io.mooring.dialect.consul;

import io.mooring.config.DialectSettings;
import io.mooring.dialect.Dialect;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Serves Consul's clients. No member is an agent: all state is replicated, and all answer alike.
 */
public final class ConsulDialect implements Dialect {

  @Override
  public String name() {
    return ConsulFlags.NAME;
  }

  @Override
  public Server open(DialectSettings settings) {
    Site site =
        new Site(
            settings.namespace(),
            settings.option(ConsulFlags.DATACENTER),
            settings.option(ConsulFlags.NODES).equals("shared"));
    CatalogRoutes.Shared lists = new CatalogRoutes.Shared();
    AtomicInteger waiting = new AtomicInteger();
    return (registry, first) -> {
      Router router = new Router(registry, site, new BlockingQueries(registry, waiting));
      Txns txns = new Txns(registry);
      KvStore kv = new KvStore(txns);
      Sessions sessions = new Sessions(registry, txns, kv);
      AgentIndex index = new AgentIndex(registry);
      new ClusterRoutes(registry).addTo(router);
      new CatalogRoutes(registry, router.blocking(), lists).addTo(router);
      new AgentReads(registry, index).addTo(router);
      new AgentWrites(registry, index).addTo(router);
      new KvRoutes(registry, router.blocking(), kv).addTo(router);
      new SessionRoutes(registry, router.blocking(), sessions).addTo(router);
      if (first) {
        sessions.sweepUntil(router::isClosed);
      }
      return router;
    };
  }
}
