package io.mooring.it.dialect;

import static io.mooring.it.dialect.EurekaClient.instance;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Members copy the instances of their peers. These are mocks, whose caches and failures the test
 * controls; {@code examples/moving} has the real server.
 */
@Tag("gate")
class EurekaCopyIT {

  private final Server first = new Server();
  private final Server second = new Server();

  EurekaCopyIT() throws IOException {}

  @AfterEach
  void stopServers() {
    first.stop();
    second.stop();
  }

  private MooringCluster start(int members) {
    return MooringCluster.builder()
        .members(members)
        .eureka()
        .flag("eureka-peers", first.url() + "," + second.url())
        .start();
  }

  private static int health(ClusterMember member) {
    return new JsonClient(member.eurekaUrl().getPort()).get("/actuator/health").statusCode();
  }

  private static List<String> firstList(ClusterMember member) {
    EurekaClient client = EurekaClient.of(member);
    await().until(() -> client.code("GET apps"), code -> code != 503);
    return client.each("apps", "status");
  }

  /** Lets a minute pass, in which one round has ended: only then does a second begin. */
  private void awaitRound(MooringCluster cluster) {
    for (int round = 0; round < 2; round++) {
      int lists = first.listCount.get();
      cluster.advance(Duration.ofSeconds(30));
      await().until(() -> first.listCount.get() > lists);
    }
  }

  @Test
  void noMemberServesAListBeforeItHasTheInstancesOfAllServers() {
    first.add(instance("pay", "a"));
    first.add(instance("pay", "odd/id"));
    first.add(instance("pay", "changed").put("status", "STARTING"));
    first.add(instance("pay", "ours").put("sid", "mooring"));
    first.add(instance("pay", "refused").put("port", 70_000));
    first.listed.put("cancelled", instance("pay", "cancelled"));
    second.add(instance("pay", "b"));
    second.add(instance("pay", "changed").put("lastDirtyTimestamp", 101));
    second.mayAnswer = new CompletableFuture<>();

    try (MooringCluster cluster = start(3)) {
      ClusterMember any = cluster.member(0);
      assertThat(EurekaClient.of(any).register(instance("pay", "own"))).isEqualTo(204);
      for (String read : List.of("apps", "apps/delta", "apps/PAY", "apps/PAY/a", "vips/pay")) {
        assertThat(EurekaClient.of(any).code("GET " + read)).as(read).isEqualTo(503);
      }
      assertThat(health(any)).isEqualTo(503);

      second.mayAnswer.complete(true);
      for (ClusterMember member : cluster.members()) {
        assertThat(firstList(member))
            .containsExactly("a UP", "b UP", "changed UP", "odd/id UP", "own UP");
        assertThat(health(member)).isEqualTo(200);
      }
      assertThat(cluster.logs()).contains("write for pay/refused: port must be");
      assertThat(new JsonClient(any.clientUrl().getPort()).get("/metrics").body())
          .contains("mooring_dialect_peer_refusals_total{dialect=\"eureka\"}");
    }
  }

  @Test
  void aMemberWaitsForServersThatAreAwayOnlyWhileItHasNoInstance() {
    first.statusCode = 403;
    second.bodyPrefix = "{\"password\": hunter2} ";
    first.add(instance("pay", "a"));
    try (MooringCluster cluster = start(1)) {
      ClusterMember member = cluster.member(0);
      await().until(() -> health(member), code -> code == 200);
      assertThat(EurekaClient.of(member).code("GET apps")).isEqualTo(503);

      first.statusCode = 200;
      assertThat(firstList(member)).containsExactly("a UP");
      assertThat(cluster.logs())
          .contains("cannot fetch the registry")
          .doesNotContain("Stream reset");
      await().until(() -> cluster.logs().contains("invalid JSON in the response"));
      assertThat(cluster.logs()).doesNotContain("hunter2");
      second.statusCode = 503;

      // The server restarts, and wants the list of a member that has restarted, too.
      first.statusCode = 403;
      member.stop();
      member.restart();
      cluster.advance(Duration.ofMinutes(4));
      assertThat(firstList(member)).containsExactly("a UP");
    }
  }

