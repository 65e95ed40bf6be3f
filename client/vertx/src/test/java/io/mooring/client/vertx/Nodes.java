package io.mooring.client.vertx;

import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.spi.cluster.ClusterManager;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.core.ConditionFactory;

/** The clustered Vert.x instances of a test. */
final class Nodes implements AutoCloseable {
  private final List<Vertx> started = new ArrayList<>();

  Vertx start(ClusterManager manager) {
    VertxOptions options = new VertxOptions().setEventLoopPoolSize(1);
    options.getEventBusOptions().setHost("127.0.0.1");
    return add(Vertx.builder().with(options).withClusterManager(manager).buildClustered().await());
  }

  Vertx add(Vertx vertx) {
    started.add(vertx);
    return vertx;
  }

  @Override
  public void close() {
    started.forEach(vertx -> vertx.close().await());
    started.clear();
  }

  static MooringClient connect(MooringCluster to) {
    return MooringClient.builder()
        .endpoints(to.clientUrls().stream().map(URI::toString).toList())
        .timeout(Duration.ofMinutes(1))
        .build();
  }

  /** Replaces the store by an empty one, as a reset does after a change of the membership. */
  static void replaceStore(MooringCluster cluster, MooringClient client) throws IOException {
    try (ServerSocket learner = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      client.cluster().addLearner(List.of("http://127.0.0.1:" + learner.getLocalPort())).join();
      cluster.reset();
    }
  }

  static ConditionFactory soon() {
    return await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(10));
  }
}
