package io.mooring.it.registry;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.mooring.api.testing.Covers;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Trouble of the probers takes no running instance out. Time passes on the test kit's clock. */
@Tag("gate")
class ProbeGuaranteesIT {

  /** Instead of a status code: the request gets no answer. */
  private static final int SILENT = 0;

  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Duration HOUR = Duration.ofHours(1);

  /** The status code by the id of the instance. */
  private volatile ToIntFunction<Integer> status = id -> 200;

  private final AtomicInteger probes = new AtomicInteger();
  private HttpServer server;

  @BeforeEach
  void listen() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        exchange -> {
          probes.incrementAndGet();
          int code = status.applyAsInt(Integer.valueOf(exchange.getRequestURI().getQuery()));
          if (code != SILENT) {
            exchange.sendResponseHeaders(code, -1);
            exchange.close();
          }
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private static CatalogueClient api(MooringCluster cluster) {
    return new CatalogueClient(cluster.leader().clientUrl().getPort());
  }

  private void register(MooringCluster cluster, int count, String check) {
    for (int id = 0; id < count; id++) {
      String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/?" + id;
      api(cluster)
          .call(
              "POST register",
              "{'service':'db','id':'%s','endpoints':['tcp://db:1'],'checks':[{'url':'%s',%s}]}"
                  .formatted(id, url, check));
    }
    cluster.advance(Duration.ZERO);
  }

  private static List<Object> statuses(MooringCluster cluster) {
    return api(cluster).each("instances", "status");
  }

  private static String metrics(MooringCluster cluster) {
    return new JsonClient(cluster.leader().clientUrl().getPort())
        .send("GET /metrics", "", BodyHandlers.ofString())
        .body();
  }

  @Test
  @Covers("G2")
  void afterARestartTheProbesAreSpreadOverTheirInterval() {
    try (MooringCluster cluster = MooringCluster.builder().healthChecks().start()) {
      register(cluster, 20, "'interval':'24h','timeout':'30s'");
      probes.set(0);
      cluster.member(0).restart();
      cluster.advance(Duration.ZERO);
      assertThat(probes).hasValueLessThan(3);
      cluster.advance(Duration.ofHours(12));
      assertThat(probes).hasValueBetween(1, 19);
      cluster.advance(Duration.ofHours(12));
      assertThat(probes).hasValueGreaterThanOrEqualTo(20);
    }
  }

  @Test
  @Covers({"G2", "G3"})
  void silenceBeyondTheShareIsHeldForABoundedTime() {
    try (MooringCluster cluster =
        MooringCluster.builder()
            .healthChecks()
            .flag("lease-expiry-guard-prefixes", "/services/*=50")
            .start()) {
      register(cluster, 6, "'interval':'1m','timeout':'500ms','removeAfter':'1m'");
      assertThat(statuses(cluster)).isEqualTo(Collections.nCopies(6, "UP"));

      status = id -> id == 0 ? SILENT : 200;
      cluster.advance(MINUTE);
      assertThat(statuses(cluster)).as("within the share").containsOnlyOnce("DOWN");
      status = id -> 200;
      cluster.advance(MINUTE);

      status = id -> SILENT;
      cluster.advance(MINUTE);
      cluster.advance(MINUTE);
      cluster.advance(MINUTE);
      List<Object> held = statuses(cluster);
      assertThat(held).as("none is removed").hasSize(6);
      assertThat(Collections.frequency(held, "UP")).isGreaterThanOrEqualTo(3);
      assertThat(cluster.logs())
          .contains("instances of db in namespace default are not responding");
      assertThat(metrics(cluster))
          .contains("mooring_danger{danger=\"probes-held\"} 1")
          .contains("mooring_health_checks_held " + Collections.frequency(held, "UP"));

      int answering =
          Integer.parseInt((String) api(cluster).each("instances?status=UP", "id").get(0));
      status = id -> id == answering ? 503 : SILENT;
      cluster.advance(MINUTE);
      assertThat(api(cluster).each("instances?id=" + answering, "status"))
          .as("an answer counts at once")
          .containsExactly("DOWN");

      cluster.advance(Duration.ofMinutes(2));
      assertThat(statuses(cluster)).as("after five minutes").doesNotContain("UP");
      assertThat(metrics(cluster)).contains("mooring_danger{danger=\"probes-held\"} 0");
      cluster.advance(Duration.ofMinutes(4));
      assertThat(statuses(cluster)).isEmpty();
    }
  }

  @Test
  @Covers("G2")
  void oneMemberThatReachesAnInstanceKeepsItUpAndWitnessesRespectTheRow() {
    try (MooringCluster cluster = MooringCluster.builder().members(3).healthChecks().start()) {
      register(cluster, 1, "'interval':'1h','timeout':'1s','passes':2");
      cluster.advance(HOUR);
      assertThat(statuses(cluster)).containsExactly("UP");

      // One answer is enough, whichever witness gets it.
      assertThat(probe(cluster, SILENT, SILENT, 200)).isEqualTo("UP");
      assertThat(probe(cluster, SILENT, 200, SILENT)).isEqualTo("UP");
      assertThat(probe(cluster, 503, 503)).isEqualTo("DOWN");

      // Every third failure of the leader gets a second opinion, and after a pass each one does.
      assertThat(probe(cluster, 503)).isEqualTo("DOWN");
      assertThat(probe(cluster, 503)).isEqualTo("DOWN");
      assertThat(probe(cluster, 503, 200)).as("one pass of two").isEqualTo("DOWN");
      assertThat(probe(cluster, 503, 200)).isEqualTo("UP");
    }
  }

  /**
   * Runs one probe of the only instance, and returns its status afterwards. The leader's request is
   * the first, since its result causes the others; the witnesses may come in any order.
   *
   * @param witnesses the answers for those that must be asked. If one is slow, the leader asks a
   *     further one, which gets the last answer, too
   */
  private Object probe(MooringCluster cluster, int leader, int... witnesses) {
    AtomicInteger requests = new AtomicInteger();
    int[] answers = IntStream.concat(IntStream.of(leader), IntStream.of(witnesses)).toArray();
    status = id -> answers[Math.min(requests.getAndIncrement(), answers.length - 1)];
    cluster.advance(HOUR);
    if (witnesses.length == 0) {
      assertThat(requests).as("only the leader asks").hasValue(1);
    }
    // The first answer decides, so the request of another witness may still be on its way.
    Awaitility.await("the witnesses").until(() -> requests.get() >= answers.length);
    List<Object> statuses = statuses(cluster);
    assertThat(statuses).hasSize(1);
    return statuses.get(0);
  }
}
