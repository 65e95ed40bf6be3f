package io.mooring.it.dialect;

import static io.mooring.it.dialect.EurekaClient.instance;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.mooring.MooringMember;
import io.mooring.api.testing.Covers;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Eureka's protocol, by the virtual clock. {@code examples/moving} has the real programs. */
@Tag("gate")
class EurekaIT {

  private static MooringCluster cluster;
  private EurekaClient eureka;

  @BeforeAll
  static void start() {
    cluster = Leaders.steady(3).eureka().consul().start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void reset() {
    cluster.reset();
    eureka = EurekaClient.of(cluster.followers().get(0));
  }

  private static long revision() {
    return new CatalogueClient(cluster.leader().clientUrl().getPort())
        .get("instances")
        .getLong("revision");
  }

  @Test
  void aHeartbeatAtAnyMemberWritesNothingAndOutlastsLeadersAndRestarts() {
    assertThat(eureka.code("PUT apps/PAY/a:1")).isEqualTo(404);
    assertThat(eureka.register(instance("pay", "a:1"))).isEqualTo(204);
    assertThat(eureka.register(instance("pay", "dead"))).isEqualTo(204);
    long registered = revision();
    cluster.advance(Duration.ofSeconds(60));
    for (ClusterMember member : cluster.members()) {
      assertThat(EurekaClient.of(member).code("PUT apps/PAY/a%3A1?lastDirtyTimestamp=100"))
          .isEqualTo(200);
    }
    assertThat(eureka.register(instance("pay", "a:1"))).isEqualTo(204);
    assertThat(revision()).isEqualTo(registered);
    assertThat(eureka.code("PUT apps/PAY/a:1?lastDirtyTimestamp=101")).isEqualTo(404);

    cluster.advance(Duration.ofSeconds(40));
    await().until(() -> eureka.each("apps/", "status"), List.of("a:1 UP")::equals);

    cluster.leader().kill();
    await().until(() -> eureka.code("PUT apps/PAY/a:1"), code -> code != 503);
    cluster.members().forEach(ClusterMember::kill);
    cluster.members().forEach(ClusterMember::restart);
    assertThat(
            await()
                .ignoreExceptions()
                .until(() -> eureka.code("PUT apps/PAY/a:1"), code -> code != 503))
        .isEqualTo(200);
  }

  @Test
  void aCallerThatDisconnectsDoesNotFailTheListOfAnother() throws IOException {
    JsonObject large = JsonObject.of("notes", "x".repeat(20_000));
    for (int i = 0; i < 40; i++) {
      assertThat(eureka.register(instance("pay", "a" + i).put("metadata", large))).isEqualTo(204);
    }
    URI url = cluster.followers().get(0).eurekaUrl();
    byte[] request = "GET /eureka/apps HTTP/1.1\r\nHost: test\r\n\r\n".getBytes(UTF_8);
    for (int round = 0; round < 10; round++) {
      assertThat(eureka.register(instance("pay", "b" + round))).isEqualTo(204); // a new encoding
      try (Socket staying = new Socket()) {
        try (Socket leaving = new Socket(url.getHost(), url.getPort())) {
          leaving.getOutputStream().write(request);
          staying.connect(leaving.getRemoteSocketAddress());
          staying.getOutputStream().write(request);
        }
        staying.setSoTimeout(60_000);
        assertThat(new String(staying.getInputStream().readNBytes(12), UTF_8))
            .isEqualTo("HTTP/1.1 200");
      }
    }
  }

  @Test
  void aRegistrationReplacesAKeyThatTheCatalogueDoesNotList() {
    String standby = "/mooring/registry/standby/pay/a";
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      client.blocking().put(standby, "no instance");

      assertThat(eureka.register(instance("pay", "a"))).isEqualTo(204);

      assertThat(eureka.each("apps/", "status")).containsExactly("a UP");
      assertThat(eureka.code("PUT apps/PAY/a")).isEqualTo(200);
      assertThat(client.blocking().execute(Get.prefix(standby)).keyValues()).isEmpty();
    }
  }

