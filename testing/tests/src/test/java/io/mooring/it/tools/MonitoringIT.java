package io.mooring.it.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.base.Resources;
import io.mooring.it.ServerProcess;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Sources;
import io.mooring.testing.TestCluster;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of conf/monitoring: a real Prometheus uses them on a real cluster. */
@Tag("gate")
class MonitoringIT {

  private static final Path FILES = Sources.root().resolve("conf").resolve("monitoring");
  private static final String PACKAGE = "prometheus";

  @TempDir Path directory;

  @Test
  void alertsFireForTheirFaults() throws Exception {
    Path promtool = Tools.need("promtool", PACKAGE);
    Files.copy(FILES.resolve("alerts.yml"), directory.resolve("alerts.yml"));
    try (InputStream faults = MonitoringIT.class.getResourceAsStream("alerts-test.yml")) {
      Files.copy(faults, directory.resolve("faults.yml"));
    }
    run(promtool, "check", "config", FILES.resolve("prometheus.yml").toString());
    run(promtool, "test", "rules", directory.resolve("faults.yml").toString());
  }

  private static void run(Path program, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  @Test
  void everyQueryFindsDataOnALiveCluster() throws Exception {
    Path program = Tools.need("prometheus", PACKAGE);
    Map<String, String> flags = Map.of("storage-engine", "lmdb");
    try (TestCluster cluster = new TestCluster(directory, Resources.PROCESS, "http", flags)) {
      cluster.found("a", "b");
      cluster.start("r", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a", "b"));
      assertQueriesFindData(program, cluster);
      List.of("r", "b", "a").forEach(cluster::stop);
    }
  }

  private void assertQueriesFindData(Path program, TestCluster cluster) throws Exception {
    try (ServerProcess prometheus =
        prometheus(
            program, cluster.clientPort("a"), cluster.clientPort("b"), cluster.clientPort("r"))) {
      int port = prometheus.clientPort();
      new JsonClient(cluster.clientPort("a"))
          .put("/mooring/quotas/namespaces/pay", "{\"keys\":1}", 0);
      List<String> unanswered = new ArrayList<>(queriesOfDashboard());
      assertThat(unanswered).hasSizeGreaterThan(40);
      await()
          .atMost(Duration.ofSeconds(60))
          .untilAsserted(() -> {
            use(cluster.client("a"));
            MetricsPage.get(cluster.clientPort("a"), "/catalogue/v1/services");
            MetricsPage.get(cluster.clientPort("a"), "/catalogue/v1/unknown");
            unanswered.removeIf(query -> findsData(port, query));
            assertThat(unanswered).isEmpty();
          });
      await().until(() -> findsData(port, "count(up == 1) == 3"));
      for (String members : queriesOfDashboard().subList(0, 2)) {
        await(members).until(() -> findsData(port, members + " == 2"));
      }
      await().untilAsserted(() -> assertRulesWork(port));
    }
  }

  /** Starts Prometheus with the ready configuration, but other targets and shorter intervals. */
  private ServerProcess prometheus(Path program, int... targets) throws IOException {
    List<String> addresses = new ArrayList<>();
    for (int target : targets) {
      addresses.add("127.0.0.1:" + target);
    }
    String ready = Files.readString(FILES.resolve("prometheus.yml"));
    return prometheus(
        program,
        ready
            .replace("15s", "1s")
            .replace("alerts.yml", FILES.resolve("alerts.yml").toString())
            .replaceFirst("targets: .*", "targets: " + new JsonArray(addresses).encode()));
  }

  private ServerProcess prometheus(Path program, String settings) throws IOException {
    Path config = Files.writeString(directory.resolve("prometheus.yml"), settings);
    int port = Tools.freePort();
    List<String> command =
        List.of(
            program.toString(),
            "--config.file=" + config,
            "--storage.tsdb.path=" + directory.resolve("prometheus"),
            "--web.listen-address=127.0.0.1:" + port);
    return ServerProcess.run(command, Map.of(), port)
        .whenReady("Server is ready to receive web requests");
  }

  private static void use(RawClient client) {
    ByteString key = ByteString.copyFromUtf8("k");
    client.call(
        "etcdserverpb.KV/Put",
        PutRequest.newBuilder().setKey(key).build(),
        PutResponse.getDefaultInstance());
    client.call(
        "etcdserverpb.KV/Range",
        RangeRequest.newBuilder().setKey(key).build(),
        RangeResponse.getDefaultInstance());
  }

  private static List<String> queriesOfDashboard() throws IOException {
    JsonObject dashboard = new JsonObject(Files.readString(FILES.resolve("dashboard.json")));
    List<String> queries = new ArrayList<>();
    for (Object panel : dashboard.getJsonArray("panels")) {
      for (Object target : ((JsonObject) panel).getJsonArray("targets", new JsonArray())) {
        queries.add(
            ((JsonObject) target)
                .getString("expr")
                .replace("$job", "mooring")
                .replace("$instance", ".*")
                .replace("$__rate_interval", "10s"));
      }
    }
    return queries;
  }

  private static boolean findsData(int port, String query) {
    String answer =
        MetricsPage.get(
            port, "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8));
    JsonObject json = new JsonObject(answer);
    assertThat(json.getString("status")).as("%s: %s", query, answer).isEqualTo("success");
    return !json.getJsonObject("data").getJsonArray("result").isEmpty();
  }

  private static void assertRulesWork(int port) {
    JsonObject answer = new JsonObject(MetricsPage.get(port, "/api/v1/rules"));
    int rules = 0;
    for (Object group : answer.getJsonObject("data").getJsonArray("groups")) {
      for (Object rule : ((JsonObject) group).getJsonArray("rules")) {
        assertThat(((JsonObject) rule).getString("health")).as(rule.toString()).isEqualTo("ok");
        rules++;
      }
    }
    assertThat(rules).isGreaterThan(10);
  }

  @Test
  void prometheusFindsItsTargetsInTheCatalogue() throws Exception {
    Path program = Tools.need("prometheus", PACKAGE);
    try (TestNode node = TestNode.start(directory.resolve("member"), "memory")) {
      String address = "127.0.0.1:" + node.clientPort();
      new CatalogueClient(node.clientPort())
          .call(
              "POST register",
              "{'service':'pay','endpoints':['http://"
                  + address
                  + "'],'metadata':{'zone':'eu-1'}}");
      String page = Files.readString(FILES.resolve("../../docs/operate/monitoring.md"));
      int start = page.indexOf("```yaml\nscrape_configs:") + "```yaml\n".length();
      String job =
          page.substring(start, page.indexOf("```", start)).replace("localhost:2379", address);
      try (ServerProcess prometheus =
          prometheus(program, "global: {scrape_interval: 1s}\n" + job)) {
        await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> findsData(prometheus.clientPort(), "up{job='pay',zone='eu-1'} == 1"));
      }
    }
  }
}
