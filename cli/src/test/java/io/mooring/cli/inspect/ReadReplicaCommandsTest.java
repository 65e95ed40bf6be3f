package io.mooring.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mooring.cli.Terminal;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What operators see of a member and two read replicas. */
@Tag("gate")
class ReadReplicaCommandsTest {

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void start() {
    cluster = new TestCluster(directory);
    cluster.found("a");
    for (String name : List.of("r1", "r2")) {
      cluster.start(name, "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    }
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void everyEndpointReportsTheReplicasAndTheirClients() {
    at("r2").output("put /services/pay/1", "{\"Addr\":\"10.0.0.1:80\"}");
    for (String endpoint : List.of("a", "r1")) {
      awaitStatus(
          endpoint,
          "\na +http.* leader .*\n\nREPLICA .*\n"
              + row("r1", "serving")
              + " +0\n"
              + row("r2", "serving"));
      assertThat(at(endpoint).output("status -w json").lines().map(JsonObject::new))
          .extracting(it -> it.getString("name") + " " + it.getString("role"))
          .containsExactly("a leader", "r1 replica", "r2 replica");
    }

    // A replica hears of the others with the member's next ping.
    for (String endpoint : List.of("a", "r1")) {
      await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> assertTopCountsR2(endpoint));
    }

    for (String command :
        List.of(
            "member list",
            "member hash",
            "alarm list",
            "defrag",
            "defrag --cluster",
            "du",
            "services --departed",
            "snapshot save " + directory.resolve("backup.db"))) {
      Terminal terminal = at("r1");
      assertThat(terminal.run(command)).as("%s: %s", command, terminal.err()).isZero();
    }
  }

  @Test
  void aLostReplicaIsReportedButTheClusterStaysHealthy() {
    awaitStatus("a", row("r1", "serving"));
    cluster.all().get(1).partitionFrom(Set.of(cluster.id("a")));

    awaitStatus("a", row("r1", "lost") + " +-\n");
    assertThat(at("a").output("status")).contains("1 of 1 voting member is up");
    assertThat(at("a").run("top")).isZero();
    assertThat(MetricsPage.get(cluster.clientPort("a"), "/metrics"))
        .contains("mooring_read_replica_up{replica=\"r1\"} 0", "mooring_is_read_replica 0");

    TestCluster.until(() -> cluster.all().get(1).leaderId() == 0);
    awaitStatus("r1", "^REPLICA .*\n" + row("r1", "stale") + " +-\n");
    assertThat(at("r1").run("status")).isOne();
    assertThat(MetricsPage.get(cluster.clientPort("r1"), "/metrics"))
        .contains("mooring_is_read_replica 1")
        .doesNotContain("mooring_failure_tolerance");

    cluster.member("r2").partitionFrom(Set.of(cluster.id("a")));
    TestCluster.until(() -> cluster.member("r2").leaderId() == 0);
    Terminal region = new Terminal();
    region.run(
        "status --endpoints 127.0.0.1:%s,127.0.0.1:%s"
            .formatted(cluster.clientPort("r1"), cluster.clientPort("r2")));
    assertThat(region.out()).startsWith("REPLICA").contains("\nr1 ", "\nr2 ");
  }

  private void assertTopCountsR2(String endpoint) {
    at("r2").output("put large", "v".repeat(500_000));
    JsonObject busiest = new JsonObject(at(endpoint).output("top --limit 1 -w json"));
    assertThat(busiest.getDouble("received_bytes_per_second")).isGreaterThan(10_000);
  }

  private String row(String replica, String state) {
    return "%s +http://127.0.0.1:%s +%s +\\S+"
        .formatted(replica, cluster.clientPort(replica), state);
  }

  private void awaitStatus(String endpoint, String pattern) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          Terminal terminal = at(endpoint);
          terminal.run("status");
          assertThat(terminal.out()).containsPattern(pattern);
        });
  }

  private Terminal at(String name) {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + cluster.clientPort(name)));
  }
}
