package io.mooring.it.dialect;

import static io.mooring.it.dialect.ConsulClient.indexOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.client.Delete;
import io.mooring.client.Discovery;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.ServiceInstance;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The registry's guarantees, where Consul's API has a part of its own in them. */
@Tag("gate")
class ConsulGuaranteesIT {

  private static final String REGISTER = "agent/service/register";
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private static MooringCluster cluster;
  private static MooringClient etcd;
  private static ConsulClient consul;
  private static ConsulClient team;
  private static ConsulClient guest;

  @BeforeAll
  static void start() {
    cluster =
        MooringCluster.builder()
            .consul()
            .user("root", "r")
            .user(
                "team", "p", "/services/pay/", "/mooring/registry/standby/pay/", "/consul/kv/app/")
            .user("guest", "p", "/elsewhere/")
            .user("tester", "p", "/namespaces/test/")
            .start();
    etcd = MooringClient.builder().urls(cluster.clientUrls()).user("root", "r").build();
    consul = ConsulClient.of(cluster.member(0)).as("root:r");
    team = consul.as("team:p");
    guest = consul.as("guest:p");
  }

  @AfterAll
  static void stop() {
    etcd.close();
    cluster.close();
  }

  @BeforeEach
  void reset() {
    cluster.reset();
  }

  private static HttpResponse<String> answer(CompletableFuture<HttpResponse<String>> query) {
    return query.orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
  }

  private static void operate(String route, String body) {
    HttpResponse<String> reply =
        new JsonClient(cluster.member(0).clientUrl())
            .login("root", "r")
            .send(
                "POST /catalogue/v1/" + route,
                body.replace('\'', '"'),
                "Content-Type",
                "application/json");
    assertThat(reply.statusCode()).as(reply.body()).isEqualTo(200);
  }

  private static List<Integer> weights(String service) {
    return consul.list("health/service/" + service).stream()
        .map(it -> it.getJsonObject("Service").getJsonObject("Weights").getInteger("Passing"))
        .toList();
  }

  private static List<String> keys() {
    return etcd.blocking().execute(Get.prefix("/")).keyValues().stream()
        .map(key -> key.key().toString())
        .toList();
  }

  @Test
  @Covers("G1")
  void weightsHaveTheRatiosOfTheCatalogue() {
    consul.put(REGISTER, "{'Name':'pay','ID':'a'}");
    consul.put(REGISTER, "{'Name':'pay','ID':'b'}");
    assertThat(weights("pay")).containsExactly(1, 1);

    operate("weight", "{'service':'pay','id':'a@127.0.0.1','weight':10}");
    assertThat(weights("pay")).containsExactly(10, 100);

    consul.put(REGISTER, "{'Name':'mail','ID':'c','Port':1,'Weights':{'Passing':100}}");
    consul.put(REGISTER, "{'Name':'mail','ID':'d','Port':2}");
    assertThat(weights("mail")).containsExactly(100, 1);
    assertThat(etcd.registry().instances("mail").join())
        .extracting(ServiceInstance::weight)
        .containsExactly(100, 1);
    try (Discovery mail = etcd.registry().discover("mail")) {
      assertThat(mail.ready().join()).extracting(ServiceInstance::weight).containsExactly(100, 1);
    }

    consul.put("agent/service/maintenance/c?enable=true", "");
    assertThat(weights("mail")).containsExactly(100, 1);
  }

  @Test
  @Covers("G1")
  void maintenanceAndADrainEndEachOther() {
    consul.put(REGISTER, "{'Name':'pay'}");
    operate("drain", "{'service':'pay','id':'pay@127.0.0.1'}");
    consul.put("agent/service/maintenance/pay?enable=false", "");
    assertThat(consul.ids("health/service/pay?passing")).containsExactly("pay");

    consul.put("agent/service/maintenance/pay?enable=true", "");
    operate("undrain", "{'service':'pay','id':'pay@127.0.0.1'}");
    assertThat(consul.ids("health/service/pay?passing")).containsExactly("pay");
    assertThat(consul.get("health/checks/pay")).doesNotContain("Maintenance");
  }

