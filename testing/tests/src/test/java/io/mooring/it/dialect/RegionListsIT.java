package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which region the JSON, Consul and Eureka APIs record, and which instances they list. */
@Tag("gate")
class RegionListsIT {

  /** A member or read replica. */
  private record Server(ConsulClient consul, EurekaClient eureka, CatalogueClient catalog) {}

  private static final String PAY = "health/service/pay";

  private static TestCluster cluster;
  private static Server eu;
  private static Server us;
  private static Server noRegion;

  @BeforeAll
  static void start(@TempDir Path directory) {
    cluster = new TestCluster(directory);
    cluster.flags().put("consul-nodes", "shared");
    eu = start("eu", "eu", cluster::found);
    us = start("us", "us", name -> cluster.startReplica(name, "eu"));
    noRegion = start("other", "", name -> cluster.startReplica(name, "eu"));
  }

  private static Server start(String name, String region, Consumer<String> starter) {
    String consul = "127.0.0.1:" + Tools.freePort();
    String eureka = "127.0.0.1:" + Tools.freePort();
    cluster
        .flags()
        .putAll(Map.of("region", region, "listen-consul", consul, "listen-eureka", eureka));
    starter.accept(name);
    return new Server(
        new ConsulClient(new JsonClient(URI.create("http://" + consul + "/v1/"))),
        new EurekaClient(new JsonClient(URI.create("http://" + eureka + "/eureka/"))),
        new CatalogueClient(cluster.clientPort(name)));
  }

