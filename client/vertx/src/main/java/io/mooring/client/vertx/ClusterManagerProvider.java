package io.mooring.client.vertx;

import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxServiceProvider;
import java.time.Duration;

/**
 * Supplies a {@link MooringClusterManager} to applications that do not configure a cluster manager,
 * such as the Vert.x launcher with {@code -cluster}. It does so only if the system property {@code
 * vertx.mooring.endpoints} is set, so this jar can also be used just as an address resolver
 * alongside another cluster manager. The optional properties are {@code vertx.mooring.prefix} and
 * {@code vertx.mooring.node-ttl} (in seconds).
 *
 * <p>Vert.x loads this class through its service loader. Applications do not use it directly.
 */
public final class ClusterManagerProvider implements VertxServiceProvider {
  /** Called by the service loader. */
  public ClusterManagerProvider() {}

  @Override
  public void init(VertxBootstrap bootstrap) {
    String endpoints = System.getProperty("vertx.mooring.endpoints");
    if (endpoints == null || bootstrap.clusterManager() != null) {
      return;
    }
    MooringClusterManager.Builder builder = MooringClusterManager.builder();
    String prefix = System.getProperty("vertx.mooring.prefix");
    if (prefix != null) {
      builder.prefix(prefix);
    }
    String ttl = System.getProperty("vertx.mooring.node-ttl");
    if (ttl != null) {
      if (!ttl.matches("[0-9]{1,9}")) {
        throw new IllegalArgumentException("vertx.mooring.node-ttl must be a number of seconds");
      }
      builder.nodeTtl(Duration.ofSeconds(Long.parseLong(ttl)));
    }
    bootstrap.clusterManager(builder.buildFor(endpoints));
  }
}