  @Test
  @Covers("G1")
  void catalogDeregisterRemovesAListedInstanceOfAnyProtocolOrIsRefused() {
    operate("register", "{'service':'db','id':'fixed','endpoints':['http://10.0.0.9:1']}");
    operate(
        "register",
        "{'service':'db','id':'running','endpoints':['http://10.0.0.9:2'],"
            + "'checks':[{'ttl':'600s'}]}");

    consul.put("catalog/deregister", "{'Node':'10.0.0.9','ServiceID':'fixed'}");
    assertThat(consul.ids("health/service/db")).containsExactly("running");
    for (String part : List.of("'ServiceID':'running'", "'CheckID':'service:running'")) {
      assertThat(
              consul
                  .send("PUT catalog/deregister", "{'Node':'10.0.0.9'," + part + "}")
                  .statusCode())
          .as(part)
          .isIn(400, 409);
    }
  }

  @Test
  @Covers("G3")
  void inAFullStoreKeysAreDeletedAndSessionsEnd() {
    try (MooringCluster full =
        MooringCluster.builder()
            .consul()
            .flag("quota-backend-bytes", "2000000")
            .flag("auto-compaction-by-space", "false")
            .start()) {
      ConsulClient client = ConsulClient.of(full.member(0));
      String expiring = client.session("{'TTL':'600s'}");
      String destroyed = client.session("{'Behavior':'delete'}");
      String releasing = client.session("");
      client.put("kv/locks/expiring?acquire=" + expiring, "");
      client.put("kv/locks/destroyed?acquire=" + destroyed, "");
      client.put("kv/locks/released?acquire=" + releasing, "");
      client.put("kv/tree/a", "1");
      client.put("kv/secret", "1");
      client.put("kv/state/a", "1");
      int writes = 0;
      while (client.send("PUT kv/report", writes + "x".repeat(100_000)).statusCode() == 200) {
        assertThat(++writes).isLessThan(1_000);
      }
      await().atMost(PATIENCE).until(() -> client.code("PUT session/create") == 500);

      String delete = "{'KV':{'Verb':'delete','Key':'secret'}}";
      String set = "{'KV':{'Verb':'set','Key':'new'}}";
      assertThat(client.send("PUT txn", "[" + delete + "," + set + "]").statusCode())
          .isEqualTo(500);
      client.put("txn", "[" + delete + "]");
      String deleteTree = "[{'KV':{'Verb':'delete-tree','Key':'state/'}}]";
      client.put("txn", deleteTree);
      long lastWrite = client.index("kv/absent");
      client.put("txn", deleteTree);
      assertThat(client.index("kv/absent")).as("an empty tree writes nothing").isEqualTo(lastWrite);
      client.ok("DELETE kv/report", "");
      client.ok("DELETE kv/tree/?recurse", "");
      client.put("session/destroy/" + destroyed, "");
      String release = "kv/locks/released?release=" + releasing;
      assertThat(client.send("PUT " + release, "x".repeat(100_000)).statusCode()).isEqualTo(500);
      assertThat(client.put(release, "free")).isEqualTo("true");
      assertThat(client.put("kv/locks/released", "free")).as("is stored already").isEqualTo("true");
      var holder = client.block("kv/locks/expiring");
      full.advance(Duration.ofSeconds(1_201));

      assertThat(answer(holder).body()).doesNotContain("Session");
      assertThat(client.get("kv/?keys")).isEqualTo("[\"locks/expiring\",\"locks/released\"]");
      assertThat(client.code("PUT kv/new")).isEqualTo(500);
    }
  }

  @Test
  @Covers("G4")
  void aDeleteBetweenTwoQueriesIsReportedWithoutAnyMark() {
    consul.put("kv/app/old", "1");
    consul.put("kv/app/new", "1");
    consul.put("kv/one", "1");
    long ofPrefix = consul.index("kv/app/?recurse");
    long ofKey = consul.index("kv/one");

    etcd.blocking().delete("/mooring/consul/last-write"); // so no delete gets a mark
    etcd.blocking().delete("/consul/kv/app/old");
    etcd.blocking().delete("/consul/kv/one");

    HttpResponse<String> prefix = answer(consul.block("kv/app/?recurse", ofPrefix));
    assertThat(prefix.body()).doesNotContain("app/old");
    assertThat(indexOf(prefix)).isGreaterThan(ofPrefix);
    assertThat(indexOf(answer(consul.block("kv/one", ofKey)))).isGreaterThan(ofKey);
    assertThat(consul.index("kv/app/?recurse&wait=50ms&index=" + indexOf(prefix)))
        .isEqualTo(indexOf(prefix));
  }

