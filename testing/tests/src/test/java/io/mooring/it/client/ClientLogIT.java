package io.mooring.it.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.ServiceInstance.Status;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the log of an application says about its cluster and its own instance. */
@Tag("gate")
class ClientLogIT {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration INTERVAL = Duration.ofHours(1);

  enum Outage {
    ALL_KILLED,
    ALL_PAUSED,
    NO_MAJORITY
  }

  private final Logger logger = Logger.getLogger("io.mooring.client");
  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final Handler handler =
      new Handler() {
        @Override
        public void publish(LogRecord line) {
          lines.add(line.getLevel() + " " + line.getMessage());
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void listen() {
    logger.addHandler(handler);
  }

  @AfterEach
  void stopListening() {
    logger.removeHandler(handler);
  }

  @ParameterizedTest
  @EnumSource
  void anOutageIsOneWarningAndItsEndOneLine(Outage outage) {
    try (MooringCluster cluster = MooringCluster.start(outage == Outage.NO_MAJORITY ? 2 : 1);
        MooringClient client =
            MooringClient.builder()
                .urls(List.of(cluster.member(0).clientUrl()))
                .discoverMembers(false)
                .timeout(PATIENCE)
                .failoverTimeout(Duration.ofSeconds(1))
                .sessionTtl(Duration.ofSeconds(5))
                .build()) {
      String address = cluster.member(0).clientUrl().getAuthority();
      client.blocking().register(ServiceInstance.builder("pay", "http://192.0.2.7:80").build());
      ClusterMember last = cluster.member(cluster.members().size() - 1);
      lines.clear();

      if (outage == Outage.ALL_PAUSED) {
        last.pause();
      } else {
        last.kill();
      }
      await().atMost(PATIENCE).until(() -> !linesWith("Mooring is ", address).isEmpty());
      if (outage == Outage.ALL_PAUSED) {
        last.resume();
      } else {
        last.restart();
      }
      await().atMost(PATIENCE).until(() -> linesWith("Mooring is ", address).size() > 1);

      assertThat(linesWith("Mooring is ", address))
          .satisfiesExactly(
              loss -> assertThat(loss).startsWith("WARNING Mooring is unavailable"),
              end -> assertThat(end).startsWith("INFO Mooring is available again"));
    }
  }

  @Test
  void aFailingHealthCheckIsLoggedWithItsReasonAndSoIsItsEnd() throws IOException {
    AtomicInteger status = new AtomicInteger(404);
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(status.get(), -1);
          exchange.close();
        });
    server.start();
    String id = "127.0.0.1:" + server.getAddress().getPort();
    String url = "http://" + id + "/ready";
    try (MooringCluster cluster = MooringCluster.builder().healthChecks().start();
        MooringClient client =
            MooringClient.builder()
                .urls(cluster.clientUrls())
                .timeout(PATIENCE)
                .sessionTtl(Duration.ofDays(1))
                .build()) {
      ServiceInstance instance =
          ServiceInstance.builder("pay", "http://" + id).healthCheck(url, INTERVAL).build();
      Registration registration = client.blocking().register(instance);

      cluster.advance(INTERVAL);
      await().atMost(PATIENCE).until(() -> registration.instance().status() == Status.DOWN);
      registration.update(instance.toBuilder().version("2").build()).join();
      status.set(200);
      cluster.advance(INTERVAL);
      await().atMost(PATIENCE).until(() -> linesWith("Mooring marked", id).size() > 1);

      assertThat(linesWith("Mooring marked", id))
          .containsExactly(
              "WARNING Mooring marked pay/%s as DOWN, so it gets no traffic.".formatted(id)
                  + " Its health check failed: HTTP 404",
              "INFO Mooring marked pay/%s as UP: its health check has recovered".formatted(id));
    } finally {
      server.stop(0);
    }
  }

  /** The clients of other tests write to the same logger, but about other addresses. */
  private List<String> linesWith(String text, String address) {
    return lines.stream().filter(line -> line.contains(text) && line.contains(address)).toList();
  }
}
