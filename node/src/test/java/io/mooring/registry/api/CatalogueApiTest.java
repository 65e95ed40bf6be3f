package io.mooring.registry.api;

import static io.mooring.client.BlockingClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.MooringClient;
import io.mooring.client.ServiceInstance;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.CatalogueClient.Lines;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The JSON API on one real member. Each test has services of its own. */
@Tag("gate")
class CatalogueApiTest {

  private static TestNode node;
  private static CatalogueClient api;

  @BeforeAll
  static void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory", "--catalogue-prefixes=go-zero=user.rpc", "--cors=*");
    api = new CatalogueClient(node.clientPort());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static ConditionFactory soon() {
    return Awaitility.await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10));
  }

  private static JsonObject json(String text) {
    return new JsonObject(text.replace('\'', '"'));
  }

  @Test
  void anInstanceHasAllItsFieldsAsPlainJson() {
    api.rpc("lease/grant", "{'ID':255,'TTL':600}");
    api.put("user.rpc/255", "[::1]:8080", 255);

    JsonObject found =
        api.get("instances?service=user.rpc&ttl=true").getJsonArray("instances").getJsonObject(0);

    assertThat((Integer) found.getJsonObject("lease").remove("remainingMs"))
        .isBetween(500_000, 610_000);
    assertThat((Integer) found.remove("modRevision")).isGreaterThan(1);
    assertThat(found)
        .isEqualTo(
            json(
                """
                {'service':'user.rpc','id':'[::1]:8080','key':'user.rpc/255','framework':'go-zero',
                 'status':'UP','address':'[::1]:8080','host':'::1','port':8080,
                 'endpoints':['grpc://[::1]:8080'],'version':'','weight':100,'priority':0,
                 'metadata':{},'lease':{'id':'00000000000000ff','ttlSeconds':600,'held':false},
                 'ownerObeys':false,'control':null,
                 'namespace':'default','via':null,'checks':[]}\
                """));
    assertThat(api.each("instances?held=true", "id")).isEmpty();

    api.rpc("lease/revoke", "{'ID':255}");
    assertThat(api.each("services?search=user.rpc", "name")).isEmpty();
  }

  @Test
  void listsAreFilteredAndPaged() {
    api.register("list-b", "1", "a=;b", 0);
    api.register("list-a", "3", "east", 0);
    api.register("list-a", "2", "west", 0);
    api.register("list-a", "1", "east", 0);

    assertThat(api.get("services?search=LIST-&meta=zone=east").getJsonArray("services"))
        .containsExactly(
            json(
                "{'name':'list-a','instances':2,'up':2,'starting':0,'down':0,'drained':0,"
                    + "'frameworks':['kratos']}"));
    assertThat(api.each("instances?meta=zone=a=;b", "service")).containsExactly("list-b");
    assertThat(api.each("instances?meta=zone=east&meta=zone=west", "id")).isEmpty();
    assertThat(api.each("instances?service=list-a&search=WEST", "id")).containsExactly("2");
    assertThat(api.each("instances?service=list-a&search=://", "id"))
        .containsExactly("1", "2", "3");
    assertThat(api.each("instances?service=list-a&search=zone", "id")).as("a name").isEmpty();
    assertThat(api.each("instances?service=list-a&id=3&status=UP", "id")).containsExactly("3");
    assertThat(api.each("instances?service=list-a&status=DOWN", "id")).isEmpty();
    assertThat(api.each("instances?service=list-", "id")).isEmpty();

    JsonObject first = api.get("instances?service=list-a&limit=2");
    api.delete("/microservices/list-a/1");
    String second = "instances?service=list-a&limit=2&page=" + first.getString("nextPage");
    assertThat(first.getInteger("total")).isEqualTo(3);
    assertThat(api.each(second, "id")).containsExactly("3");
    assertThat(api.get(second).getString("nextPage")).isNull();
    String next = api.get("services?search=list-&limit=1").getString("nextPage");
    assertThat(api.each("services?search=list-&page=" + next, "name")).containsExactly("list-b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&status=UP", "&status=DRAINED"})
  void pagesAcrossServicesMatchTheWholeList(String filter) {
    for (String service : List.of("paged-a", "paged-b", "paged-c")) {
      List.of("1", "2", "3").forEach(id -> api.register(service, id, "east", 0));
    }
    api.call("POST drain", "{'service':'paged-a','id':'3'}");
    api.call("POST drain", "{'service':'paged-c','id':'2'}");
    JsonArray whole = api.get("instances?limit=1000" + filter).getJsonArray("instances");
    assertThat(whole).hasSizeGreaterThan(1);

    for (int limit = 1; limit <= 3; limit++) {
      JsonArray paged = new JsonArray();
      String start = "";
      while (start != null) {
        JsonObject page = api.get("instances?limit=" + limit + filter + start);
        assertThat(page.getInteger("total")).isEqualTo(whole.size());
        assertThat(page.getJsonArray("instances")).hasSizeBetween(1, limit);
        paged.addAll(page.getJsonArray("instances"));
        String next = page.getString("nextPage");
        start = next == null ? null : "&page=" + next;
      }
      assertThat(paged).isEqualTo(whole);
    }
  }

  @Test
  void aStreamContinuesAList() {
    api.register("stream", "listed", "east", 0);
    long revision = api.get("instances?service=stream").getLong("revision");
    api.register("stream", "between", "east", 0);
    api.register("stream-other", "x", "east", 0);

    try (Lines lines = api.watch("service=stream&meta=zone=east&revision=" + revision)) {
      assertThat(lines.next().getLong("revision")).isEqualTo(revision);
      assertThat(lines.nextChange()).isEqualTo("arrived between");
      api.register("stream", "listed", "west", 0);
      assertThat(lines.nextChange()).as("it has left the filter").isEqualTo("left listed");
      api.delete("/microservices/stream/between");
      assertThat(lines.nextChange()).isEqualTo("left between");
    }
    assertThat(api.each("changes?service=stream&limit=3", "type"))
        .containsExactly("left", "changed", "arrived");
    assertThat(Instant.parse((String) api.each("changes?service=stream", "time").get(0)))
        .isAfter(Instant.now().minusSeconds(600));
    try (Lines lines = api.watch("revision=0")) {
      assertThat(lines.nextChange()).isEqualTo("reset");
    }
    soon().until(() -> MetricsPage.of(api.port()).value("mooring_catalogue_streams") == 0);
  }

  @Test
  void aStreamIsResetAfterARevisionThatTheClusterHasNotReached() {
    long lost = api.get("instances").getLong("revision") + 1_000;
    try (Lines lines = api.watch("service=restored&revision=" + lost)) {
      assertThat(lines.next().getLong("revision")).isEqualTo(lost);
      api.register("restored", "new", "east", 0);
      assertThat(lines.nextChange()).isEqualTo("reset");
      assertThat(lines.nextChange()).isEqualTo("arrived new");
    }
  }

  @Test
  void aStreamIsResetAfterARevisionOfAnotherCluster() {
    JsonObject list = api.get("services");
    api.register("moved", "new", "east", 0);
    String resume = "service=moved&revision=" + list.getLong("revision") + "&cluster=";
    try (Lines same = api.watch(resume + list.getString("cluster"));
        Lines other = api.watch(resume + "1f")) {
      assertThat(same.next().getString("cluster")).isNotNull().isEqualTo(list.getString("cluster"));
      assertThat(same.nextChange()).isEqualTo("arrived new");
      assertThat(other.nextChange()).isEqualTo("reset");
    }
    assertThat(api.outcome("GET watch?cluster=null", "")).startsWith("400").contains("cluster");
  }

  @Test
  void theJavaClientObeysADrain() {
    String target = "{'service':'own','id':'10.0.0.7:9000'";
    try (MooringClient client =
        MooringClient.builder()
            .endpoints("127.0.0.1:" + api.port())
            .discoverMembers(false)
            .build()) {
      await(
          client
              .registry()
              .register(ServiceInstance.builder("own", "grpc://10.0.0.7:9000").build()));
      api.put("/mooring/registry/control/own/10.0.0.7:9000", "{'weight':10}", 0);

      JsonObject drained = api.call("POST drain", target + ",'by':'ana','reason':'<b>'}");
      assertThat(drained.getMap()).containsEntry("ownerObeys", true).doesNotContainKey("warning");
      assertThat(drained.getJsonObject("control").getMap())
          .containsEntry("by", "ana")
          .containsEntry("reason", "<b>")
          .containsEntry("weight", 10);
      awaitKey("/mooring/registry/standby/own/10.0.0.7:9000");
      assertThat(api.each("instances?service=own", "status")).containsExactly("DRAINED");

      api.call("POST undrain", target + "}");
      awaitKey("/services/own/10.0.0.7:9000");
      assertThat(api.each("instances?service=own&status=UP", "weight")).containsExactly(10);
      assertThat(api.each("changes?service=own", "type"))
          .containsOnlyOnce("arrived")
          .doesNotContain("left");
    }
  }

  private static void awaitKey(String key) {
    soon().until(() -> api.each("instances?service=own", "key").equals(List.of(key)));
  }

  @Test
  void aForeignInstanceIsOnlyHiddenAndItsControlKeyOutlivesIt() {
    api.register("foreign", "a", "east", 0);

    JsonObject drained = api.call("POST drain", "{'service':'foreign','id':'a'}");
    assertThat(drained.getBoolean("ownerObeys")).isFalse();
    assertThat(drained.getString("warning")).contains("kratos", "still send it traffic");
    assertThat(api.each("services?search=foreign", "drained")).containsExactly(1);
    assertThat(api.each("controls?service=foreign&orphaned=true", "id")).isEmpty();

    api.delete("/microservices/foreign/a");
    assertThat(api.each("controls?service=foreign&orphaned=true", "id")).containsExactly("a");
    assertThat(api.call("DELETE controls?service=foreign&id=a", "").getBoolean("deleted")).isTrue();
    assertThat(api.each("controls?service=foreign", "id")).isEmpty();
  }

  @Test
  void whatDoesNotDecodeIsCountedAndShown() {
    api.put("/microservices/bad/x", "<html>", 0);

    assertThat(api.each("skipped", "key")).containsExactly("/microservices/bad/x");
    assertThat(api.each("skipped", "reason")).containsExactly("the value is not a JSON object");
    assertThat(api.get("services").getInteger("totalSkipped")).isOne();
    assertThat(MetricsPage.of(api.port()).value("mooring_catalogue_skipped_keys")).isOne();
  }

  @Test
  void badRequestsAreToldWhy() {
    assertThat(api.outcome("GET instances?servce=a", "")).contains("400", "servce", "service, id");
    assertThat(api.outcome("GET instances?ann:hunter2", ""))
        .contains("400", "unknown parameter")
        .doesNotContain("hunter2");
    assertThat(api.outcome("GET namespaces?limit=1", ""))
        .contains("400", "unknown parameter")
        .doesNotContain("expected one of");
    assertThat(api.outcome("GET instances?limit=0", "")).contains("400", "from 1 to 1000");
    assertThat(api.outcome("GET instances?status=well", "")).contains("400", "UP, STARTING");
    assertThat(api.outcome("GET instances?ttl=1", "")).contains("400", "true or false");
    assertThat(api.outcome("GET instances?page=zz", "")).contains("400", "nextPage");
    assertThat(api.outcome("GET watch?meta=zone", "")).contains("400", "KEY=VALUE");
    assertThat(api.outcome("GET watch?service=a&service=b", "")).contains("400", "more than once");
    assertThat(api.outcome("GET nothing", "")).contains("404", "/catalogue/v1/services");
    assertThat(api.outcome("GET drain", "")).contains("405", "use POST");
    assertThat(api.outcome("POST drain", "")).contains("400", "JSON object");
    assertThat(api.outcome("POST drain", "{'service':'a'}")).contains("400", "id", "missing");
    assertThat(api.outcome("POST drain", "{'service':'a','id':7}"))
        .contains("400", "must be a quoted string");
    assertThat(api.outcome("POST drain", "{'service':'a','id':'b'}"))
        .contains("404", "no instance");
    assertThat(api.outcome("POST drain", " ".repeat(9_000))).contains("413", "8192");
    assertThat(api.with("Content-Type", "text/plain").outcome("POST drain", "{}"))
        .startsWith("415");
  }

  @Test
  void otherSitesCannotCallItEvenWithCors() {
    for (CatalogueRoutes.Route route : CatalogueRoutes.Route.values()) {
      String line = route.method + " " + route.path;
      assertThat(api.with("Origin", "http://other.example").outcome(line, "")).startsWith("403");
      assertThat(api.with("Sec-Fetch-Site", "same-site").outcome(line, "")).startsWith("403");
    }
    api.with("Origin", "http://127.0.0.1:" + api.port()).get("services");
  }
}
