package io.mooring.client.vertx;

import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.spi.VertxServiceProvider;
import java.time.Duration;

/**
 * Gives a {@link MooringClusterManager} to programs that name none, such as Vert.x's launcher with
 * {@code -cluster}, if the system property {@code vertx.mooring.endpoints} is set. Without it, this
 * jar can serve as an address resolver beside another cluster manager. Optional properties are
 * {@code vertx.mooring.prefix} and {@code vertx.mooring.node-ttl}, in seconds.
 *
 * <p>Vert.x finds this class as a service; applications have no use for it.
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