  @AfterEach
  void deleteAllKeys() {
    eu.catalog.rpc("kv/deleterange", "{'key':'AA==','range_end':'AA=='}");
    List.of(eu, us, noRegion).forEach(RegionListsIT::catchUp);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void catchUp(Server server) {
    server.consul.get("catalog/services?consistent");
  }

  /** Eureka's lists are local reads, so this first waits for all earlier writes. */
  private static EurekaClient eureka(Server server) {
    catchUp(server);
    return server.eureka;
  }

  private static void registerInConsul(Server server, String id, String fields) {
    server.consul.put("agent/service/register", "{'Name':'pay','ID':'" + id + "'," + fields + "}");
  }

  private static JsonObject eurekaInstance(String app, String id) {
    return EurekaClient.instance(app, id).put("leaseInfo", JsonObject.of("durationInSecs", 3_600));
  }

  private static void registerInEureka(Server server, JsonObject instance) {
    assertThat(eureka(server).register(instance)).isEqualTo(204);
  }

  /** Registers one instance through each API. */
  private static void registerEverywhere(Server server, String host, JsonObject metadata) {
    registerInConsul(server, "consul", "'Address':'" + host + "','Meta':" + metadata);
    registerInEureka(
        server, eurekaInstance("pay", "eureka").put("ipAddr", host).put("metadata", metadata));
    JsonObject body =
        JsonObject.of("service", "pay", "id", "json", "metadata", metadata)
            .put("endpoints", JsonArray.of("http://" + host + ":80"));
    server.catalog.call("POST register", body.encode());
  }

  private static List<String> regions() {
    return us.consul.list("catalog/service/pay?consistent").stream()
        .map(entry -> entry.getJsonObject("ServiceMeta").getString("region", "none"))
        .toList();
  }

  @Test
  void anInstanceKeepsItsRegionUnlessItStatesAnotherOrChangesItsHost() {
    registerEverywhere(us, "10.0.2.1", JsonObject.of());
    assertThat(regions()).containsExactly("us", "us", "us");

    registerEverywhere(eu, "10.0.2.1", JsonObject.of("changed", "yes"));
    assertThat(eureka(eu).code("PUT apps/PAY/eureka")).isEqualTo(200);
    eu.consul.put("agent/service/maintenance/consul?enable=true", "");
    assertThat(regions()).containsExactly("us", "us", "us");
    assertThat(eu.consul.get("agent/services")).contains("changed").doesNotContain("region");

    registerEverywhere(eu, "10.0.1.1", JsonObject.of());
    assertThat(regions()).containsExactly("eu", "eu", "eu");

    registerEverywhere(eu, "10.0.1.1", JsonObject.of("region", "asia"));
    assertThat(regions()).containsExactly("asia", "asia", "asia");
    assertThat(eu.consul.get("agent/services")).contains("asia");

    registerEverywhere(noRegion, "10.0.1.1", JsonObject.of());
    assertThat(regions()).containsExactly("none", "none", "none");
  }

  @Test
  void anInstanceOfAEurekaServerGetsItsRegionWhenItMigrates() {
    EurekaClient peer =
        new EurekaClient(eureka(eu).http().with("x-netflix-discovery-replication", "true"));
    assertThat(peer.register(eurekaInstance("pay", "a"))).isEqualTo(204);
    assertThat(regions()).containsExactly("none");

    assertThat(eureka(us).code("PUT apps/PAY/a")).isEqualTo(200);
    assertThat(regions()).containsExactly("us");
  }

  @Test
  void consulChoosesAmongTheInstancesThatAQuerySelects() {
    registerInConsul(eu, "eu-1", "'Tags':['v1','v2'],'Meta':{'disk':'ssd'}");
    registerInConsul(eu, "eu-down", "'Check':{'TTL':'1h'}");
    registerInConsul(us, "us-1", "'Tags':['v1']");
    registerInConsul(us, "us-down", "'Tags':['v2'],'Check':{'TTL':'1h'}");

    assertThat(us.consul.ids(PAY)).containsExactly("us-1", "us-down");
    assertThat(us.consul.ids(PAY + "?passing")).containsExactly("us-1");
    assertThat(eu.consul.ids(PAY + "?passing")).containsExactly("eu-1");
    assertThat(us.consul.ids(PAY + "?tag=v1")).containsExactly("us-1");
    assertThat(us.consul.ids(PAY + "?tag=v2")).containsExactly("eu-1", "us-down");
    assertThat(us.consul.ids(PAY + "?tag=v2&passing")).containsExactly("eu-1");
    assertThat(us.consul.ids(PAY + "?filter=Service.Meta.disk%3D%3Dssd")).containsExactly("eu-1");
    assertThat(us.consul.ids(PAY + "?filter=Service.Meta.region%3D%3Deu"))
        .containsExactly("eu-1", "eu-down");

    assertThat(us.consul.ids(PAY + "?dc=all-regions&passing")).containsExactly("eu-1", "us-1");
    assertThat(us.consul.list("catalog/service/pay")).hasSize(4);
    assertThat(us.consul.list("health/checks/pay")).hasSize(2);
    assertThat(noRegion.consul.ids(PAY)).hasSize(4);

    assertThat(us.consul.ids(PAY + "?stale=&wait=120000ms")).as("Prometheus").hasSize(4);
    assertThat(us.consul.ids(PAY + "?stale=&wait=60000ms")).containsExactly("us-1", "us-down");
    assertThat(us.consul.ids(PAY + "?passing=1&wait=120000ms")).containsExactly("us-1");
  }

  @Test
  void aWarningKeepsOnlyTheCallersThatAcceptItLocal() {
    registerInConsul(eu, "eu-1", "'Port':80");
    registerInConsul(us, "us-1", "'Check':{'TTL':'1h','Status':'warning'}");

    assertThat(us.consul.ids(PAY)).containsExactly("us-1");
    assertThat(us.consul.ids(PAY + "?passing")).containsExactly("eu-1");
  }

  @Test
  void aBlockingQueryReturnsWhenTheChoiceChanges() {
    registerInConsul(eu, "eu-1", "'Port':80");
    registerInConsul(us, "us-1", "'Port':80");
    for (String path : List.of(PAY, PAY + "?passing")) {
      CompletableFuture<HttpResponse<String>> query = us.consul.block(path);
      us.consul.put("agent/service/maintenance/us-1?enable=true", "");
      assertThat(query.join().body()).contains("eu-1");

      query = us.consul.block(path);
      us.consul.put("agent/service/maintenance/us-1?enable=false", "");
      assertThat(query.join().body()).contains("us-1").doesNotContain("eu-1");
    }
  }

  @Test
  void eurekaListsTheLocalInstancesOfEachApplicationOrVip() {
    registerInEureka(eu, eurekaInstance("pay", "eu-1"));
    registerInEureka(eu, eurekaInstance("pay", "eu-2").put("vipAddress", "beta"));
    registerInEureka(eu, eurekaInstance("canary", "eu-3").put("vipAddress", "pay"));
    registerInEureka(us, eurekaInstance("pay", "us-1"));
    registerInEureka(
        us, eurekaInstance("pay", "us-2").put("vipAddress", "beta").put("status", "DOWN"));
    EurekaClient client = eureka(us);

    assertThat(client.each("apps", "status"))
        .containsExactlyInAnyOrder("eu-3 UP", "us-1 UP", "us-2 DOWN");
    assertThat(client.get("apps/PAY").encode()).contains("us-1").doesNotContain("eu-1");
    assertThat(client.each("vips/pay", "status")).containsExactly("us-1 UP");
    assertThat(client.each("vips/beta", "status"))
        .containsExactlyInAnyOrder("eu-2 UP", "us-2 DOWN");
    assertThat(client.code("GET apps/PAY/eu-1")).isEqualTo(200);

    assertThat(client.each("apps?regions=eu", "status")).hasSize(5);
    assertThat(client.each("vips/pay?regions=eu", "status")).hasSize(3);
    EurekaClient prometheus =
        new EurekaClient(client.http().with("User-Agent", "Prometheus/3.5.0"));
    assertThat(prometheus.each("apps", "status")).hasSize(5);
    assertThat(eureka(noRegion).each("apps", "status")).hasSize(5);
  }

  @Test
  void aDeltaTurnsEveryRecentEurekaListIntoTheCurrentOne() {
    registerInEureka(eu, eurekaInstance("pay", "eu-1"));
    registerInEureka(eu, eurekaInstance("pay", "eu-2"));
    registerInEureka(us, eurekaInstance("pay", "us-1"));
    cluster.advance(Duration.ofMinutes(4)); // takes those registrations out of the delta
    List<Runnable> steps =
        List.of(
            () -> eureka(us).code("PUT apps/PAY/us-1/status?value=OUT_OF_SERVICE"),
            () -> eureka(us).code("DELETE apps/PAY/us-1/status?value=UP"),
            () -> registerInEureka(eu, eurekaInstance("pay", "eu-3")),
            () -> eureka(us).code("PUT apps/PAY/us-1/metadata?region=eu"),
            () -> registerInEureka(us, eurekaInstance("pay", "us-2")));
    List<List<String>> lists = new ArrayList<>(List.of(eureka(us).each("apps", "status")));

    for (Runnable step : steps) {
      step.run();
      List<String> current = eureka(us).each("apps", "status");
      for (List<String> earlier : lists) {
        assertThat(afterDelta(earlier, eureka(us))).containsExactlyInAnyOrderElementsOf(current);
      }
      lists.add(current);
    }

    assertThat(lists).map(List::size).containsExactly(1, 3, 1, 1, 4, 1);
    awaitDeltaHash("UP_1_");
  }

  @Test
  void aDeltasHashCodeChoosesTheRegionForAllSpellingsOfAnApplication() {
    eu.catalog.put(
        "/services/Pay/eu-1",
        "{'id':'eu-1','name':'Pay','endpoints':['http://eu:80'],'metadata':{'region':'eu'}}",
        0);
    registerInEureka(us, eurekaInstance("pay", "us-1"));
    registerInEureka(eu, eurekaInstance("cart", "eu-2"));
    registerInEureka(us, eurekaInstance("cart", "us-2").put("status", "DOWN"));

    assertThat(eureka(noRegion).hash("apps")).isEqualTo("DOWN_1_UP_3_");
    assertThat(eureka(us).hash("apps")).isEqualTo("DOWN_1_UP_2_");
    awaitDeltaHash("DOWN_1_UP_2_");
  }

  /** Polls as a client does, until the deltas no longer ask it to fetch the full list. */
  private static void awaitDeltaHash(String expected) {
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              cluster.advance(Duration.ofSeconds(30));
              return eureka(us).hash("apps/delta");
            },
            expected::equals);
  }

  /** Applies the current delta to a list of IDs and statuses, as a client does. */
  private static List<String> afterDelta(List<String> list, EurekaClient eureka) {
    Map<String, String> copy = new TreeMap<>();
    list.forEach(entry -> copy.put(idOf(entry), entry));
    eureka.each("apps/delta", "status").forEach(entry -> copy.put(idOf(entry), entry));
    eureka.each("apps/delta", "actionType").stream()
        .filter(entry -> entry.endsWith(" DELETED"))
        .forEach(entry -> copy.remove(idOf(entry)));
    return List.copyOf(copy.values());
  }

  private static String idOf(String entry) {
    return entry.substring(0, entry.indexOf(' '));
  }
}
