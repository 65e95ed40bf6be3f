package io.mooring.it.cluster;

import static io.mooring.testing.JsonClient.base64;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.gateway.RawExchange;
import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A client that uses only the JSON gateway, in the way of Patroni: it takes a leader key with a
 * lease, renews the lease, and watches the keys of its group. All of that survives the loss of the
 * member that leads the cluster.
 */
@Tag("gate")
class GatewayIT {

  private static final String LEADER_KEY = base64("/service/db/leader");
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @TempDir Path temp;

  @Test
  void aLeaderKeyOutlivesAFailover() throws Exception {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("lmdb"), 3)) {
      int leader = cluster.awaitLeader();
      int port = cluster.clientPorts().get((leader + 1) % 3);
      JsonClient client = new JsonClient(port).withTimeout(Duration.ofSeconds(5));
      String lease = client.post("/v3/lease/grant", "{\"TTL\":60}").body().getString("ID");
      assertThat(acquire(client, lease, "node1")).isTrue();
      assertThat(acquire(client, lease, "node2")).isFalse();
      int watched = cluster.clientPorts().get((leader + 2) % 3);
      try (RawExchange watch =
          new RawExchange(watched, "/v3/watch", "Transfer-Encoding: chunked")) {
        JsonObject range =
            new JsonObject()
                .put("key", base64("/service/db/"))
                .put("range_end", base64("/service/db0"));
        watch.sendChunk(new JsonObject().put("create_request", range).encode());
        watch.await("\"created\":true");
        cluster.kill9(leader);
        Awaitility.await("a renewed lease")
            .atMost(LIMIT)
            .ignoreExceptions()
            .until(() -> "60".equals(renew(client, lease)));
        assertThat(value(client)).isEqualTo("node1");
        assertThat(client.post("/v3/lease/revoke", "{\"ID\":\"" + lease + "\"}").status())
            .isEqualTo(200);
        assertThat(watch.await("\"type\":\"DELETE\"")).contains(LEADER_KEY);
      }
    }
  }

  /** Writes the leader key if it is absent, as Patroni does. */
  private static boolean acquire(JsonClient client, String lease, String name) {
    JsonObject absent =
        new JsonObject()
            .put("key", LEADER_KEY)
            .put("target", "CREATE")
            .put("result", "EQUAL")
            .put("create_revision", "0");
    JsonObject put =
        new JsonObject().put("key", LEADER_KEY).put("value", base64(name)).put("lease", lease);
    JsonObject txn =
        new JsonObject()
            .put("compare", new JsonArray().add(absent))
            .put("success", new JsonArray().add(new JsonObject().put("request_put", put)));
    JsonObject answer = client.post("/v3/kv/txn", txn.encode()).body();
    assertThat(answer.containsKey("header")).as("%s", answer).isTrue();
    return answer.getBoolean("succeeded", false);
  }

  private static String renew(JsonClient client, String lease) {
    return client
        .post("/v3/lease/keepalive", "{\"ID\":\"" + lease + "\"}")
        .body()
        .getJsonObject("result")
        .getString("TTL");
  }

  private static String value(JsonClient client) {
    JsonObject answer = client.post("/v3/kv/range", "{\"key\":\"" + LEADER_KEY + "\"}").body();
    return JsonClient.text(answer.getJsonArray("kvs").getJsonObject(0).getString("value"));
  }
}
