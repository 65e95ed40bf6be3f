package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.MooringClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every API attributes its traffic to the right user. Each user is named after the API it uses. */
@Tag("gate")
class BusiestClientsIT {

  private static final List<String> APIS =
      List.of("grpc", "gateway", "catalog", "eureka", "consul");

  @Test
  @SuppressWarnings("try") // the stream only has to stay open
  void everyApiIsCounted() {
    MooringCluster.Builder builder = MooringCluster.builder().consul().eureka().user("root", "pw");
    APIS.forEach(api -> builder.user(api, "pw", "/"));
    try (MooringCluster cluster = builder.start();
        MooringClient grpc =
            MooringClient.builder().urls(cluster.clientUrls()).user("grpc", "pw").build()) {
      URI url = cluster.member(0).clientUrl();
      JsonClient root = as("root", url);
      JsonClient consul = as("consul", cluster.member(0).consulUrl());
      consul.send("PUT /v1/kv/large", "x".repeat(100_000));
      consul.get("/v1/kv/large?raw");
      grpc.blocking().put("/k", "v");
      new JsonClient(url).login("gateway", "pw").put("/k", "v", 0);
      assertThat(as("eureka", cluster.member(0).eurekaUrl()).get("apps").statusCode())
          .isEqualTo(200);

      try (Stream<String> stream =
          as("catalog", url).send("GET /catalogue/v1/watch", "", BodyHandlers.ofLines()).body()) {
        await()
            .untilAsserted(() -> {
              Map<String, JsonObject> clients = clients(root);
              assertThat(clients).containsKeys(APIS.toArray(String[]::new));
              for (String api : APIS) {
                assertThat(clients.get(api).getDouble("requests_per_second")).isPositive();
                assertThat(clients.get(api).getDouble("sent_bytes_per_second")).isPositive();
                assertThat(clients.get(api).getString("address")).isEqualTo("127.0.0.1");
              }
              assertThat(clients.get("catalog").getLong("watchers")).isEqualTo(1);
              JsonObject large = clients.get("consul");
              double requests = large.getDouble("requests_per_second");
              assertThat(large.getDouble("received_bytes_per_second") / requests)
                  .isBetween(45_000.0, 55_000.0);
              assertThat(large.getDouble("sent_bytes_per_second") / requests)
                  .isBetween(45_000.0, 55_000.0);
            });
      }
    }
  }

  private static JsonClient as(String user, URI url) {
    return new JsonClient(url).with("Authorization", "Basic " + JsonClient.base64(user + ":pw"));
  }

  private static Map<String, JsonObject> clients(JsonClient root) {
    return root.call("POST /diagnostics/clients").getJsonArray("clients").stream()
        .map(JsonObject.class::cast)
        .collect(Collectors.toMap(client -> client.getString("user"), client -> client));
  }
}
