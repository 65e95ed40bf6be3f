package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.api.testing.Covers;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The registry of a whole member whose catalogue or store is full, or which runs for long. */
@Tag("gate")
class RegistryLimitsTest {

  private static final String ENDPOINTS = "'endpoints':['tcp://h:1']";

  private TestCluster cluster;
  private CatalogueClient api;

  private void start(Map<String, String> flags) throws Exception {
    cluster = TestCluster.of(1, flags);
    api = new CatalogueClient(cluster.leader().clientUrls().get(0).getPort());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private String register(String namespace, String id, String more) {
    return api.outcome(
        "POST register",
        "{'namespace':'%s','service':'s','id':'%s',%s%s}"
            .formatted(namespace, id, ENDPOINTS, more));
  }

  private static void soon(Callable<Boolean> condition) {
    await()
        .atMost(Duration.ofSeconds(30))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(condition);
  }

  private void awaitStatuses(String... statuses) {
    soon(() -> api.each("instances", "status").equals(List.of(statuses)));
  }

  private boolean exists(String key) {
    return api.rpc("kv/range", JsonClient.key(key).encode()).containsKey("kvs");
  }

  @Test
  @Covers({"G5", "G9"})
  void aRegistrationBeyondTheShareOfItsNamespaceIsRefusedAndOthersGoOn() throws Exception {
    start(Map.of("catalogue-max-bytes", "128KiB"));
    String padding = ",'metadata':{'a':'" + "x".repeat(4_000) + "'}";
    int count = 0;
    while (count < 100 && register("test", "i" + count, padding).startsWith("200")) {
      count++;
    }

    assertThat(count).isGreaterThan(15);
    assertThat(register("test", "more", padding)).startsWith("429").contains("namespace test");
    assertThat(exists("/namespaces/test/services/s/more")).isFalse();
    assertThat(register("test", "i0", padding)).as("one that is there").startsWith("200");
    assertThat(api.each("instances?namespace=test", "id")).hasSize(count);
    assertThat(register("default", "a", "")).startsWith("200");
    assertThat(MetricsPage.get(api.port(), "/metrics"))
        .contains("mooring_catalogue_refused_registrations_total 2")
        .contains("mooring_danger{danger=\"catalogue-full\"} 1");

    for (int i = 0; i < 10; i++) {
      String value = "{'Addr':'h:1','Metadata':{'a':'" + "x".repeat(4_000) + "'}}";
      api.put("/namespaces/test/services/s/direct" + i, value, 0);
    }
    assertThat(api.get("services?namespace=test").getBoolean("incomplete")).isTrue();
    assertThat(api.get("services").getBoolean("incomplete")).isFalse();
    assertThat(register("default", "b", "")).startsWith("200");
  }

  @Test
  @Covers("G3")
  void inAFullStoreInstancesStillFailRecoverAndAreDrained() throws Exception {
    start(Map.of("quota-backend-bytes", "200000", "auto-compaction-by-space", "false"));
    register("default", "a", ",'checks':[{'ttl':'1m'}]");
    api.put("ballast", "x".repeat(150_000), 0);
    String tooMuch = JsonClient.key("ballast").put("value", "eHh4".repeat(30_000)).encode();
    assertThat(api.outcome("POST /v3/kv/put", tooMuch)).contains("space exceeded");
    soon(() -> api.rpc("maintenance/alarm", "{}").containsKey("alarms"));
    String name = "{'service':'s','id':'a'}";

    cluster.advance(Duration.ofMinutes(2));
    awaitStatuses("DOWN");
    api.call("POST renew", name);
    awaitStatuses("UP");
    api.call("POST drain", name);
    soon(() -> !exists("/services/s/a"));
    api.call("POST undrain", name);
    assertThat(exists("/services/s/a")).isTrue();

    assertThat(register("default", "b", "")).contains("space exceeded");
    assertThat(api.rpc("maintenance/alarm", "{}").containsKey("alarms")).isTrue();
  }

  @Test
  @Covers("G8")
  void aControlKeyIsRemovedWhenItsInstanceHasBeenGoneForAWeek() throws Exception {
    start(Map.of("preset", "registry", "catalogue-max-bytes", "64KiB"));
    String control = "/namespaces/test/mooring/registry/control/s/";
    // More than the catalogue has memory for.
    for (int i = 0; i < 10; i++) {
      api.put(control + "gone" + i, "{'drain':true}", 0);
    }
    api.put(control + "junk", "?", 0);
    api.put(control + "running", "{'weight':5}", 0);
    api.put(control + "visitor", "{'drain':true}", 0);
    register("test", "running", "");
    cluster.advance(Duration.ofHours(2));

    cluster.advance(Duration.ofDays(6));
    assertThat(exists(control + "gone0")).isTrue();
    api.put("/namespaces/test/microservices/s/visitor", "{'endpoints':['grpc://h:1']}", 0);
    api.get("instances?namespace=test");
    cluster.advance(Duration.ofSeconds(1));
    api.delete("/namespaces/test/microservices/s/visitor");

    cluster.advance(Duration.ofDays(2));
    assertThat(List.of("gone0", "gone9", "junk", "running", "visitor"))
        .filteredOn(id -> exists(control + id))
        .containsExactly("junk", "running", "visitor");
    cluster.advance(Duration.ofDays(8));
    assertThat(exists(control + "visitor")).isFalse();
  }

  @Test
  void aMarkFromAMemberWithASlowClockDoesNotShortenTheWeek() throws Exception {
    start(Map.of("preset", "registry"));
    cluster.advance(Duration.ofHours(2));
    String key = "/mooring/registry/control/s/gone";
    api.put(key, "{'drain':true,'orphanedSince':'2001-01-01T00:00:00Z'}", 0);
    cluster.advance(Duration.ofHours(2));

    cluster.advance(Duration.ofDays(6));
    assertThat(exists(key)).isTrue();
    cluster.advance(Duration.ofDays(1));
    assertThat(exists(key)).isFalse();
  }

  @Test
  void withoutThePresetAControlKeyIsNeverTouched() throws Exception {
    start(Map.of());
    api.put("/mooring/registry/control/s/gone", "{'drain':true}", 0);
    List<Object> written = api.each("controls", "modRevision");
    cluster.advance(Duration.ofDays(10));
    cluster.advance(Duration.ofDays(10));
    assertThat(api.each("controls", "modRevision")).hasSize(1).isEqualTo(written);
  }
}
