package io.mooring.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.mooring.base.Limits;
import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Compare;
import io.mooring.client.Delete;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.Txn;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Quotas and fair shares, as an operator and a team see them. */
@Tag("gate")
class QuotaCommandTest {

  private static final String PAY = "/namespaces/pay/";
  private static final String KEEP_HISTORY = "--auto-compaction-by-space=false";
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir Path directory;

  private TestNode node;
  private MooringClient client;
  private BlockingClient store;
  private JsonClient http;
  private Terminal terminal;

  private void start(String engine, String... flags) {
    node = TestNode.start(directory, engine, flags);
    String endpoint = "127.0.0.1:" + node.clientPort();
    client = MooringClient.builder().endpoints(endpoint).namespace("pay").build();
    store = client.blocking();
    http = new JsonClient(node.clientPort()).with("Content-Type", "application/json");
    terminal = new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", endpoint));
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void theUsageMatchesDuAfterEveryKindOfChange(String engine) {
    start(engine);
    putAll(10_000, i -> Put.of(PAY + "many/" + i, "v" + i)); // more than one step of the scan
    assertThat(terminal.output("quota set -n pay --keys 1000000 --bytes 1.2GiB -w json"))
        .contains("1288490188");
    for (int round = 0; round < 5; round++) {
      String value = "x".repeat(round * 7);
      putAll(100, i -> Put.of(PAY + "many/" + i * 101, value));
      store.execute(Delete.prefix(PAY + "many/99" + round));
      store.compact(store.put("/elsewhere", value).revision());
    }
    assertUsageMatchesDu();
    store.execute(Delete.prefix(PAY + "many/")); // runs in the background
    store.put(PAY + "last", "1");
    assertUsageMatchesDu();
    terminal.output("defrag");
    store.put(PAY + "last", "longer");
    assertUsageMatchesDu();

    terminal.output("quota set -n pay --keys 1");
    stop();
    start(engine);
    assertUsageMatchesDu();
    assertThatThrownBy(() -> store.put(PAY + "more", "")).hasMessageContaining("1 of 1 keys");
  }

  private void assertUsageMatchesDu() {
    JsonObject du =
        new JsonObject(terminal.output("du -w json " + PAY).lines().reduce("", (a, b) -> b));
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          String row = terminal.output("quota -w json");
          assertThat(row)
              .contains("\"bytes\":{\"used\":" + du.getLong("live_bytes") + ",")
              .contains("\"keys\":{\"used\":" + du.getLong("keys") + ",");
        });
  }

  private void putAll(int count, IntFunction<Put> put) {
    for (int first = 0; first < count; first += 100) {
      Txn txn = Txn.when();
      for (int i = first; i < first + 100; i++) {
        txn = txn.then(put.apply(i));
      }
      store.execute(txn);
    }
  }

  @Test
  void sizeLimitsRejectOnlyGrowth() {
    start("memory");
    terminal.output("quota set -n pay --keys 3");
    terminal.output("quota set -n pay --bytes 1KiB");
    terminal.output("quota set -n pay /jobs/ --keys 1");
    terminal.output("quota set -n default --keys 1");
    store.put(PAY + "a", "x".repeat(500));
    store.put(PAY + "jobs/1", "");
    store.put(PAY + "k", "");
    store.put("/plain", "");
    store.put("/namespaces/other/a", "");

    assertRejected(PAY + "c", "", "namespace pay: 3 of 3 keys used");
    assertRejected(PAY + "jobs/1", "x".repeat(1_000), "namespace pay: ");
    assertRejected(PAY + "jobs/2", "", "prefix /namespaces/pay/jobs/: 1 of 1 keys used");
    assertRejected(PAY + "a", "x".repeat(1_000), " of 1024 bytes used");
    assertRejected("/second", "", "namespace default");
    Txn partlyAllowed =
        Txn.when(Compare.absent(PAY + "a"))
            .then(Delete.key(PAY + "a"))
            .otherwise(Put.of("/namespaces/other/b", ""), Put.of(PAY + "c", ""));
    assertThatThrownBy(() -> store.execute(partlyAllowed)).hasMessageContaining("3 of 3 keys");
    assertThat(store.get("/namespaces/other/b")).isEmpty();
    assertThat(MetricsPage.get(node.clientPort(), "/metrics"))
        .contains("etcd_server_proposals_failed_total 0.0")
        .contains(
            "mooring_quota_usage{quota=\"namespace pay\","
                + "registry_namespace=\"pay\",resource=\"keys\"} 3.0")
        .contains(
            "mooring_quota_limit{quota=\"namespace pay\","
                + "registry_namespace=\"pay\",resource=\"bytes\"} 1024.0")
        .contains(
            "mooring_quota_rejections_total{quota=\"namespace pay\","
                + "registry_namespace=\"pay\"} 4.0");

    terminal.output("quota set -n pay --bytes 1 --keys none");
    store.put(PAY + "a", "y".repeat(500));
    store.execute(Txn.when().then(Delete.key(PAY + "k"), Put.of(PAY + "c", "")));
    store.delete(PAY + "jobs/1");
    assertRejected(PAY + "jobs/2", "", "namespace pay: ");
    terminal.output("quota delete -n pay");
    store.put(PAY + "jobs/2", "");
    store.put(PAY + "d", "");
    assertThat(terminal.run("quota delete -n pay")).isEqualTo(3);
    assertThat(terminal.output("alarm list")).isEmpty();
  }

  private void assertRejected(String key, String value, String message) {
    assertThatThrownBy(() -> store.put(key, value))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            MooringException.class,
            e -> assertThat(e.reason()).isEqualTo(MooringException.Reason.NO_SPACE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--bytes 1 --keys 1", "--writes 1"})
  void everyApiStopsGrowthButKeepsRunningInstances(String limits) {
    int consulPort = Tools.freePort();
    int eurekaPort = Tools.freePort();
    start(
        "memory",
        "--listen-consul=127.0.0.1:" + consulPort,
        "--consul-namespace=pay",
        "--listen-eureka=127.0.0.1:" + eurekaPort,
        "--eureka-namespace=pay");
    JsonClient consul = new JsonClient(consulPort);
    JsonClient eureka = new JsonClient(eurekaPort).with("Content-Type", "application/json");
    Map<JsonClient, List<String>> registrations =
        Map.of(
            http,
            List.of(
                "POST /catalogue/v1/register",
                "{'namespace':'pay','service':'json','id':'ID','endpoints':['http://h:1']}"),
            consul,
            List.of(
                "PUT /v1/agent/service/register",
                "{'Name':'consul','Id':'ID','Address':'h','Port':1,"
                    + "'Check':{'TTL':'10m','Status':'passing'}}"),
            eureka,
            List.of(
                "POST /eureka/apps/eureka",
                "{'instance':{'app':'eureka','instanceId':'ID','hostName':'h',"
                    + "'ipAddr':'10.0.0.1','status':'UP','port':{'$':1,'@enabled':'true'},"
                    + "'dataCenterInfo':{'name':'MyOwn'}}}"));
    registrations.forEach((api, call) -> accept(api, call.get(0), call.get(1).replace("ID", "a")));
    ServiceInstance instance = ServiceInstance.builder("java", "http://h:1").id("a").build();
    Registration registration = store.register(instance);
    Hold hold = store.acquire(client.lock(PAY + "locks/held"));
    String session = new JsonObject(accept(consul, "PUT /v1/session/create", "")).getString("ID");
    accept(consul, "PUT /v1/kv/lock?acquire=" + session, "holder");
    String lease = http.rpc("lease/grant", "{'TTL':600}").getString("ID");

    store.put(PAY + "large", "x".repeat(200_000));
    terminal.output("quota set -n pay " + limits);
    store.put(PAY + "large", "y".repeat(200_000)); // uses up the write rate for minutes

    int leases = leaseCount();
    registrations.forEach((api, call) -> reject(api, call.get(0), call.get(1).replace("ID", "b")));
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(leaseCount()).isEqualTo(leases));
    String name = "{'name':'%s','lease':%s}".formatted(JsonClient.base64(PAY + "new"), lease);
    reject(http, "POST /v3/lock/lock", name);
    reject(http, "POST /v3/election/campaign", name);
    reject(http, "POST /v3/kv/put", JsonClient.key(PAY + "new").encode());
    reject(consul, "PUT /v1/kv/new", "1");
    assertThatThrownBy(() -> terminal.run("put -n pay /new 1 --command-timeout 3s"))
        .hasMessageContaining("namespace pay");
    store.put("/namespaces/shop/unaffected", "1");

    registrations.forEach((api, call) -> accept(api, call.get(0), call.get(1).replace("ID", "a")));
    store.setStatus(registration, ServiceInstance.Status.STARTING);
    store.setStatus(registration, ServiceInstance.Status.DOWN);
    store.setStatus(registration, ServiceInstance.Status.UP);
    accept(consul, "PUT /v1/agent/check/fail/service:a?note=broken", "");
    accept(consul, "PUT /v1/agent/check/pass/service:a", "");
    accept(eureka, "PUT /eureka/apps/eureka/a", "");
    accept(eureka, "PUT /eureka/apps/eureka/a/status?value=OUT_OF_SERVICE", "");
    for (String service : List.of("java", "json")) {
      String serving = PAY + "services/" + service + "/a";
      terminal.output("drain -n pay " + service + " a");
      await().atMost(PATIENCE).until(() -> store.get(serving).isEmpty());
      // This is how the Java client finds out that a member has moved its key.
      String standby = PAY + "mooring/registry/standby/" + service + "/a";
      Txn probe = Txn.when(Compare.absent(standby)).then(Put.of(serving, "{}"));
      assertThat(store.execute(probe).succeeded()).isFalse();
      terminal.output("undrain -n pay " + service + " a");
      await().atMost(PATIENCE).until(() -> store.get(serving).isPresent());
    }
    hold.close();
    assertThat(accept(consul, "PUT /v1/kv/lock?release=" + session, "")).startsWith("true");
    accept(consul, "DELETE /v1/kv/lock", "");
    accept(consul, "PUT /v1/agent/service/deregister/a", "");
    store.delete(PAY + "large");
  }

  private int leaseCount() {
    return http.rpc("lease/leases", "{}").getJsonArray("leases").size();
  }

  private static String accept(JsonClient api, String request, String body) {
    HttpResponse<String> response = api.send(request, body.replace('\'', '"'));
    assertThat(response.statusCode()).as(request + ": " + response.body()).isIn(200, 204);
    return response.body();
  }

  private static void reject(JsonClient api, String request, String body) {
    HttpResponse<String> response = api.send(request, body.replace('\'', '"'));
    assertThat(response.headers().firstValue("X-Mooring-Error").orElse(response.body()))
        .as(request)
        .contains("namespace pay");
    // As in etcd, the lock and election services report every failed write as UNKNOWN.
    boolean isServerError =
        request.matches(".*/(lock|campaign)")
            || (request.contains(" /v1/") && response.body().contains("too little space"));
    assertThat(response.statusCode())
        .as(request)
        .isEqualTo(request.contains("eureka") ? 503 : isServerError ? 500 : 429);
  }

  @Test
  void imitatedStatusChangesCanUseOnlyTheReserve() {
    start("memory");
    putAll(100, i -> Put.of(PAY + "services/s/" + i, ""));
    terminal.output("quota set -n pay --bytes 1");
    Throwable rejection =
        repeatUntilRejected(
            100,
            i -> {
              String serving = PAY + "services/s/" + i;
              long revision = store.get(serving).orElseThrow().modRevision();
              store.execute(
                  Txn.when(Compare.modRevision(serving).isEqualTo(revision))
                      .then(
                          Put.of(PAY + "mooring/registry/standby/s/" + i, "x".repeat(30_000)),
                          Delete.key(serving)));
            });
    assertThat(rejection).hasMessageContaining("namespace pay");
    assertThat(terminal.output("quota")).containsPattern("10\\d\\d\\.\\d KiB / 1 B");
  }

  private static Throwable repeatUntilRejected(int maxAttempts, IntConsumer write) {
    return catchThrowable(() -> {
      for (int i = 0; i < maxAttempts; i++) {
        write.accept(i);
      }
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLargestNamespaceIsStoppedBeforeTheStoreIsFull(boolean overwrites) {
    start("memory", "--quota-backend-bytes=8MiB", KEEP_HISTORY);
    store.put(PAY + "services/s/i", "");
    String value = "x".repeat(50_000);
    for (int i = 0; i < 20; i++) {
      store.put(PAY + i, value);
    }
    for (String noisy : List.of("first", "second")) {
      IntConsumer write =
          i -> store.put("/namespaces/" + noisy + "/" + (overwrites ? 0 : i), value);
      if (noisy.equals("first")) {
        assertThat(repeatUntilRejected(90, write)).isNull();
      } else {
        store.put("/namespaces/second/start", value.repeat(10));
      }
      await().atMost(PATIENCE).until(() -> terminal.output("quota").contains("namespace " + noisy));
      assertThat(repeatUntilRejected(100, i -> write.accept(100 + i)))
          .hasMessageContaining("too little space in the store for namespace " + noisy);
    }
    // A new account would be unlimited until the next scan, and would count from zero.
    for (String command : List.of("quota set -n first --keys 1000", "quota delete -n first")) {
      terminal.output(command);
      assertThat(MetricsPage.get(node.clientPort(), "/metrics"))
          .contains(
              "mooring_quota_rejections_total{quota=\"namespace first\","
                  + "registry_namespace=\"first\"} 1.0");
    }
    store.put("/namespaces/small/config", "1");
    assertThat(terminal.output("alarm list")).isEmpty();
    assertThat(terminal.run("status")).isOne();
    assertThat(terminal.out() + terminal.err()).contains("share-reached", "has used up its share");
  }

  /** Each command makes the namespace {@code test} claim a share, except for the first two. */
  @ParameterizedTest
  @CsvSource({
    "put /namespaces/test/other 1, false",
    "put /services/s/i 1, false",
    "put /namespaces/test/services/s/i 1, true",
    "quota set -n test --keys 10, true",
    "auth namespace test, true"
  })
  void roomIsKeptOnlyForANamespaceThatIsInUse(String command, boolean keepsRoom) {
    start("memory", "--quota-backend-bytes=4MiB");
    store.put("/namespaces/a-b/stray", "1");
    store.put("/namespaces/default/stray", "1");
    store.put("/namespaces/test/stray", "1");
    terminal.output(command);
    assertThat(fillInTwoSteps(i -> "/plain/" + i, 60))
        .hasMessageContaining(
            keepsRoom ? "the store for namespace default" : "database space exceeded");
  }

  @Test
  void recordsThatBelongToNoNamespaceReduceTheShares() {
    start("memory", "--quota-backend-bytes=4MiB");
    store.put(PAY + "services/s/i", "");
    store.put("/mooring/consul/filler", "x".repeat(700_000));
    assertThat(fillInTwoSteps(i -> "/plain/" + i, 40))
        .hasMessageContaining("the store for namespace default");
  }

  @Test
  void aHotLoopUnderASizeLimitCannotFillTheStoreWithHistory() {
    start("memory", "--quota-backend-bytes=4MiB", KEEP_HISTORY);
    terminal.output("quota set /registry/events/ --bytes 1MiB");
    assertThat(fillInTwoSteps(_ -> "/registry/events/hot", 60))
        .hasMessageContaining("the store for prefix /registry/events/");
    store.put("/registry/pods/a", "x".repeat(100_000));
    assertThat(terminal.output("alarm list")).isEmpty();
  }

  /** Fills a 4 MiB store, but lets the member measure it once it is more than half full. */
  private Throwable fillInTwoSteps(IntFunction<String> keys, int firstPuts) {
    IntConsumer write = i -> store.put(keys.apply(i), "x".repeat(50_000));
    assertThat(repeatUntilRejected(firstPuts, write)).isNull();
    await().atMost(PATIENCE).until(() -> !terminal.output("quota").contains("scanning"));
    return repeatUntilRejected(60, i -> write.accept(60 + i));
  }

  @Test
  void concurrentWritesFillAKeyLimitExactly() {
    start("memory");
    terminal.output("quota set -n pay --keys 100");
    IntStream.range(0, 60).forEach(i -> store.put(PAY + i, ""));
    List<CompletableFuture<Boolean>> overwrites = new ArrayList<>();
    List<CompletableFuture<Boolean>> creations = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      overwrites.add(client.put(PAY + i % 60, "").handle((_, error) -> error == null));
      if (i >= 320) {
        creations.add(client.put(PAY + i, "").handle((_, error) -> error == null));
      }
    }
    assertThat(overwrites).allMatch(CompletableFuture::join);
    assertThat(creations).filteredOn(CompletableFuture::join).hasSize(40);
    assertThat(terminal.output("status")).contains("quota-reached");
  }

  @Test
  void aLimitStillAppliesWhileANewQuotaIsScanned() {
    start("memory");
    putAll(30_000, i -> Put.of("/many/" + i, ""));
    terminal.output("quota set -n pay --keys 3");
    store.put(PAY + "first", "");
    store.put("/mooring/quotas/prefixes//many/", "{\"keys\":100000}");
    List<CompletableFuture<Boolean>> creations =
        IntStream.range(0, 20)
            .mapToObj(i -> client.put(PAY + i, "").handle((_, error) -> error == null))
            .toList();
    assertThat(creations).filteredOn(CompletableFuture::join).hasSize(2);
  }

  @Test
  void historyThatIsCompactedOnDemandDoesNotKeepTheMeterRunning() {
    start("memory", "--quota-backend-bytes=32MiB", "--auto-compaction-by-space");
    String value = "x".repeat(100_000);
    store.put("/namespaces/small/services/s/i", "");
    IntConsumer overwrite = i -> store.put(PAY + "hot", value);
    assertThat(repeatUntilRejected(180, overwrite)).isNull();
    terminal.output("quota"); // waits for a measurement, which pins a revision
    await()
        .atMost(PATIENCE)
        .until(() -> MetricsPage.get(node.clientPort(), "/metrics").contains("mooring_pins 0.0"));

    terminal.output("compact --physical " + store.put(PAY + "hot", "").revision());
    assertThat(repeatUntilRejected(180, i -> store.put(PAY + i, value))).isNull();
    await().atMost(PATIENCE).until(() -> terminal.output("quota").contains("namespace pay"));
    assertThat(repeatUntilRejected(200, i -> store.put(PAY + "more/" + i, value)))
        .hasMessageContaining("too little space in the store for namespace pay");
  }

  @Test
  void historyDoesNotRestartTheMeterThatAQuotaDependsOn() {
    start("memory", "--quota-backend-bytes=32MiB", "--auto-compaction-by-space");
    terminal.output("quota set -n pay --keys 10");
    store.put("/namespaces/small/services/s/i", "");
    String value = "x".repeat(100_000);
    assertThat(repeatUntilRejected(180, i -> store.put(PAY + "hot", value))).isNull();

    // The shares are switched off only together with a rescan. Each report runs one more check.
    Callable<Long> shareBytes =
        () ->
            new JsonObject(terminal.output("quota -w json"))
                .getJsonObject("share")
                .getLong("limit");
    await().atMost(PATIENCE).until(shareBytes, limit -> limit > 0);
    await().during(Duration.ofMillis(500)).atMost(PATIENCE).until(shareBytes, limit -> limit > 0);
  }

  @Test
  void oneNamespaceCanFillTheStoreAndStillGetAQuota() {
    start("memory", "--quota-backend-bytes=4MiB");
    terminal.output("quota set -n pay /jobs/ --keys 10");
    store.put(PAY + "jobs/1", "");
    assertThat(repeatUntilRejected(100, i -> store.put(PAY + i, "x".repeat(50_000))))
        .hasMessageContaining("database space exceeded");
    assertThat(store.get(PAY + 80)).isPresent();
    await().atMost(PATIENCE).until(() -> terminal.output("alarm list").contains("NOSPACE"));
    terminal.output("quota set -n pay --bytes 1MiB");
    terminal.output("quota delete -n pay");
  }

  @Test
  void invalidLimitsChangeNothing() {
    start("memory");
    Map.of(
            "-n pay", "at least one of",
            "--keys 1", "specify a namespace",
            "-n Pay --keys 1", "lowercase",
            "-n pay --keys 0", "keys",
            "-n pay --keys 1 --writes 1.5", "writes",
            "-n pay --bytes 1GB", "KiB",
            "-n pay --bytes=-1", "KiB",
            "-n pay --keys none", "quota delete",
            "/jobs/* --keys 1", "literally",
            "-n pay jobs --keys 1", "slash")
        .forEach((options, message) ->
            assertThatThrownBy(() -> terminal.run("quota set " + options))
                .hasMessageContaining(message));
    for (String value :
        List.of(
            "",
            "null",
            "{}",
            "{\"key\":1}",
            "{\"keys\":\"1\"}",
            "{\"keys\":1e30}",
            "{\"keys\":0}")) {
      assertThatThrownBy(() -> store.put("/mooring/quotas/namespaces/pay", value))
          .hasMessageContaining("invalid quota");
    }
    assertThat(terminal.output("quota")).isEmpty();
    store.put("/mooring/quotas/of-an-application", "any value");

    putAll(Limits.QUOTAS, i -> Put.of("/mooring/quotas/prefixes//" + i, "{\"keys\":1}"));
    assertThatThrownBy(() -> terminal.run("quota set -n pay --keys 1"))
        .hasMessageContaining("at most 2000 quotas");
    terminal.output("quota set /1 --keys 10");
    terminal.output("quota set /19 --keys 2");
    store.put("/1999", "");
    store.put("/19x", "");
    assertRejected("/1999x", "", "prefix /1999:");
    assertRejected("/19z", "", "prefix /19:");
  }

  @Test
  void aRoleForAllKeysCannotChangeQuotasAndAStrangerCannotSeeThem() {
    start("memory", "--bcrypt-cost=4");
    store.put(PAY + "a", "");
    for (String command :
        List.of(
            "quota set -n pay --keys 1",
            "user add root:pw",
            "user grant-role root root",
            "user add all:pw",
            "role add all",
            "role grant-permission all readwrite / --prefix",
            "user grant-role all all",
            "user add shop:pw",
            "auth service shop -n shop --calls pay/pay --grant shop",
            "auth enable")) {
      terminal.output(command);
    }
    for (String command :
        List.of(
            "quota set -n pay --keys 5 --user all:pw",
            "quota delete -n pay --user all:pw",
            "del --prefix /mooring/ --user all:pw",
            "put -n pay /b 1 --user shop:pw")) {
      assertThatThrownBy(() -> terminal.run(command)).hasMessageContaining("permission denied");
    }
    terminal.output("del --prefix /mooring/quotas/prefixes/ --user all:pw");
    assertThat(terminal.output("quota --user all:pw")).contains("namespace pay");
    assertThat(terminal.output("quota --user shop:pw")).isEmpty();
  }
}