  @Test
  @Covers({"G5", "G6"})
  void aHolderIsToldWhenItsMemberLosesTheLeader() {
    try (MooringCluster three = MooringCluster.builder().members(3).consul().start()) {
      for (boolean leads : List.of(false, true)) {
        three.reset();
        ClusterMember member = leads ? three.leader() : three.followers().get(0);
        ConsulClient client = ConsulClient.of(member);
        client.put(REGISTER, "{'Name':'pay'}");
        client.put("kv/lock?acquire=" + client.session("{'TTL':'600s'}"), "");
        var holder = client.block("kv/lock?consistent");
        var watcher = client.block("kv/lock");
        var services = client.block("health/service/pay");
        var stale = client.block("kv/lock?stale");
        client.get("kv/lock?wait=200ms&index=" + client.index("kv/lock")); // the others wait now

        three.partition(member);

        assertThat(answer(holder).statusCode()).isEqualTo(500);
        assertThat(answer(holder).body()).isEqualTo("No cluster leader");
        assertThat(answer(watcher).statusCode()).isEqualTo(500);
        assertThat(answer(services).body()).contains("pay");
        assertThat(answer(services).headers().firstValue("X-Consul-KnownLeader")).hasValue("false");
        assertThat(client.code("GET kv/lock?consistent")).isEqualTo(500);
        assertThat(stale).isNotDone();

        three.heal();
        await().atMost(PATIENCE).until(() -> client.code("DELETE kv/lock") == 200);
        assertThat(answer(stale).statusCode()).isEqualTo(404);
      }
    }
  }

  @Test
  @Covers("G6")
  void aHolderIsToldWhenItsMemberLagsButNotWhenTheClockLeaps() {
    try (MooringCluster three = Leaders.steady(3).consul().start()) {
      ClusterMember slow = three.followers().get(0);
      ClusterMember sound = three.followers().get(1);
      ConsulClient atSlow = ConsulClient.of(slow);
      ConsulClient atSound = ConsulClient.of(sound);
      atSlow.put(REGISTER, "{'Name':'pay'}");
      atSlow.put("kv/lock?acquire=" + atSlow.session("{}"), "");
      atSound.put("kv/other?acquire=" + atSound.session("{}"), "");
      var holder = atSlow.block("kv/lock?consistent");
      var bystander = atSound.block("kv/other?consistent");
      atSlow.get("kv/lock?wait=200ms&index=" + atSlow.index("kv/lock")); // the others wait now
      three.advance(Duration.ofHours(1));

      slow.slowDisk(Duration.ofHours(1));
      atSound.put("kv/missed", "1");

      assertThat(answer(holder).statusCode()).isEqualTo(500);
      await().atMost(PATIENCE).until(() -> reportsLag(slow));
      assertThat(atSlow.send("GET kv/lock", "").body()).isEqualTo("No cluster leader");
      HttpResponse<String> list = atSlow.send("GET health/service/pay", "");
      assertThat(list.body()).contains("pay");
      assertThat(list.headers().firstValue("X-Consul-KnownLeader")).hasValue("false");
      assertThat(bystander).isNotDone();
      assertThat(reportsLag(sound)).isFalse();

      slow.restoreDisk();
      await()
          .atMost(PATIENCE)
          .until(() -> !reportsLag(slow) && atSlow.code("GET kv/missed") == 200);
    }
  }

  private static boolean reportsLag(ClusterMember member) {
    return new JsonClient(member.clientUrl().getPort())
        .send("GET /metrics", "", HttpResponse.BodyHandlers.ofString())
        .body()
        .contains("mooring_danger{danger=\"lagging-member\"} 1");
  }