  @Test
  void copiesFollowTheirServersAndNeverReplaceWhatHasMovedHere() {
    for (String id : List.of("quiet", "drained", "leaves", "moves", "back")) {
      first.add(instance("pay", id));
    }
    try (MooringCluster cluster = start(1)) {
      EurekaClient eureka = EurekaClient.of(cluster.member(0));
      assertThat(firstList(cluster.member(0))).hasSize(5);
      assertThat(eureka.code("PUT apps/PAY/moves")).isEqualTo(200);
      assertThat(eureka.code("PUT apps/PAY/back")).isEqualTo(200);
      first.add(instance("pay", "moves").put("status", "DOWN"));
      first.add(instance("pay", "back").put("status", "STARTING").put("lastDirtyTimestamp", 101));
      first.add(
          instance("pay", "drained")
              .put("status", "OUT_OF_SERVICE")
              .put("overriddenStatus", "OUT_OF_SERVICE"));
      first.add(instance("pay", "new"));
      first.cancel("leaves");
      awaitRound(cluster);
      assertThat(eureka.each("apps", "status"))
          .containsExactly(
              "back STARTING", "drained OUT_OF_SERVICE", "moves UP", "new UP", "quiet UP");

      // What has moved here expires by its own lease. The copies outlast theirs.
      first.cancel("moves");
      for (int minute = 0; minute < 5; minute++) {
        awaitRound(cluster);
        assertThat(eureka.each("apps", "app"))
            .containsExactly("back PAY", "drained PAY", "new PAY", "quiet PAY");
      }

      // A server that has restarted empty removes nothing.
      first.listed.clear();
      first.current.clear();
      awaitRound(cluster);
      assertThat(eureka.each("apps", "app")).hasSize(4);
    }
  }

  @Test
  void instancesThatARestartedServerHasTakenFromMooringAreNotCopiedBack() {
    try (MooringCluster cluster = start(1)) {
      ClusterMember member = cluster.member(0);
      EurekaClient eureka = EurekaClient.of(member);
      JsonClient store = new JsonClient(member.clientUrl().getPort());
      assertThat(firstList(member)).isEmpty();
      String goMicro = "{\"nodes\":[{\"address\":\"h:1\"}]}";
      String java = "{\"name\":\"Pay\",\"endpoints\":[\"http://h:1\"],\"Addr\":\"h:1\"}";
      store.put("/micro/registry/pay/micro", goMicro, 0);
      store.put("/services/Pay/java", java, 0);
      store.put("/services/Pay/100%", java, 0);
      JsonObject longLease = JsonObject.of("durationInSecs", 600);
      assertThat(eureka.register(instance("pay", "moved").put("leaseInfo", longLease)))
          .isEqualTo(204);
      await().until(() -> eureka.each("apps", "app"), all -> all.size() == 4);

      JsonArray listed =
          eureka.get("apps/PAY").getJsonObject("application").getJsonArray("instance");
      listed.forEach(document -> first.add((JsonObject) document));
      awaitRound(cluster);
      assertThat(eureka.each("apps", "app"))
          .containsExactlyInAnyOrder("micro PAY", "java PAY", "100% PAY", "moved PAY");

      // The server misses these Cancels.
      store.rpc("kv/deleterange", JsonClient.key("/micro/registry/pay/micro"));
      assertThat(eureka.code("DELETE apps/PAY/moved")).isEqualTo(200);
      awaitRound(cluster);
      assertThat(eureka.each("apps", "app")).containsExactlyInAnyOrder("java PAY", "100% PAY");

      // A new process registers at the server under the same id.
      first.add(instance("pay", "moved").put("lastDirtyTimestamp", 101));
      awaitRound(cluster);
      assertThat(eureka.each("apps", "app"))
          .containsExactlyInAnyOrder("java PAY", "100% PAY", "moved PAY");
    }
  }