  @Test
  void anOverrideOutlastsRegistrationsAndHidesNoOwnFailure() {
    eureka.register(instance("pay", "a"));
    assertThat(eureka.code("PUT apps/pay/a/status?value=OUT_OF_SERVICE")).isEqualTo(200);
    assertThat(eureka.code("PUT apps/pay/a/status?value=away")).isEqualTo(400);
    eureka.register(instance("pay", "a").put("lastDirtyTimestamp", 101));
    assertThat(eureka.each("apps", "status")).containsExactly("a OUT_OF_SERVICE");

    eureka.register(instance("pay", "a").put("lastDirtyTimestamp", 102).put("status", "DOWN"));
    eureka.register(instance("pay", "a").put("lastDirtyTimestamp", 99));
    assertThat(eureka.each("apps", "status")).containsExactly("a DOWN");

    eureka.register(instance("pay", "a").put("lastDirtyTimestamp", 103));
    assertThat(eureka.code("DELETE apps/pay/a/status")).isEqualTo(200);
    assertThat(eureka.code("PUT apps/pay/a/metadata?zone=eu+1")).isEqualTo(200);
    assertThat(eureka.each("vips/PAY", "status")).containsExactly("a UP");
    assertThat(eureka.each("apps", "metadata")).containsExactly("a {\"zone\":\"eu 1\"}");
    assertThat(eureka.code("DELETE apps/pay/a")).isEqualTo(200);
    assertThat(eureka.code("DELETE apps/pay/a")).isEqualTo(404);
    assertThat(eureka.code("GET apps/pay")).isEqualTo(404);
  }

  @Test
  @Covers("G1")
  void aStatusCallDoesWhatItSaysUntilTheNextRegistration() {
    eureka.register(instance("pay", "a").put("status", "STARTING"));
    eureka.register(instance("pay", "b").put("status", "OUT_OF_SERVICE"));
    assertThat(eureka.code("PUT apps/pay/a/status?value=UP")).isEqualTo(200);
    assertThat(eureka.code("DELETE apps/pay/b/status?value=UP")).isEqualTo(200);
    assertThat(eureka.code("PUT apps/pay/a?status=STARTING&lastDirtyTimestamp=100")).isEqualTo(200);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP", "b UP");

    eureka.register(instance("pay", "a").put("status", "DOWN").put("lastDirtyTimestamp", 101));
    assertThat(eureka.each("apps", "status")).containsExactly("a DOWN", "b UP");
  }

  @Test
  @Covers("G1")
  void anOperatorsWeightMakesAllInstancesStateTheirs() {
    try (MooringCluster fresh = MooringCluster.builder().eureka().start()) {
      EurekaClient client = EurekaClient.of(fresh.member(0));
      JsonClient api = new JsonClient(fresh.member(0).clientUrl().getPort());
      JsonObject lease = JsonObject.of("durationInSecs", 9_000);
      client.register(instance("pay", "canary").put("leaseInfo", lease));
      client.register(instance("pay", "other").put("leaseInfo", lease));
      fresh.advance(Duration.ofMinutes(4));

      api.put("/mooring/registry/control/pay/canary", "{\"weight\":10}", 0);
      for (String list : List.of("apps", "apps/delta")) {
        assertThat(client.each(list, "metadata"))
            .containsExactly("canary {\"weight\":\"10\"}", "other {\"weight\":\"100\"}");
      }

      fresh.advance(Duration.ofMinutes(4));
      api.rpc("kv/deleterange", JsonClient.key("/mooring/registry/control/pay/canary"));
      for (String list : List.of("apps", "apps/delta")) {
        await()
            .until(() -> client.each(list, "metadata"), List.of("canary {}", "other {}")::equals);
      }
    }
  }