  @Test
  @Covers("G6")
  void aLockDelayIsNeverShorterThanWasAskedFor() {
    String session = consul.session("{'LockDelay':'59500ms'}");
    consul.put("kv/lock?acquire=" + session, "");
    consul.put("session/destroy/" + session, "");

    KeyValue delay = etcd.blocking().get("/mooring/consul/delay/consul/kv/lock").orElseThrow();
    assertThat(etcd.leases().get(delay.lease()).join().orElseThrow().ttl()).hasSeconds(60);
  }

  @Test
  @Covers("G7")
  void aLargeExportIsStreamedAndComplete() {
    String large = "x".repeat(400_000);
    IntStream.range(0, 8).forEach(i -> consul.put("kv/big/" + i + "?flags=" + i, large + i));
    IntStream.range(0, 1_200)
        .mapToObj(i ->
            etcd.execute(Put.of(String.format(Locale.ROOT, "/consul/kv/big/many/%04d", i), "v")))
        .toList()
        .forEach(CompletableFuture::join);
    consul.put("kv/big/z?flags=9", "last");

    HttpResponse<String> export = consul.send("GET kv/big/?recurse", "");
    List<JsonObject> pairs =
        new JsonArray(export.body()).stream().map(JsonObject.class::cast).toList();
    assertThat(export.headers().firstValue("Transfer-Encoding")).hasValue("chunked");
    assertThat(pairs).extracting(it -> it.getString("Key")).hasSize(1_209).isSorted();
    assertThat(pairs.get(7).getInteger("Flags")).isEqualTo(7);
    assertThat(JsonClient.text(pairs.get(7).getString("Value"))).isEqualTo(large + 7);
    assertThat(pairs.get(1_208).getInteger("Flags")).isEqualTo(9);
    assertThat(indexOf(export)).isEqualTo(consul.index("kv/big/z"));
    assertThat(new JsonArray(consul.get("kv/big/?keys&separator=/")))
        .hasSize(10)
        .containsOnlyOnce("big/many/");

    var one = consul.block("kv/big/?recurse");
    consul.put("kv/other", "1");
    HttpResponse<String> unchanged =
        consul.send("GET kv/big/?recurse&wait=200ms&index=" + indexOf(export), "");
    assertThat(indexOf(unchanged)).isEqualTo(indexOf(export));
    assertThat(unchanged.body().length()).isEqualTo(export.body().length());
    assertThat(one).isNotDone();
    etcd.blocking().delete("/consul/kv/big/many/1100");
    assertThat(new JsonArray(answer(one).body()).size()).isEqualTo(1_208);
  }

  @Test
  @Covers("G7")
  void eachRouteHasALimitThatFitsIt() {
    String padding = "{'Name':'pay'" + " ".repeat(300_000) + "}";
    for (String route : List.of(REGISTER, "catalog/deregister", "agent/check/register")) {
      assertThat(consul.send("PUT " + route, padding).statusCode()).as(route).isEqualTo(413);
    }
  }

