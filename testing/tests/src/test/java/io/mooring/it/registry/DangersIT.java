package io.mooring.it.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.api.testing.Covers;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Settings that endanger the registry are reported, and a leader without them stops no duty. */
@Tag("gate")
class DangersIT {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static String send(URI server, String line, String body) {
    return new JsonClient(server.getPort()).send(line, body, BodyHandlers.ofString()).body();
  }

  private static String newSession(ClusterMember member, String body) {
    return new JsonObject(send(member.consulUrl(), "PUT /v1/session/create", body)).getString("ID");
  }

  @Test
  @Covers("G10")
  void aPlainDialectBesideClientCertificatesIsReported() {
    try (MooringCluster cluster =
        MooringCluster.builder().mutualTls().flag("listen-consul", "127.0.0.1:0").start()) {
      assertThat(cluster.logs())
          .contains("health warning plain-listener")
          .contains("on --listen-consul");
    }
  }

  @Test
  @Covers({"G3", "G10"})
  void underALeaderWithoutTheFlagsProbesAndSessionsGoOnAndTheDifferenceIsReported()
      throws IOException {
    HttpServer service = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    service.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    service.start();
    try (MooringCluster cluster =
        MooringCluster.builder()
            .members(3)
            .consul()
            .healthChecks()
            .flag(2, "health-check-networks", "")
            .flag(2, "listen-consul", "")
            .start()) {
      Leaders.moveTo(cluster, cluster.member(2));
      ClusterMember member = cluster.member(0);
      CatalogueClient api = new CatalogueClient(member.clientUrl().getPort());
      api.call(
          "POST register",
          "{'service':'db','endpoints':['%1$s'],'checks':[{'url':'%1$s','interval':'1s'}]}"
              .formatted("http://127.0.0.1:" + service.getAddress().getPort()));
      await().atMost(PATIENCE).until(() -> api.each("instances", "status"), List.of("UP")::equals);
      String holder = newSession(member, "{\"TTL\":\"10s\",\"LockDelay\":\"0s\"}");
      assertThat(send(member.consulUrl(), "PUT /v1/kv/lock?acquire=" + holder, ""))
          .contains("true");

      service.stop(0);
      cluster.advance(Duration.ofMinutes(1));
      await()
          .atMost(PATIENCE)
          .until(() -> api.each("instances", "status"), List.of("DOWN")::equals);
      String acquire = "PUT /v1/kv/lock?acquire=" + newSession(member, "{}");
      await().atMost(PATIENCE).until(() -> send(member.consulUrl(), acquire, "").contains("true"));
      assertThat(cluster.leader()).isEqualTo(cluster.member(2));

      String difference = "m2 differs in --health-check-networks, --listen-consul";
      await().atMost(PATIENCE).until(() -> member.logs().contains(difference));
      assertThat(send(member.clientUrl(), "GET /metrics", ""))
          .contains("mooring_danger{danger=\"settings-differ\"} 1");
      await()
          .atMost(PATIENCE)
          .until(() ->
              send(cluster.member(2).clientUrl(), "GET /console/api/members", "")
                  .contains(difference));

      cluster.member(2).stop();
      await().atMost(PATIENCE).until(() -> member.logs().contains("settings-differ has cleared"));
    } finally {
      service.stop(0);
    }
  }
}
