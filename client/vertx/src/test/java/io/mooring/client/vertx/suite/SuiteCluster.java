package io.mooring.client.vertx.suite;

import io.mooring.client.MooringClient;
import io.mooring.client.vertx.MooringClusterManager;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.spi.cluster.ClusterManager;
import java.io.ObjectInputFilter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * A Vert.x cluster for one of Vert.x's own tests, which the classes of this package inherit. All
 * share one member, which ends with the JVM, and each has a prefix of its own.
 */
final class SuiteCluster {
  /** The budget sets the quota, and the tests of failover write much history. */
  private static final MooringCluster MEMBER =
      MooringCluster.builder().memoryBudget(1L << 30).start();

  private static final String ENDPOINT = MEMBER.clientUrls().get(0).toString();

  /** Several, so that nodes do not hear of each other's changes through one stream. */
  private static final List<MooringClient> CLIENTS =
      Stream.generate(() ->
              MooringClient.builder()
                  .endpoints(ENDPOINT)
                  .timeout(Duration.ofMinutes(1))
                  .failoverTimeout(Duration.ofMinutes(1))
                  .build())
          .limit(3)
          .toList();

  private static final AtomicInteger CLUSTERS = new AtomicInteger();

  private final String prefix = "/vertx/" + CLUSTERS.incrementAndGet() + "/";
  private final AtomicInteger nodes = new AtomicInteger();

  ClusterManager newNode() {
    MooringClient client = CLIENTS.get(nodes.getAndIncrement() % CLIENTS.size());
    return MooringClusterManager.builder()
        .prefix(prefix)
        .serialFilter(ObjectInputFilter.Config.createFilter("io.vertx.tests.**"))
        .build(client);
  }

  /** The options with which another JVM joins. */
  List<String> jvmOptions() {
    return List.of(
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Dvertx.mooring.endpoints=" + ENDPOINT,
        "-Dvertx.mooring.prefix=" + prefix,
        "-Dvertx.mooring.node-ttl=6");
  }
}
