package io.mooring.it.dialect;

import static io.mooring.it.dialect.ConsulClient.indexOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.client.Delete;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.it.cluster.Leaders;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Consul's API, by the virtual clock. {@code examples/moving} has the real programs. */
@Tag("gate")
class ConsulIT {

  private static final String REGISTER = "agent/service/register";
  private static final String PAY =
      "{'Name':'pay','ID':'a/1','Port':80,'Tags':['v1'],"
          + "'Meta':{'zone':'eu'},'Check':{'TTL':'120s'}}";

  private static MooringCluster cluster;
  private ConsulClient consul;
  private ConsulClient other;

  @BeforeAll
  static void start() {
    cluster = Leaders.steady(3).consul().start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void reset() {
    cluster.reset();
    consul = ConsulClient.of(cluster.followers().get(0));
    other = ConsulClient.of(cluster.followers().get(1));
  }

  private static HttpResponse<String> answer(CompletableFuture<HttpResponse<String>> query) {
    return query.orTimeout(40, TimeUnit.SECONDS).join();
  }

  @Test
  void aTtlCheckIsRenewedAtAnyMemberAndALateHeartbeatRevivesIt() {
    consul.put(REGISTER, PAY);
    assertThat(other.ids("health/service/pay?passing")).isEmpty();
    other.put("agent/check/pass/service:a%2F1", "");
    assertThat(
            consul
                .list("health/service/pay?passing&tag=V1")
                .get(0)
                .getJsonObject("Service")
                .getMap())
        .containsEntry("Address", "")
        .containsEntry("Meta", Map.of("zone", "eu"))
        .containsEntry("Weights", Map.of("Passing", 1, "Warning", 1));

    long passing = consul.index("health/service/pay");
    cluster.advance(Duration.ofSeconds(80));
    consul.put("agent/check/pass/service:a/1?note=other", "");
    other.put(REGISTER, PAY);
    cluster.advance(Duration.ofSeconds(80));
    assertThat(consul.index("health/service/pay")).isEqualTo(passing);

    cluster.advance(Duration.ofSeconds(41));
    assertThat(consul.list("health/state/critical")).hasSize(1);
    consul.put("agent/check/update/service:a/1", "{'Status':'warning','Output':'slow'}");
    assertThat(other.code("GET agent/health/service/id/a/1")).isEqualTo(429);

    consul.put("agent/service/maintenance/a/1?enable=true&reason=why", "");
    consul.put(REGISTER, PAY);
    assertThat(other.get("health/checks/pay")).contains("Service Maintenance Mode", "why", "slow");
    other.put("agent/service/deregister/a/1", "");
    assertThat(consul.get("agent/services")).isEqualTo("{}");
    assertThat(consul.send("PUT agent/check/pass/service:a/1", "").body())
        .contains("Unknown check ID", "does not have associated TTL");
  }

  @Test
  void idsBelongToTheirNodeAndServicesToTheirNamespace() {
    consul.put(REGISTER, "{'Name':'old','ID':'a'}");
    consul.put(REGISTER, "{'Name':'pay','ID':'a','Tags':['x']}");
    consul.put(
        "catalog/register",
        "{'Node':'n','Address':'10.0.0.2','Service':{'Service':'pay','ID':'a'}}");
    consul.put(REGISTER + "?ns=test", "{'Name':'hidden'}");

    assertThat(other.get("catalog/services")).isEqualTo("{\"pay\":[\"x\"]}");
    assertThat(other.get("catalog/services?ns=test")).isEqualTo("{\"hidden\":[]}");
    assertThat(other.list("catalog/nodes"))
        .extracting(it -> it.getString("Node"))
        .containsExactly("127.0.0.1", "n");
    assertThat(other.list("catalog/service/pay?filter=x+not+in+ServiceTags"))
        .extracting(it -> it.getString("Address"))
        .containsExactly("10.0.0.2");
    assertThat(other.get("agent/checks")).isEqualTo("{}");
    assertThat(other.list("health/checks/pay")).isEmpty();
    assertThat(other.list("health/state/passing")).hasSize(2);
    other.put("catalog/deregister", "{'Node':'n'}");
    assertThat(consul.ids("health/service/pay")).containsExactly("a");
  }

  @Test
  void aBlockingQueryWakesForItsOwnChangesWithAGreaterIndex() {
    consul.put(REGISTER, "{'Name':'pay','ID':'a'}");
    long before = consul.index("health/service/pay");
    var pay = consul.block("health/service/pay");
    other.put(REGISTER, "{'Name':'other'}");
    HttpResponse<String> unchanged =
        other.http().get("health/service/pay?wait=50ms&index=" + before);
    assertThat(indexOf(unchanged)).isEqualTo(before);
    assertThat(pay).isNotDone();

    other.put("agent/service/deregister/a", "");
    assertThat(answer(pay).body()).isEqualTo("[]");
    assertThat(indexOf(answer(pay))).isGreaterThan(before);

    var absent = consul.block("health/service/pay");
    var names = consul.block("catalog/services");
    other.put(REGISTER, "{'Name':'pay','ID':'b'}");
    assertThat(answer(absent).body()).contains("\"ID\":\"b\"");
    assertThat(answer(names).body()).contains("pay");
  }

  @Test
  void aQueryOfServiceNamesReturnsWhenOnlyTheInstancesChange() {
    consul.put(REGISTER, "{'Name':'pay','ID':'old'}");
    long before = consul.index("catalog/services");
    var names = consul.block("catalog/services", before);
    consul.get("catalog/services?wait=200ms&index=" + before); // the other waits now

    consul.put(REGISTER, "{'Name':'pay','ID':'new'}");

    assertThat(indexOf(answer(names))).isGreaterThan(before);
  }

  @Test
  void theIndexOfAPrefixIsTheSameEverywhereAndRisesOnlyWithItsKeys() {
    String app = "kv/config/app/?recurse";
    consul.put("kv/config/app/a", "1");
    consul.put("kv/config/app/deep/b?flags=18446744073709551615", "");
    assertThat(consul.get(app)).contains("\"Flags\":18446744073709551615,\"Value\":null", "MQ==");
    assertThat(consul.get("kv/config/app/?keys&separator=/"))
        .isEqualTo("[\"config/app/a\",\"config/app/deep/\"]");

    var waiting = consul.block(app + "&stale");
    var unused = consul.block("kv/config/none/?recurse");
    long before = consul.index(app);
    other.put("kv/config/other/c", "1");
    other.ok("DELETE kv/config/other/?recurse", "");
    other.put("kv/config/app/a", "1");
    assertThat(answer(unused).statusCode()).isEqualTo(404);
    assertThat(other.index(app)).isEqualTo(before);

    other.ok("DELETE kv/config/app/deep/b", "");
    long after = indexOf(answer(waiting));
    assertThat(after).isGreaterThan(before);
    cluster.compact();
    cluster.followers().get(1).restart();
    await().ignoreExceptions().until(() -> other.index(app) == after);

    long modified = consul.list("kv/config/app/a").get(0).getLong("ModifyIndex");
    assertThat(consul.put("kv/config/app/a?cas=0", "2")).isEqualTo("false");
    assertThat(consul.put("kv/config/app/a?cas=" + modified, "2")).isEqualTo("true");
    assertThat(consul.ok("DELETE kv/config/app/a?cas=" + modified, "")).isEqualTo("false");
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      client.blocking().put("/consul/kv/config/app/a", "3");
    }
    assertThat(consul.get("kv/config/app/a?raw")).isEqualTo("3");
  }