  @Test
  @Covers("G1")
  void aDeltaHasAllInstancesOnlyIfAnArrivalOrADepartureChangesWhetherWeightsAreStated() {
    try (MooringCluster fresh = MooringCluster.builder().eureka().start()) {
      EurekaClient client = EurekaClient.of(fresh.member(0));
      JsonObject lease = JsonObject.of("durationInSecs", 9_000);
      JsonObject weight = JsonObject.of("weight", "100");
      client.register(instance("pay", "plain").put("leaseInfo", lease));
      fresh.advance(Duration.ofMinutes(4));

      JsonClient api = new JsonClient(fresh.member(0).clientUrl().getPort());
      JsonObject moved =
          JsonObject.of(
              "metadata", weight, "endpoints", List.of("http://host:80"), "Addr", "host:80");
      api.put("/services/pay/a", moved.encode(), 0);
      await().until(() -> client.each("apps", "metadata").size() == 2);
      assertThat(client.each("apps/delta", "metadata"))
          .containsExactly("a " + weight, "plain " + weight);

      fresh.advance(Duration.ofMinutes(4));
      client.register(instance("pay", "b").put("leaseInfo", lease));
      assertThat(client.each("apps/delta", "metadata")).containsExactly("b " + weight);

      api.rpc("kv/deleterange", JsonClient.key("/services/pay/a"));
      await().until(() -> client.each("apps", "metadata").size() == 2);
      assertThat(client.each("apps/delta", "metadata")).contains("b {}", "plain {}");
    }
  }

  @Test
  void anApplicationOfEurekasClientsAloneKeepsItsWeightsAsEurekaDoes() {
    JsonObject weight = JsonObject.of("weight", "5");
    eureka.register(instance("pay", "a").put("metadata", weight));
    eureka.register(instance("pay", "b"));
    assertThat(eureka.each("apps", "metadata")).containsExactly("a " + weight, "b {}");
  }

  @Test
  @Covers("G1")
  void aCallForUpEndsADrainOfAnyDoorOrIsRefused() {
    ClusterMember member = cluster.followers().get(0);
    JsonClient store = new JsonClient(member.clientUrl().getPort());
    ConsulClient consul = ConsulClient.of(member);
    eureka.register(instance("pay", "a"));
    eureka.register(instance("pay", "b"));
    store.put("/mooring/registry/control/pay/a", "{\"drain\":true}", 0);
    store.put("/mooring/registry/control/pay/b", "{\"drain\":true}", 0);
    consul.put("agent/service/register", "{'Name':'pay','ID':'c','Port':81}");
    consul.put("agent/service/maintenance/c?enable=true", "");
    store.put(
        "/mooring/registry/standby/pay/d",
        "{\"name\":\"pay\",\"endpoints\":[\"http://h:1\"],\"Addr\":\"h:1\",\"status\":\"DRAINED\"}",
        0);
    assertThat(eureka.hash("apps")).isEqualTo("OUT_OF_SERVICE_4_");

    assertThat(eureka.code("PUT apps/PAY/a/status?value=UP")).isEqualTo(200);
    assertThat(eureka.code("DELETE apps/PAY/b/status")).isEqualTo(200);
    assertThat(eureka.code("PUT apps/PAY/c@127.0.0.1/status?value=UP")).isEqualTo(200);
    assertThat(eureka.code("PUT apps/PAY/d/status?value=UP")).isEqualTo(409);
    assertThat(eureka.each("apps", "status"))
        .containsExactlyInAnyOrder("a UP", "b UP", "c@127.0.0.1 UP", "d OUT_OF_SERVICE");
  }

  @Test
  @Covers("G1")
  void anInstanceJoinsTheSpellingThatConsulHasGivenItsService() {
    ClusterMember member = cluster.followers().get(0);
    ConsulClient.of(member).put("agent/service/register", "{'Name':'OrderService','Port':81}");
    eureka.register(instance("ORDERSERVICE", "e"));

    assertThat(new CatalogueClient(member.clientUrl().getPort()).get("instances").encode())
        .doesNotContain("/orderservice/")
        .contains("/OrderService/e");
    assertThat(eureka.code("PUT apps/ORDERSERVICE/e")).isEqualTo(200);
    assertThat(eureka.code("DELETE apps/ORDERSERVICE/e")).isEqualTo(200);
  }

  @Test
  @Covers("G5")
  void aFullCatalogueRefusesTheRegistrationAndServesItsLists() {
    try (MooringCluster small =
        MooringCluster.builder().eureka().flag("catalogue-max-bytes", "1048576").start()) {
      eureka = EurekaClient.of(small.member(0));
      JsonObject metadata = JsonObject.of("a", "x".repeat(20_000));
      int stored = 0;
      while (stored < 100
          && eureka.register(instance("pay", "i" + stored).put("metadata", metadata)) == 204) {
        stored++;
      }

      assertThat(stored).isBetween(10, 99);
      assertThat(eureka.each("apps", "status")).hasSize(stored);
      assertThat(eureka.each("vips/pay", "status")).hasSize(stored);
      assertThat(eureka.code("GET apps/delta")).isEqualTo(200);
      JsonObject tooMuch = item("Register", "more", 100);
      tooMuch.getJsonObject("instanceInfo").put("metadata", JsonObject.of("a", "x".repeat(21_000)));
      assertThat(replicate(tooMuch, item("Heartbeat", "i0", 100))).containsExactly(400, 200);
    }
  }