  @Test
  @Covers("G8")
  void finishedWorkLeavesNoKeyAndNoLease() {
    String lasting = consul.session("");
    consul.put("kv/keep", "1");
    for (int job = 0; job < 3; job++) {
      String directory = "kv/jobs/" + job + "/run/";
      consul.put(directory + "deep/lock?acquire=" + lasting, "");
      consul.ok("DELETE " + directory + "deep/lock", "");
      consul.put(directory + "tree/lock?acquire=" + lasting, "");
      consul.ok("DELETE " + directory + "tree/?recurse", "");
      consul.put(directory + "direct/flagged?flags=1", "");
      etcd.blocking().delete("/consul/" + directory + "direct/flagged");
      consul.put("session/destroy/" + consul.session("{'TTL':'24h'}"), "");
    }
    long index = consul.index("kv/?recurse");

    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(keys())
                .containsExactly(
                    "/consul/kv/keep",
                    "/mooring/consul/alive/" + lasting,
                    "/mooring/consul/deleted/consul/kv/",
                    "/mooring/consul/last-direct-write",
                    "/mooring/consul/last-session",
                    "/mooring/consul/last-write",
                    "/mooring/consul/sessions/" + lasting));
    assertThat(etcd.leases().list().join()).isEmpty();
    assertThat(consul.index("kv/?recurse")).isGreaterThanOrEqualTo(index);
  }

  @Test
  @Covers({"G8", "G9"})
  void deletingANamespaceLeavesNothingOfIt() {
    String elsewhere = consul.session("");
    consul.put("kv/keep", "1");
    String session = new JsonObject(consul.put("session/create?ns=test", "")).getString("ID");
    consul.put("kv/a/b/lock?ns=test&flags=1&acquire=" + session, "");
    consul.put("kv/a/b/gone?ns=test", "");
    consul.ok("DELETE kv/a/b/gone?ns=test", "");

    etcd.blocking().execute(Delete.prefix("/namespaces/test/"));

    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(keys()).noneMatch(key -> key.contains("test") || key.contains(session)));
    assertThat(consul.get("session/list")).contains(elsewhere);
  }

  @Test
  @Covers("G9")
  void aSessionNeedsAPermissionAndStaysInItsNamespace() {
    assertThat(guest.code("PUT session/create")).isEqualTo(403);
    assertThat(team.code("PUT session/create?ns=test")).isEqualTo(403);
    assertThat(team.put("kv/app/lock?acquire=" + team.session(""), "")).isEqualTo("true");

    String foreign = new JsonObject(consul.put("session/create?ns=test", "")).getString("ID");
    assertThat(team.send("PUT kv/app/other?acquire=" + foreign, "").body())
        .contains("invalid session");
    assertThat(team.code("PUT session/destroy/" + consul.session(""))).isEqualTo(403);
  }

  @Test
  @Covers("G9")
  void aUserWithAllSessionsOfANamespaceBlocksNoOtherUserOrNamespace() {
    String first = new JsonObject(consul.put("session/create?ns=test", "")).getString("ID");
    String record =
        etcd.blocking().get("/mooring/consul/sessions/" + first).orElseThrow().value().toString();
    JsonClient gateway = new JsonClient(cluster.member(0).clientUrl()).login("root", "r");
    for (int batch = 0; batch < 200; batch++) {
      List<String> operations = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        String id = first.substring(0, 24) + String.format(Locale.ROOT, "%012x", batch * 50 + i);
        operations.add(putOperation("/mooring/consul/sessions/" + id, record));
        operations.add(putOperation("/mooring/consul/alive/" + id, ""));
      }
      gateway.rpc("kv/txn", "{\"success\":[" + String.join(",", operations) + "]}");
    }

    assertThat(consul.send("PUT session/create?ns=test", "").body()).contains("10000 sessions");
    String other = consul.session("");
    assertThat(consul.list("session/list"))
        .extracting(it -> it.getString("ID"))
        .containsExactly(other);
    assertThat(consul.list("session/list?ns=test")).hasSize(10_001);
    assertThat(consul.as("tester:p").code("PUT session/create?ns=test")).isEqualTo(200);
  }

  private static String putOperation(String key, String value) {
    return JsonObject.of("requestPut", JsonClient.key(key).put("value", JsonClient.base64(value)))
        .encode();
  }

  @Test
  @Covers("G9")
  void idsAndReasonsNeedThePermissionToReadThem() {
    consul.put(REGISTER, "{'Name':'secret','Check':{'TTL':'600s'}}");
    consul.put(
        "catalog/register?ns=test", "{'Node':'n','Address':'h','Service':{'Service':'far'}}");
    for (ConsulClient user : List.of(team, guest)) {
      for (String route : List.of("agent/service/deregister/", "agent/check/pass/service:")) {
        HttpResponse<String> unknown = user.send("PUT " + route + "none", "");
        for (String id : List.of("secret", "far")) {
          HttpResponse<String> hidden = user.send("PUT " + route + id, "");
          assertThat(hidden.statusCode()).as(route + id).isEqualTo(unknown.statusCode());
          assertThat(hidden.body().replace(id, "none")).isEqualTo(unknown.body());
        }
      }
    }

    consul.put(REGISTER, "{'Name':'pay'}");
    operate("drain", "{'service':'pay','id':'pay@127.0.0.1','reason':'incident'}");
    assertThat(consul.get("health/service/pay")).contains("incident");
    assertThat(team.get("health/service/pay")).contains("Maintenance").doesNotContain("incident");
    assertThat(team.get("agent/checks")).doesNotContain("incident");
  }
}