  @Test
  void aCompactionThatOvertakesTheLeadersMarksRaisesOnlyTheIndexesOfDirectDeletes() {
    for (String key : List.of("kept", "a", "b/c/d")) {
      consul.put("kv/marked/" + key, "1");
      consul.put("kv/direct/" + key, "1");
    }
    for (int i = 0; i < 40; i++) {
      consul.put("kv/backlog/" + i + "/a", "1");
    }

    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      long first = consul.index("kv/direct/?recurse");
      client.blocking().delete("/consul/kv/direct/a");
      long direct =
          await("the leader's watch")
              .until(() -> consul.index("kv/direct/?recurse"), index -> index > first);

      // The leader marks these directories one by one, and then looks at the later deletes.
      client.execute(Delete.prefix("/consul/kv/backlog/")).join();
      consul.ok("DELETE kv/marked/a", "");
      consul.ok("DELETE kv/marked/b/?recurse", "");
      client.blocking().delete("/consul/kv/direct/b/c/d");
      long marked = consul.index("kv/marked/?recurse");
      cluster.compact();

      await().until(() -> consul.index("kv/direct/?recurse") > direct);
      assertThat(consul.index("kv/marked/?recurse")).isEqualTo(marked);
    }
  }

  @Test
  void aWriteThroughEtcdsApiRaisesTheIndexesAsAnyOther() {
    for (String ns : List.of("default", "test")) {
      String root = (ns.equals("test") ? "/namespaces/test" : "") + "/consul/kv/";
      String app = "kv/app/?recurse&ns=" + ns;
      for (String key : List.of("old", "deep/old", "new")) {
        consul.put("kv/app/" + key + "?ns=" + ns, "1");
      }
      try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
        var unused = consul.block("kv/none/?recurse&ns=" + ns);
        var created = consul.block("kv/later/?recurse&ns=" + ns);
        client.blocking().put(root + "later/a", "2");
        assertThat(answer(unused).statusCode()).isEqualTo(404);
        assertThat(answer(created).body()).contains("later/a");

        for (String key : List.of("old", "deep/old")) {
          long before = consul.index(app);
          client.blocking().delete(root + "app/" + key);
          await().until(() -> other.index(app) > before);
        }
      }
    }
  }

  /** Returns the cause, as seen by the member that {@code other} talks to. */
  private static Object lastDeparture(String service) {
    CatalogueClient catalog = new CatalogueClient(cluster.followers().get(1).clientUrl().getPort());
    return catalog.each("changes?departed=true&service=" + service, "cause").get(0);
  }

  @Test
  void aCheckTakesItsIdFromAnEarlierRunOnTheSamePort() {
    String service = "{'Name':'pay','ID':'%s','Port':80,'Check':{'CheckID':'ttl','TTL':'300s'}}";
    consul.put(REGISTER, service.formatted("crashed"));
    other.put(REGISTER, service.formatted("a"));
    consul.put("agent/check/pass/ttl", "");
    assertThat(consul.ids("health/service/pay")).containsExactly("a");
    assertThat(lastDeparture("pay")).isEqualTo("replaced");

    consul.put(REGISTER, "{'Name':'pay','ID':'b','Port':80}");
    other.put("agent/check/register", "{'Name':'ttl','ServiceID':'b','TTL':'300s'}");
    assertThat(consul.ids("health/service/pay?passing")).isEmpty();
    other.put("agent/check/deregister/ttl", "");
    assertThat(consul.ids("health/service/pay?passing")).containsExactly("b");
  }

  @Test
  void aNewLeaderMarksTheDirectWritesBeforeItsFirstLook() {
    consul.put("kv/app/old", "1");
    consul.put("kv/app/new", "1");
    cluster.compact();
    long before = consul.index("kv/app/?recurse");
    ClusterMember leader = cluster.leader();
    leader.stop();
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      client.blocking().delete("/consul/kv/app/old");
      consul.put("kv/other/a", "1");
      await().until(() -> other.index("kv/app/?recurse") > before);
    } finally {
      leader.restart();
    }
  }

  @Test
  void theRootPageServesAsAHealthCheck() {
    ConsulClient root = new ConsulClient(new JsonClient(cluster.member(0).consulUrl().getPort()));
    assertThat(root.ok("GET /", "")).isEqualTo("Consul Agent");
    assertThat(root.code("HEAD /")).isEqualTo(200);
    assertThat(root.code("OPTIONS /")).isEqualTo(200);
    assertThat(root.code("GET /other")).isEqualTo(404);
  }

  @Test
  void aBodyThatNamesAnotherPlaceChangesNothing() {
    consul.put(
        "catalog/register",
        "{'Datacenter':'dc1','Node':'n','Address':'h','Service':{'Service':'pay'}}");

    assertThat(consul.send("PUT catalog/deregister", "{'Datacenter':'dc2','Node':'n'}").body())
        .contains("No path to datacenter");
    assertThat(consul.send("PUT " + REGISTER, "{'Name':'a','Namespace':'test'}").body())
        .contains("does not match the request's namespace");
    assertThat(
            consul
                .send(
                    "PUT catalog/register",
                    "{'Node':'n','Address':'h','Service':{'Service':'b','Partition':'p'}}")
                .body())
        .contains("partitions and cluster peering are not supported");
    assertThat(consul.get("catalog/services")).isEqualTo("{\"pay\":[]}");
  }

  @Test
  void weightsReadBackAsTheyWereSentAndALongNoteFits() {
    consul.put(
        REGISTER,
        "{'Name':'pay','Meta':{'weight':'5'},'Weights':{'Passing':10},'Check':{'TTL':'300s'}}");
    consul.put("agent/check/pass/service:pay?note=" + "x".repeat(5_000), "");
    assertThat(consul.get("health/service/pay?passing"))
        .contains("\"Passing\":10", "\"weight\":\"5\"");
  }

  @Test
  void aTagFilterDoesNotChangeTheWeights() {
    consul.put(REGISTER, "{'Name':'pay','ID':'a','Tags':['v1']}");
    consul.put(REGISTER, "{'Name':'pay','ID':'b','Meta':{'weight':'10'}}");
    assertThat(consul.get("health/service/pay")).contains("\"Passing\":100,");
    assertThat(consul.get("health/service/pay?tag=v1"))
        .contains("\"Passing\":100,")
        .doesNotContain("\"ID\":\"b\"");
  }

  @Test
  void tagsAreSelectedAndListedAlikeForAllApis() {
    consul.put(REGISTER, "{'Name':'pay','ID':'a','Tags':['v1','x,y'],'Meta':{'tags':'other'}}");
    consul.put(REGISTER, "{'Name':'pay','ID':'b','Tags':['v2']}");
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      client
          .blocking()
          .register(
              ServiceInstance.builder("pay", "http://h:1")
                  .id("h")
                  .metadata("tags", "V1,z")
                  .build());

      assertThat(consul.ids("health/service/pay?tag=v1")).containsExactly("a", "pay:h");
      assertThat(consul.ids("health/service/pay?tag=v1&tag=x,y")).containsExactly("a");
      assertThat(consul.ids("health/service/pay?tag=other")).isEmpty();
      assertThat(consul.get("catalog/services"))
          .isEqualTo("{\"pay\":[\"V1\",\"v1\",\"v2\",\"x,y\",\"z\"]}")
          .isEqualTo(consul.get("catalog/services?filter=ServiceName==pay"));
      assertThat(consul.get("catalog/services?filter=ServiceID==b"))
          .isEqualTo("{\"pay\":[\"v2\"]}");
      assertThat(consul.get("catalog/services?node-meta=a:b")).isEqualTo("{}");
    }
  }

  @Test
  void eachStateListsExactlyItsChecks() {
    for (String state : List.of("passing", "warning", "critical")) {
      consul.put(
          "catalog/register",
          ("{'Node':'n','Address':'10.0.0.2','NodeMeta':{'rack':'a'},"
                  + "'Service':{'Service':'pay','ID':'STATE'},"
                  + "'Checks':[{'CheckID':'STATE','ServiceID':'STATE','Status':'STATE'},"
                  + "{'CheckID':'other-STATE','ServiceID':'STATE','Status':'passing'}]}")
              .replace("STATE", state));
    }
    consul.put(REGISTER, "{'Name':'pay','ID':'unchecked'}");
    consul.put(REGISTER, "{'Name':'pay','ID':'drained'}");
    consul.put("agent/service/maintenance/drained?enable=true", "");

    List<JsonObject> all = consul.list("health/state/any");
    for (String state : List.of("passing", "warning", "critical")) {
      assertThat(consul.list("health/state/" + state))
          .isNotEmpty()
          .isEqualTo(all.stream().filter(it -> it.getString("Status").equals(state)).toList());
    }
    // The node itself is healthy, and must still be found.
    assertThat(consul.list("health/state/critical?node-meta=rack:a"))
        .extracting(it -> it.getString("CheckID"))
        .containsExactly("critical");
  }

  @Test
  void blockingQueriesLeaveConnectionsForOthers() {
    try (MooringCluster small =
        MooringCluster.builder().consul().flag("max-connections", "24").start()) {
      ConsulClient client = ConsulClient.of(small.member(0));
      client.put("kv/a", "1");
      var queries = IntStream.range(0, 19).mapToObj(i -> client.block("kv/a")).toList();
      await().until(() -> queries.stream().anyMatch(CompletableFuture::isDone));

      client.put("kv/a", "2");
      assertThat(queries.stream().map(query -> answer(query).statusCode()))
          .containsOnly(200, 429)
          .containsOnlyOnce(429);
    }
  }

  @Test
  void theLeaseOfASessionHasTheNameOfALockWhichNoGuardHolds() {
    consul.session("{'TTL':'100s'}");
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      assertThat(client.blocking().execute(Get.prefix("/mooring/consul/")).keyValues())
          .anyMatch(key -> key.key().toString().endsWith("/" + Long.toHexString(key.lease())));
    }
  }

  @Test
  void aLockHasOneHolderAndEndsWithItsSessionAfterTheDelay() {
    String first = consul.session("{'TTL':'100s','LockDelay':'60s'}");
    String second = consul.session("{'Behavior':'delete','LockDelay':0}");
    assertThat(consul.put("kv/lock?acquire=" + first, "a")).isEqualTo("true");
    assertThat(other.put("kv/lock?acquire=" + second, "b")).isEqualTo("false");
    assertThat(other.put("kv/lock?release=" + second, "b")).isEqualTo("false");
    cluster.advance(Duration.ofSeconds(150));
    other.put("session/renew/" + first, "");
    cluster.advance(Duration.ofSeconds(150));
    assertThat(consul.get("kv/lock")).contains(first);

    var waiting = other.block("kv/lock");
    cluster.advance(Duration.ofSeconds(51));
    assertThat(answer(waiting).body()).doesNotContain("Session");
    assertThat(consul.code("PUT session/renew/" + first)).isEqualTo(404);
    assertThat(consul.code("PUT kv/lock?acquire=" + first)).isEqualTo(500);
    assertThat(other.put("kv/lock?acquire=" + second, "b")).isEqualTo("false");
    cluster.advance(Duration.ofSeconds(61));
    assertThat(other.put("kv/lock?acquire=" + second, "b")).isEqualTo("true");
    assertThat(consul.get("kv/lock")).contains("\"LockIndex\":2");

    consul.put("session/destroy/" + second, "");
    assertThat(consul.code("GET kv/lock")).isEqualTo(404);
    assertThat(consul.get("session/list")).isEqualTo("[]");
  }

  @Test
  void aPlainPutClearsTheFlagsAndKeepsTheHolder() {
    String id = consul.session("");
    consul.put("kv/lock?flags=7&acquire=" + id, "a");

    assertThat(other.put("kv/lock", "a")).isEqualTo("true");

    assertThat(consul.get("kv/lock")).contains("\"Flags\":0", id);
  }

  @Test
  void sessionsThatExpireTogetherLoseAllTheirLocks() {
    for (int session = 0; session < 40; session++) {
      String id = consul.session("{'TTL':'600s','LockDelay':0}");
      int lockCount = session == 0 ? 40 : 1;
      for (int lock = 0; lock < lockCount; lock++) {
        consul.put("kv/jobs/" + session + "/" + lock + "?acquire=" + id, "");
      }
    }

    cluster.advance(Duration.ofSeconds(1_201));

    await().atMost(Duration.ofSeconds(40)).until(() -> other.list("session/list").isEmpty());
    assertThat(other.list("kv/jobs/?recurse"))
        .hasSize(79)
        .noneMatch(pair -> pair.containsKey("Session"));
  }

  @Test
  void plainPutsOfAKeyWithFlagsDoNotContend() throws InterruptedException {
    consul.put("kv/busy?flags=7", "");
    ExecutorService writers = Executors.newFixedThreadPool(32);
    try {
      List<Callable<String>> puts =
          IntStream.range(0, 200)
              .<Callable<String>>mapToObj(i -> () -> other.put("kv/busy?flags=7", "v" + i))
              .toList();
      assertThat(writers.invokeAll(puts))
          .allSatisfy(put -> assertThat(put.get()).isEqualTo("true"));
    } finally {
      writers.shutdownNow();
    }
    assertThat(consul.get("kv/busy")).contains("\"Flags\":7");
  }

  private static String op(String verb, String key, String more) {
    return "{'KV':{'Verb':'%s','Key':'%s'%s}}".formatted(verb, key, more);
  }

  private HttpResponse<String> txn(String... operations) {
    return other.send("PUT txn", "[" + String.join(",", operations) + "]");
  }

  @Test
  void aTransactionTakesEffectAsAWholeOrNotAtAll() {
    String session = ",'Session':'" + consul.session("") + "'";
    consul.put("kv/app/tree/old", "1");
    long before = consul.index("kv/app/?recurse");

    HttpResponse<String> done =
        txn(
            op("check-not-exists", "app/state", ""),
            op("lock", "app/lock", session),
            op("delete-tree", "app/tree/", ""),
            op("set", "app/tree/new", ",'Value':'Mg=='"),
            op("cas", "app/state", ",'Value':'MQ==','Flags':18446744073709551615,'Index':0"),
            op("get", "app/state", ""),
            op("get-or-empty", "app/tree/old", ""));
    long index = consul.index("kv/app/state");
    assertThat(done.statusCode()).as(done.body()).isEqualTo(200);
    assertThat(done.body())
        .endsWith(
            ("{'KV':{'LockIndex':0,'Key':'app/state','Flags':18446744073709551615,'Value':'MQ==',"
                    + "'CreateIndex':N,'ModifyIndex':N}},{'KV':{'LockIndex':0,'Key':'app/tree/old',"
                    + "'Flags':0,'Value':null,'CreateIndex':0,'ModifyIndex':0}}],'Errors':null}")
                .replace("':N", "':" + index)
                .replace('\'', '"'));
    assertThat(index).isGreaterThan(before);
    assertThat(consul.get("kv/app/?keys"))
        .isEqualTo("[\"app/lock\",\"app/state\",\"app/tree/new\"]");

    HttpResponse<String> refused =
        txn(op("delete", "app/tree/new", ""), op("check-index", "app/state", ",'Index':1"));
    assertThat(refused.statusCode()).isEqualTo(409);
    assertThat(refused.body()).contains("\"OpIndex\":1");
    assertThat(consul.get("kv/app/tree/new?raw")).isEqualTo("2");

    String holds = op("check-session", "app/lock", session);
    assertThat(txn(holds, op("delete-cas", "app/state", ",'Index':" + index)).statusCode())
        .isEqualTo(200);
    assertThat(consul.index("kv/app/?recurse")).isGreaterThan(index);
    assertThat(txn(op("unlock", "app/lock", session)).statusCode()).isEqualTo(200);
    assertThat(txn(holds).statusCode()).isEqualTo(409);
    assertThat(txn("{'Node':{'Verb':'get'}}").statusCode()).isEqualTo(400);

    String[] most =
        IntStream.range(0, 128)
            .mapToObj(i -> op("set", "many/" + i, ",'Flags':1"))
            .toArray(String[]::new);
    assertThat(txn(most).statusCode()).isEqualTo(200);
    assertThat(consul.list("kv/many/?recurse")).hasSize(128);

    String[] locks =
        IntStream.range(0, 128)
            .mapToObj(i -> op("lock", "many/" + i, session))
            .toArray(String[]::new);
    assertThat(txn(locks).statusCode()).isEqualTo(200);
    assertThat(txn(String.join(",", most), holds).statusCode()).isEqualTo(413);
    assertThat(consul.put("txn", "null")).isEqualTo(consul.put("txn", "[]"));
  }

  @Test
  void instancesThatShareACheckIdStayAndShareItsHeartbeats() {
    String service = "{'Name':'till','ID':'%s','Port':%s,'Check':{'CheckID':'ttl','TTL':'300s'}}";
    consul.put(REGISTER, service.formatted("a", 1));
    other.put(REGISTER, service.formatted("b", 2));
    // A heartbeat renews the checks that its member knows, and that member may lag.
    assertThat(consul.ids("health/service/till?consistent")).containsExactly("a", "b");
    consul.put("agent/check/pass/ttl", "");
    assertThat(consul.ids("health/service/till?passing")).containsExactly("a", "b");

    other.put("agent/service/deregister/b", "");
    consul.put("agent/check/fail/ttl", "");
    assertThat(consul.ids("health/service/till?passing")).isEmpty();
  }

  @Test
  void anIdKeepsItsChecksUnderAnotherName() {
    consul.put(REGISTER, "{'Name':'old','ID':'a','Check':{'TTL':'300s','Status':'warning'}}");
    other.put(REGISTER, "{'Name':'new','ID':'a'}");
    assertThat(consul.get("health/checks/new")).contains("service:a", "warning");
    assertThat(lastDeparture("old")).isEqualTo("replaced");

    cluster.advance(Duration.ofSeconds(301));
    assertThat(consul.get("health/checks/new")).contains("critical");
  }

  @Test
  void aNewNoteShowsAtTheAgentAtOnceAndIsStoredAfterFiveMinutes() {
    consul.put(REGISTER, "{'Name':'till','Check':{'TTL':'900s'}}");
    consul.put("agent/check/fail/service:till?note=disk", "");
    consul.put("agent/check/fail/service:till?note=database", "");
    assertThat(consul.get("agent/checks")).contains("database");
    assertThat(consul.get("health/checks/till")).contains("disk");
    consul.put("agent/check/fail/service:till?note=disk", "");
    assertThat(consul.get("agent/checks")).contains("disk");

    consul.put("agent/check/fail/service:till?note=network", "");
    cluster.advance(Duration.ofMinutes(5));
    consul.put("agent/check/fail/service:till?note=power", "");
    assertThat(other.get("health/checks/till")).contains("power");
  }

  @Test
  void taggedAddressesReadBack() {
    consul.put(
        REGISTER, "{'Name':'pay','TaggedAddresses':{'grpc':{'address':'grpc://h:9','port':9}}}");
    String addresses = "TaggedAddresses\":{\"grpc\":{\"Address\":\"grpc://h:9\",\"Port\":9}}";
    assertThat(other.get("health/service/pay")).contains(addresses);
    assertThat(other.get("catalog/service/pay")).contains("Service" + addresses);
  }

  @Test
  void pathsThatConsulRedirectsAreServed() {
    consul.put("kv/ready", "1");
    assertThat(consul.list("kv?recurse")).hasSize(1);
    assertThat(consul.get("/kv/ready?raw")).isEqualTo("1");
  }

  @Test
  void ofManyWhoLockAtOnceOneSucceeds() {
    List<CompletableFuture<String>> attempts =
        IntStream.range(0, 8).mapToObj(i -> consul.session("")).toList().stream()
            .map(id -> CompletableFuture.supplyAsync(() -> other.put("kv/race?acquire=" + id, id)))
            .toList();
    assertThat(attempts.stream().map(CompletableFuture::join)).containsOnlyOnce("true");
  }

  @Test
  void whatMooringDoesNotHaveIsRefused() {
    assertThat(consul.code("GET connect/ca/roots")).isEqualTo(404);
    assertThat(consul.code("GET acl/tokens")).isEqualTo(401);
    assertThat(consul.code("GET catalog/services?dc=dc2")).isEqualTo(500);
    assertThat(consul.code("GET catalog/services?filter=Nothing==1")).isEqualTo(400);
    assertThat(consul.code("GET catalog/services?index=1&wait=5")).isEqualTo(400);
    assertThat(consul.code("GET agent/service/deregister/a")).isEqualTo(405);
    assertThat(consul.send("PUT kv/a", "x".repeat(600_000)).statusCode()).isEqualTo(413);
    assertThat(
            consul
                .send("PUT " + REGISTER, "{'Name':'a','Check':{'TCP':'a:1','Interval':'1s'}}")
                .body())
        .contains("health-check-networks");
  }

  @Test
  void aTokenIsAUsersPassword() {
    try (MooringCluster secured =
        MooringCluster.builder()
            .consul()
            .user("root", "r")
            .user("app", "p", "/consul/kv/app/")
            .start()) {
      ConsulClient anybody = ConsulClient.of(secured.member(0));
      ConsulClient root = anybody.as("root:r");
      ConsulClient app = anybody.as("app:p");
      root.put(REGISTER, PAY);
      root.put("kv/secret", "s");
      String session = new JsonObject(root.put("session/create", "")).getString("ID");
      assertThat(root.ids("health/service/pay")).hasSize(1);
      app.put("kv/app/a", "1");

      assertThat(anybody.get("kv/app/a?raw&token=app:p")).isEqualTo("1");
      for (String list :
          List.of("health/service/pay", "health/state/any", "catalog/nodes", "session/list")) {
        assertThat(app.get(list)).as(list).isEqualTo("[]");
        assertThat(anybody.code("GET " + list)).as(list).isEqualTo(403);
      }
      assertThat(app.get("catalog/services") + app.get("agent/services")).isEqualTo("{}{}");
      for (String refused :
          List.of(
              "GET kv/secret",
              "GET kv/?recurse",
              "PUT kv/secret",
              "DELETE kv/?recurse",
              "PUT agent/check/pass/service:a/1",
              "PUT agent/service/deregister/a/1")) {
        assertThat(app.code(refused)).as(refused).isEqualTo(403);
      }
      assertThat(app.code("PUT session/destroy/" + session)).isEqualTo(403);
      assertThat(app.send("PUT txn", "[" + op("get", "secret", "") + "]").statusCode())
          .isEqualTo(403);
      assertThat(app.send("PUT txn", "[" + op("delete-tree", "", "") + "]").statusCode())
          .isEqualTo(403);
      assertThat(root.get("session/list")).contains(session);
      assertThat(anybody.as("app:wrong").send("GET kv/app/a", "").body())
          .isEqualTo("ACL not found");
      assertThat(anybody.get("status/leader")).contains("127.0.0.1:");
    }
  }

  @Test
  void aDepartureRaisesTheIndexOfNamesThatDifferInCase() {
    consul.put(REGISTER, "{'Name':'pay','ID':'a'}");
    consul.put(REGISTER, "{'Name':'Pay','ID':'b'}");
    long both = consul.index("health/service/pay");
    consul.put("agent/service/deregister/b", "");
    assertThat(consul.index("health/service/pay")).isGreaterThan(both);
  }

  @Test
  void anEndedSessionLeavesNoKeyBehindForEachOfItsLocks() {
    String id = consul.session("{'Behavior':'delete','LockDelay':0}");
    IntStream.range(0, 40).forEach(job -> consul.put("kv/jobs/" + job + "/lock?acquire=" + id, ""));
    consul.put("session/destroy/" + id, "");
    try (MooringClient client = MooringClient.connect(cluster.clientUrls())) {
      await()
          .atMost(Duration.ofSeconds(40))
          .untilAsserted(() ->
              assertThat(client.blocking().execute(Get.prefix("/")).keyValues())
                  .extracting(key -> key.key().toString())
                  // The leader may have marked the deletes of the reset late.
                  .filteredOn(key -> !key.equals("/mooring/consul/last-direct-write"))
                  .containsExactly("/mooring/consul/last-session", "/mooring/consul/last-write"));
    }
  }

  @Test
  void aFullCatalogueRefusesNewcomersButNoListAndNoHeartbeat() {
    try (MooringCluster small =
        MooringCluster.builder().consul().flag("catalogue-max-bytes", "65536").start()) {
      ConsulClient client = ConsulClient.of(small.member(0));
      client.put(REGISTER, PAY);
      String large = "{'Name':'s%s','Meta':{'a':'" + "x".repeat(9_000) + "'}}";
      assertThat(
              IntStream.range(0, 20)
                  .map(i -> client.send("PUT " + REGISTER, large.formatted(i)).statusCode()))
          .startsWith(200)
          .endsWith(500);

      assertThat(client.ids("health/service/pay")).containsExactly("a/1");
      assertThat(client.code("PUT agent/check/pass/unknown")).isEqualTo(404);
      client.put("agent/check/pass/service:a/1", "");
      client.put("agent/service/deregister/s0", "");
    }
  }
}
