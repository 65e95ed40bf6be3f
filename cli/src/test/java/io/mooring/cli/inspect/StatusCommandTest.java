package io.mooring.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.cli.Terminal;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code mooring status} while a cluster loses members. */
@Tag("gate")
class StatusCommandTest {

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void start() {
    cluster = TestCluster.quick(directory);
    cluster.found("a", "b", "c");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void theCommandAndTheMetricSayHowManyFailuresTheClusterSurvives() {
    awaitStatus("3 of 3 voting members are up. The cluster can tolerate 1 failure.");
    awaitMetric(1);
    assertThat(terminal().output("status -w json").lines().map(JsonObject::new))
        .hasSize(3)
        .allMatch(member -> member.getInteger("failure_tolerance") == 1);

    cluster.stop("c");

    awaitStatus("2 of 3 voting members are up. One more failure will cause a loss of quorum.");
    awaitMetric(0);
  }

  @Test
  void itSaysHowFarBackTheHistoryReaches() {
    TestCluster.until(() -> metric("mooring_history_reach_seconds") > 0);
    cluster.advance(Duration.ofHours(5));
    awaitStatus("History: from revision 1, at least 5 h.");

    terminal().output("put k v");
    terminal().output("compact 2");

    awaitStatus("History: from revision 2, at least ");
    JsonObject member = new JsonObject(terminal().output("status -w json").lines().toList().get(0));
    assertThat(member.getLong("oldest_revision")).isEqualTo(2);
    assertThat(member.getLong("history_seconds")).isLessThan(3_600);
  }

  @Test
  void aSurvivorShowsItsStateWithAuthenticationEnabled() {
    terminal().output("user add root:secret");
    terminal().output("auth enable");
    String login = " --user root:secret";
    long revision =
        new JsonObject(terminal().output("put k v -w json" + login)).getLong("revision");
    Terminal stranger = terminal();
    assertThat(stranger.run("status")).as("a stranger, while there is a leader").isEqualTo(1);
    assertThat(stranger.out()).isEmpty();
    assertThat(stranger.err()).contains("user name is empty; authentication is enabled", "--user");

    cluster.stop("b");
    cluster.stop("c");
    TestCluster.until(() -> metric("etcd_server_has_leader") == 0);

    Terminal terminal = terminal();
    assertThat(terminal.run("status -w json --command-timeout 1s" + login)).isEqualTo(1);
    JsonObject survivor = new JsonObject(terminal.out());
    assertThat(survivor.getMap())
        .containsEntry("role", "no leader")
        .containsEntry("engine", "memory")
        .doesNotContainKey("failure_tolerance");
    assertThat(survivor.getLong("revision")).isEqualTo(revision);
    assertThat(survivor.getLong("applied_index"))
        .isEqualTo((long) metric("etcd_server_proposals_applied_total"));
    assertThat(terminal.err()).contains("no leader");
  }

  @Test
  void theOthersTellOfADamagedMember() throws IOException {
    awaitStatus("Stores verified: a 0 min ago, b 0 min ago, c 0 min ago.");
    String id = Long.toHexString(cluster.id("c"));
    cluster.stop("c");
    Files.writeString(directory.resolve("c/member/log/CLEAN"), "noise");
    assertThatThrownBy(() -> cluster.start("c")).hasMessageContaining("cannot safely vote");

    awaitStatus(" corrupt");
    Terminal terminal = terminal();
    assertThat(terminal.run("status -w json")).isEqualTo(1);
    assertThat(terminal.out()).contains("\"damage\":\"stopped\"", "\"verified\":\"20");
    assertThat(terminal.err()).contains("member " + id + " has corrupt data (stopped)");
  }

  @Test
  void anAlarmIsReportedOnceWithTheNameOfItsMember() {
    try (RemoteCluster remote =
        new RemoteCluster(
            Map.of("endpoints", "127.0.0.1:" + cluster.clientPort("a")), Duration.ofSeconds(30))) {
      remote.call(
          Rpc.ALARM,
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.ACTIVATE)
              .setAlarm(AlarmType.NOSPACE)
              .setMemberID(cluster.id("b"))
              .build());
    }
    Terminal terminal = terminal();
    assertThat(terminal.run("status")).isEqualTo(1);
    assertThat(terminal.err())
        .contains("NOSPACE alarm on member b (" + Long.toHexString(cluster.id("b")) + ")")
        .hasLineCount(1);
    assertThat(terminal.out()).containsPattern("Quota: .* MiB of .* MiB used \\(0%\\)");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --user root:secret"})
  void servicesPrintsTheLastKnownListWithoutAQuorum(String login) {
    new CatalogueClient(cluster.clientPort("a")).register("cart", "x", "east", 0);
    if (!login.isEmpty()) {
      terminal().output("user add root:secret");
      terminal().output("auth enable");
    }
    String current = terminal().output("services cart -w json" + login);
    cluster.stop("b");
    cluster.stop("c");
    TestCluster.until(() -> metric("etcd_server_has_leader") == 0);

    Terminal terminal = terminal();
    assertThat(terminal.run("services cart -w json --command-timeout 2s" + login)).isEqualTo(1);
    assertThat(new JsonObject(terminal.out())).isEqualTo(new JsonObject(current));
    assertThat(terminal.err()).contains("last known").hasLineCount(1);
  }

  private Terminal terminal() {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + cluster.clientPort("a")));
  }

  private void awaitStatus(String sentence) {
    TestCluster.until(() -> {
      Terminal terminal = terminal();
      terminal.run("status");
      return terminal.out().contains(sentence);
    });
  }

  private void awaitMetric(int failures) {
    TestCluster.until(() -> metric("mooring_failure_tolerance") == failures);
  }

  private double metric(String name) {
    return MetricsPage.of(cluster.clientPort("a")).value(name);
  }
}
