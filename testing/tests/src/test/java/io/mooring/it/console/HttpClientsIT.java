package io.mooring.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.testing.CatalogueClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The clients of the JSON API, Eureka and Consul show in the metrics and the console. */
@Tag("gate")
@ExtendWith(ConsoleExtension.class)
class HttpClientsIT {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @Test
  @SuppressWarnings("try") // the sockets only have to stay open
  void theirRequestsAndWatchersCount(Browser browser) throws IOException {
    int consul = Tools.freePort();
    int eureka = Tools.freePort();
    try (ConsoleCluster cluster =
        ConsoleCluster.start(
            1, "--listen-consul=127.0.0.1:" + consul, "--listen-eureka=127.0.0.1:" + eureka)) {
      int port = cluster.servers().clientPorts().get(0);
      CatalogueClient api = new CatalogueClient(port);
      api.call(
          "POST register",
          "{'service':'pay','id':'a','endpoints':['http://h:1'],'checks':[{'ttl':'1h'}]}");
      api.call("POST renew", "{'service':'pay','id':'a'}");
      new CatalogueClient(consul).open("PUT /v1/agent/check/pass/unknown", "").body().close();
      new CatalogueClient(eureka).open("PUT /eureka/apps/UNKNOWN/a", "").body().close();
      await().atMost(PATIENCE).until(() -> renewals(api) == 3);
      assertThat(MetricsPage.get(port, "/metrics"))
          .contains(
              "mooring_http_requests_total{api=\"catalogue\",code=\"200\",type=\"renewal\"} 1",
              "mooring_http_requests_total{api=\"eureka\",code=\"404\",type=\"renewal\"} 1")
          .doesNotContain("api=\"console\"");

      try (Socket stream = get(port, "/catalogue/v1/watch?service=pay");
          Socket query = get(consul, "/v1/health/service/pay?index=1000000");
          Socket bystander = get(consul, "/v1/health/service/cart?index=1000000")) {
        awaitWatchers(port, 3);
        browser.open(cluster.url(0), "services?service=pay");
        browser.awaitText(".watchers", "2 clients", "127.0.0.1");
        browser.visit("about:blank");
      }
      await()
          .atMost(PATIENCE)
          .until(() -> api.get("/console/api/watchers?service=pay").getInteger("total") == 0);
    }
  }

  private static long renewals(CatalogueClient api) {
    JsonObject members = api.get("/console/api/members/traffic").getJsonObject("members");
    JsonArray samples =
        members.getJsonObject(members.iterator().next().getKey()).getJsonArray("samples");
    return samples.isEmpty()
        ? 0
        : samples.getJsonObject(samples.size() - 1).getJsonObject("traffic").getLong("renewals");
  }

  private static void awaitWatchers(int port, int count) {
    await()
        .atMost(PATIENCE)
        .until(() -> MetricsPage.of(port).value("mooring_http_watchers") == count);
  }

  private static Socket get(int port, String path) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
    socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }
}