  @Test
  void theListenerTellsItsHealth() {
    JsonClient port = new JsonClient(cluster.leader().eurekaUrl().getPort());
    assertThat(port.get("/actuator/health").body()).isEqualTo("{\"status\":\"UP\"}");
    assertThat(port.get("/").statusCode()).isEqualTo(200);
    assertThat(eureka.code("HEAD apps/")).isEqualTo(200);
  }

  @Test
  void aServerGetsTheInstancesAndItsEchoChangesOnlyTheMetadata() throws IOException {
    BlockingQueue<JsonObject> received = new LinkedBlockingQueue<>();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/eureka/peerreplication/batch/",
        call -> {
          JsonObject batch = new JsonObject(Buffer.buffer(call.getRequestBody().readAllBytes()));
          JsonArray results = new JsonArray();
          for (Object item : batch.getJsonArray("replicationList")) {
            received.add((JsonObject) item);
            results.add(JsonObject.of("statusCode", 200));
          }
          call.sendResponseHeaders(200, 0);
          call.getResponseBody()
              .write(JsonObject.of("responseList", results).toBuffer().getBytes());
          call.close();
        });
    server.start();
    String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/eureka/";
    try (MooringCluster peer =
        MooringCluster.builder().eureka().flag("eureka-peers", url).start()) {
      eureka = EurekaClient.of(peer.member(0));
      assertThat(eureka.code("GET apps")).as("a starting server must not copy it").isEqualTo(503);
      eureka.register(instance("pay", "a").put("leaseInfo", JsonObject.of("durationInSecs", 600)));
      eureka.code("PUT apps/pay/a/status?value=OUT_OF_SERVICE");
      JsonObject echo =
          await()
              .until(
                  received::poll,
                  item ->
                      item != null
                          && item.containsKey("instanceInfo")
                          && item.getString("status").equals("OUT_OF_SERVICE"));

      echo.getJsonObject("instanceInfo").put("metadata", JsonObject.of("note", "1"));
      assertThat(replicate(echo)).containsExactly(200);
      assertThat(eureka.code("DELETE apps/pay/a/status")).isEqualTo(200);
      await().until(() -> eureka.code("GET apps/pay/a"), code -> code != 503);
      assertThat(eureka.get("apps/pay/a").encode())
          .contains("\"status\":\"UP\"", "\"durationInSecs\":600", "\"note\":\"1\"");
    } finally {
      server.stop(0);
    }
  }

  @Test
  @Covers("G4")
  void aDeltaHasTheLastThreeMinutesOrForcesAWholeFetch() {
    try (MooringCluster fresh = MooringCluster.builder().eureka().start()) {
      EurekaClient client = EurekaClient.of(fresh.member(0));
      JsonObject lease = JsonObject.of("durationInSecs", 9_000);
      client.register(instance("pay", "old").put("leaseInfo", lease));
      client.register(instance("pay", "changed").put("leaseInfo", lease));
      client.register(instance("pay", "left").put("leaseInfo", lease));
      assertThat(client.hash("apps/delta")).isEqualTo("RESYNC");

      for (int minute = 0; minute < 4; minute++) {
        fresh.advance(Duration.ofMinutes(1));
        client.hash("apps/delta");
      }
      client.code("PUT apps/pay/changed/status?value=OUT_OF_SERVICE");
      client.code("DELETE apps/pay/left");
      client.register(instance("pay", "new"));
      assertThat(client.each("apps/delta", "actionType"))
          .containsExactly("left DELETED", "new ADDED", "changed MODIFIED");
      String first = client.hash("apps/delta");
      fresh.advance(Duration.ofSeconds(31)); // each client has its turn for a whole fetch
      assertThat(List.of(first, client.hash("apps/delta"))).contains("OUT_OF_SERVICE_1_UP_2_");

      // While the client is away, an instance is replaced. No count would tell it.
      client.code("DELETE apps/pay/old");
      client.register(instance("pay", "successor").put("leaseInfo", lease));
      fresh.advance(Duration.ofMinutes(4));
      assertThat(client.each("apps/delta", "actionType")).doesNotContain("old DELETED");
      assertThat(client.hash("apps/delta")).isEqualTo("RESYNC");
    }
  }

  @Test
  void everyProtocolSeesTheInstancesOfAll() throws IOException {
    ConsulClient consul = ConsulClient.of(cluster.followers().get(0));
    eureka.register(instance("PAY", "e"));
    consul.put("agent/service/register", "{'Name':'Pay','ID':'c','Port':81}");
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      client
          .registry()
          .register(ServiceInstance.builder("pay", "https://10.0.0.9:82").id("m").build())
          .join();

      assertThat(client.blocking().instances("pay"))
          .extracting(ServiceInstance::id)
          .contains("e", "m");
      assertThat(consul.ids("health/service/pAy?passing")).containsExactlyInAnyOrder("e", "c", "m");
      assertThat(eureka.each("apps", "hostName"))
          .containsExactlyInAnyOrder("e host", "c@127.0.0.1 127.0.0.1", "m 10.0.0.9");
      assertThat(eureka.register(instance("pay", "m"))).isEqualTo(409);

      byte[] zipped =
          eureka
              .http()
              .send("GET apps", "", BodyHandlers.ofByteArray(), "Accept-Encoding", "gzip")
              .body();
      try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(zipped))) {
        assertThat(new String(in.readAllBytes(), UTF_8))
            .isEqualTo(eureka.http().get("apps").body())
            .contains("<apps__hashcode>UP_3_<", "<securePort enabled=\"true\">82<");
      }
    }
  }

  private static JsonObject item(String action, String id, long dirtyMs) {
    return JsonObject.of(
            "appName", "PAY", "id", id, "action", action, "lastDirtyTimestamp", dirtyMs)
        .put("instanceInfo", instance("PAY", id));
  }

  private List<Object> replicate(JsonObject... items) {
    JsonObject batch = JsonObject.of("replicationList", new JsonArray(List.of(items)));
    return new JsonObject(eureka.post("peerreplication/batch/", batch).body())
        .getJsonArray("responseList").stream()
            .map(result -> ((JsonObject) result).getValue("statusCode"))
            .toList();
  }

  @Test
  void aPeerCancelsNoInstanceThatHasMovedHere() {
    assertThat(
            replicate(
                item("Heartbeat", "a", 100),
                item("Register", "a", 100),
                item("Heartbeat", "a", 99),
                item("Register", "b", 100),
                item("Dance", "b", 100)))
        .containsExactly(404, 200, 409, 200, 400);

    assertThat(eureka.code("PUT apps/PAY/a")).isEqualTo(200);
    assertThat(replicate(item("Cancel", "a", 0), item("Cancel", "b", 0))).containsExactly(200, 200);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP");

    JsonObject overridden = item("Register", "c", 100);
    overridden
        .getJsonObject("instanceInfo")
        .put("status", "OUT_OF_SERVICE")
        .put("overriddenStatus", "OUT_OF_SERVICE");
    replicate(overridden, item("DeleteStatusOverride", "c", 100));
    assertThat(eureka.each("apps", "status")).containsExactly("a UP", "c UP");
  }

  @Test
  void aPeersHeartbeatRepairsAnOverrideThatWasLost() {
    JsonObject overridden = item("Register", "a", 100);
    overridden
        .getJsonObject("instanceInfo")
        .put("status", "OUT_OF_SERVICE")
        .put("overriddenStatus", "OUT_OF_SERVICE");
    assertThat(replicate(overridden, item("Heartbeat", "a", 100).put("status", "OUT_OF_SERVICE")))
        .containsExactly(200, 200);

    JsonObject up = item("Heartbeat", "a", 100).put("status", "UP");
    assertThat(replicate(up, item("Register", "a", 100), up)).containsExactly(404, 200, 200);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP");

    replicate(item("StatusUpdate", "a", 100).put("status", "DOWN"));
    assertThat(eureka.each("apps", "status")).containsExactly("a DOWN");
  }

  @Test
  void anOverrideOfAPeersInstanceHoldsUntilThePeerHasConfirmedIt() {
    JsonObject up = item("Heartbeat", "a", 100).put("status", "UP");
    JsonObject drained =
        item("Heartbeat", "a", 100)
            .put("status", "OUT_OF_SERVICE")
            .put("overriddenStatus", "OUT_OF_SERVICE");
    replicate(item("Register", "a", 100));
    assertThat(eureka.code("PUT apps/PAY/a/status?value=OUT_OF_SERVICE")).isEqualTo(200);
    assertThat(replicate(up, item("Register", "a", 100))).containsExactly(200, 200);
    assertThat(eureka.each("apps", "status")).containsExactly("a OUT_OF_SERVICE");

    assertThat(replicate(drained, up, item("Register", "a", 100))).containsExactly(200, 404, 200);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP");
  }

  @Test
  @Covers("G1")
  void aDrainShowsAsAnOverrideThatAPeerCanRemove() {
    eureka.register(instance("pay", "a"));
    new JsonClient(cluster.followers().get(0).clientUrl().getPort())
        .put("/mooring/registry/control/pay/a", "{\"drain\":true}", 0);
    assertThat(eureka.each("apps", "overriddenStatus")).containsExactly("a OUT_OF_SERVICE");

    assertThat(replicate(item("DeleteStatusOverride", "a", 100))).containsExactly(200);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP");
  }

  @Test
  void callsForTheStatusAndTheMetadataRenewTheLease() {
    eureka.register(instance("pay", "a"));
    for (String call :
        List.of(
            "PUT apps/PAY/a/status?value=UP",
            "DELETE apps/PAY/a/status",
            "PUT apps/PAY/a/metadata?a=b",
            "PUT apps/PAY/a")) {
      cluster.advance(Duration.ofSeconds(50));
      assertThat(eureka.code(call)).as(call).isEqualTo(200);
    }
  }

  @Test
  void instancesWithoutIdsOnOneHostStayApartForConsul() {
    eureka.register(instance("pay", ""));
    eureka.register(instance("bank", ""));
    assertThat(
            new JsonObject(ConsulClient.of(cluster.leader()).get("catalog/node/host"))
                .getJsonObject("Services")
                .fieldNames())
        .containsExactlyInAnyOrder("pay:host", "bank:host");
  }

  @Test
  void aMemberThatIsCutOffSendsItsClientsOnAndKeepsItsList() {
    eureka.register(instance("pay", "a"));
    cluster.partition(cluster.followers().get(0));

    assertThat(eureka.code("PUT apps/PAY/unknown")).isEqualTo(503);
    assertThat(eureka.each("apps", "status")).containsExactly("a UP");
  }

  @Test
  @Covers("G9")
  void usersSeeAndWriteWhatTheirRolesAllowInTheListenersNamespace() {
    String root = "/namespaces/test";
    try (MooringCluster secured =
        MooringCluster.builder()
            .eureka()
            .flag("eureka-namespace", "test")
            .user("root", "r")
            .user(
                "pay",
                "p:1",
                root + "/services/pay/",
                root + "/mooring/registry/standby/pay/",
                root + "/mooring/registry/control/pay/",
                root + "/services/granted/")
            .user("reserver", "r", root + "/services/reserved/")
            .start()) {
      EurekaClient anybody = EurekaClient.of(secured.member(0));
      EurekaClient pay = anybody.as("pay:p:1");
      assertThat(anybody.as("root:r").register(instance("bank", "b"))).isEqualTo(204);
      assertThat(pay.register(instance("pay", "a"))).isEqualTo(204);

      assertThat(anybody.as("root:r").each("apps", "app")).containsExactly("b BANK", "a PAY");
      assertThat(anybody.as("root:r").each("apps/delta", "app")).hasSize(2);
      for (String list : List.of("apps", "apps/delta")) {
        assertThat(pay.each(list, "app")).containsExactly("a PAY");
      }
      assertThat(pay.each("vips/bank", "app")).isEmpty();
      assertThat(pay.code("GET instances/b")).isEqualTo(404);
      assertThat(pay.register(instance("bank", "c"))).isEqualTo(403);
      for (String write :
          List.of(
              "PUT apps/BANK/b",
              "PUT apps/BANK/b?lastDirtyTimestamp=101",
              "PUT apps/BANK/absent",
              "DELETE apps/BANK/b",
              "DELETE apps/BANK/absent",
              "PUT apps/BANK/b/status?value=DOWN",
              "PUT apps/BANK/b/status?value=UP",
              "DELETE apps/BANK/absent/status",
              "PUT apps/BANK/b/metadata?a=b")) {
        assertThat(pay.code(write)).as(write).isEqualTo(403);
        assertThat(anybody.code(write)).as(write).isEqualTo(401);
      }
      assertThat(anybody.code("GET apps")).isEqualTo(401);
      assertThat(anybody.as("pay:wrong").code("GET apps")).isEqualTo(401);

      assertVipsAreProtected(anybody.as("root:r"), pay);
    }
  }

  private static void assertVipsAreProtected(EurekaClient root, EurekaClient pay) {
    assertThat(root.register(instance("bank", "b").put("vipAddress", "money"))).isEqualTo(204);
    for (String field : List.of("vipAddress", "secureVipAddress")) {
      for (String vip : List.of("bank", "pay, BANK", "money", "reserved", "reſerved")) {
        JsonObject sent = JsonObject.of("instance", instance("pay", "a").put(field, vip));
        assertThat(pay.post("apps/pay", sent))
            .as(vip)
            .returns(403, HttpResponse::statusCode)
            .matches(reply -> reply.body().contains("belongs to another service"));
      }
    }

    JsonObject aliases = instance("pay", "a").put("vipAddress", "payments,granted,shop");
    assertThat(pay.register(aliases.put("secureVipAddress", "shop"))).isEqualTo(204);
    for (String list : List.of("apps", "apps/delta", "vips/shop", "svips/shop")) {
      assertThat(root.each(list, "vipAddress")).contains("a payments,granted,shop");
    }

    // A stored instance loses a VIP too, so writing its key directly gains nothing.
    assertThat(root.register(instance("shop", "s"))).isEqualTo(204);
    for (String list : List.of("apps", "apps/delta", "vips/payments", "vips/granted")) {
      assertThat(root.each(list, "vipAddress")).contains("a payments,granted");
    }
    assertThat(root.each("vips/shop", "app")).containsExactly("s SHOP");
    assertThat(root.each("svips/shop", "app")).isEmpty();
    assertThat(root.get("instances/a").encode()).doesNotContain("shop");
  }

  @Test
  void badRequestsAreRefusedAtOnce() {
    JsonObject large = instance("pay", "a").put("metadata", JsonObject.of("a", "x".repeat(40_000)));
    assertThat(eureka.register(large)).isEqualTo(400);
    assertThat(eureka.register(large.put("sid", "x".repeat(5 << 20)))).isEqualTo(413);
    assertThat(eureka.post("apps/other", JsonObject.of("instance", instance("pay", "a"))).body())
        .contains("Mismatched appName");
    assertThat(eureka.http().send("POST apps/pay", "{", "Content-Type", "application/json").body())
        .contains("not well-formed");
    assertThat(
            eureka.http().send("PUT apps/pay/a", "", "Origin", "http://other.example").statusCode())
        .isEqualTo(403);
    assertThat(eureka.hash("apps")).isEmpty();
  }

  @Test
  void itIsServedOverTlsAndByAnEmbeddedMember(@TempDir Path folder) throws Exception {
    try (MooringCluster secured =
        MooringCluster.builder().tls().flag("listen-eureka", "https://127.0.0.1:0").start()) {
      int port = secured.member(0).eurekaUrl().getPort();
      assertThat(
              new JsonClient(port, secured.certificates().sslContext())
                  .get("/eureka/v2/apps")
                  .body())
          .startsWith("<applications>");
    }
    try (MooringMember member =
        MooringMember.builder()
            .dataDir(folder)
            .engine("memory")
            .clientUrls("http://127.0.0.1:0")
            .peerUrls("http://127.0.0.1:0")
            .set("listen-eureka", "127.0.0.1:0")
            .start()) {
      URI url = URI.create(member.setting("listen-eureka"));
      assertThat(new JsonClient(url).get("/eureka/apps").body()).startsWith("<applications>");
    }
  }
}
