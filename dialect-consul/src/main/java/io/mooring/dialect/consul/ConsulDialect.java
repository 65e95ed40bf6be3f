package io.mooring.dialect.consul;

import io.mooring.catalogue.Namespace;
import io.mooring.config.DialectSettings;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.RegistryAccess;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves Consul's clients. No member is an agent: all state is replicated, and all answer alike.
 */
public final class ConsulDialect implements Dialect {

  private static final Logger LOG = LoggerFactory.getLogger(ConsulDialect.class);
  private static final long MAINTENANCE_NS = TimeUnit.SECONDS.toNanos(1);

  @Override
  public String name() {
    return ConsulFlags.NAME;
  }

  @Override
  public Server open(DialectSettings settings) {
    ConsulSettings site =
        new ConsulSettings(
            Namespace.of(settings.namespace()),
            settings.option(ConsulFlags.DATACENTER),
            settings.option(ConsulFlags.NODES).equals("shared"));
    CatalogRoutes.Shared lists = new CatalogRoutes.Shared();
    AtomicInteger waiting = new AtomicInteger();
    return (registry, first) -> {
      ConsulApi router = new ConsulApi(registry, site, new BlockingQueries(registry, waiting));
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
        maintain(registry, router, sessions, new DirectWrites(registry, kv));
      }
      return router;
    };
  }

  /** Does each second what no request causes, while this member leads. */
  private static void maintain(
      RegistryAccess registry, ConsulApi router, Sessions sessions, DirectWrites writes) {
    boolean leading = registry.isLeader() && !router.isClosed();
    Future<?> done =
        Future.join(writes.follow(leading), leading ? sessions.sweep() : Future.succeededFuture())
            .onFailure(cause -> LOG.debug("sessions or marks are not up to date yet", cause));
    if (!router.isClosed()) {
      done.onComplete(
          ended ->
              registry
                  .loop()
                  .timer(MAINTENANCE_NS, () -> maintain(registry, router, sessions, writes)));
    }
  }
}