  @Test
  void aCachedListRevivesNoCancelledInstanceWhateverItsIdIs() {
    first.add(instance("pay", "with space"));
    first.add(instance("pay", "with/slash"));
    first.listed.put("long gone", instance("pay", "long gone"));
    try (MooringCluster cluster = start(1)) {
      EurekaClient eureka = EurekaClient.of(cluster.member(0));
      assertThat(firstList(cluster.member(0))).containsExactly("with space UP", "with/slash UP");

      // The server replicates the Cancels, and its cached list stays as it is.
      JsonArray cancels = new JsonArray();
      for (String id : List.of("with space", "with/slash")) {
        first.current.remove(id);
        cancels.add(JsonObject.of("action", "Cancel", "appName", "PAY", "id", id));
      }
      eureka.post("peerreplication/batch/", JsonObject.of("replicationList", cancels));
      assertThat(eureka.each("apps", "app")).isEmpty();
      first.add(instance("pay", "new"));
      cluster.advance(Duration.ofSeconds(30));
      await().until(() -> eureka.each("apps", "app").contains("new PAY"));
      first.listed.keySet().retainAll(List.of("new"));
      awaitRound(cluster);
      assertThat(eureka.each("apps", "app")).containsExactly("new PAY");

      // A list that is newer than the Cancel counts.
      first.add(instance("pay", "with/slash"));
      awaitRound(cluster);
      assertThat(eureka.each("apps", "app")).containsExactly("new PAY", "with/slash PAY");
    }
  }

  /** An Eureka server with one application. */
  private static final class Server {
    final Map<String, JsonObject> listed = new ConcurrentHashMap<>();
    final Map<String, JsonObject> current = new ConcurrentHashMap<>();
    final Map<String, JsonObject> deleted = new ConcurrentHashMap<>();
    final AtomicInteger listCount = new AtomicInteger();
    volatile CompletableFuture<Boolean> mayAnswer = CompletableFuture.completedFuture(true);
    volatile int statusCode = 200;
    volatile String bodyPrefix = "";

    private final HttpServer http = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

    Server() throws IOException {
      http.createContext("/eureka/", this::answer);
      http.start();
    }

    String url() {
      return "http://127.0.0.1:" + http.getAddress().getPort() + "/eureka/";
    }

    void add(JsonObject instance) {
      current.put(instance.getString("instanceId"), instance);
      listed.put(instance.getString("instanceId"), instance);
    }

    void cancel(String id) {
      listed.remove(id);
      deleted.put(id, current.remove(id).copy().put("actionType", "DELETED"));
    }

    void stop() {
      mayAnswer.complete(true);
      http.stop(0);
    }

    private void answer(HttpExchange call) throws IOException {
      mayAnswer.join();
      call.getRequestBody().readAllBytes();
      String path = call.getRequestURI().getPath().substring("/eureka/".length());
      JsonObject body =
          switch (path) {
            case "apps/" -> list(listed.values());
            case "apps/delta" -> list(deleted.values());
            case "peerreplication/batch/" -> JsonObject.of("responseList", new JsonArray());
            default -> JsonObject.of("instance", current.get(path.substring("apps/PAY/".length())));
          };
      if (path.equals("apps/")) {
        listCount.incrementAndGet();
      }
      boolean absent = body.containsKey("instance") && body.getValue("instance") == null;
      call.sendResponseHeaders(absent ? 404 : statusCode, 0);
      call.getResponseBody().write((bodyPrefix + body.encode()).getBytes(UTF_8));
      call.close();
    }

    private static JsonObject list(Collection<JsonObject> instances) {
      JsonObject app =
          JsonObject.of("name", "PAY", "instance", new JsonArray(List.copyOf(instances)));
      return JsonObject.of("applications", JsonObject.of("application", JsonArray.of(app)));
    }
  }
}
