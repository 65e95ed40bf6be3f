package io.mooring.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AlarmResponse;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands member, move-leader, alarm, compact and defrag. They all go to the member a. */
@Tag("gate")
class AdminCommandsTest {

  private final Terminal terminal = new Terminal();
  private TestCluster cluster;

  @BeforeEach
  void prepare(@TempDir Path directory) {
    cluster = TestCluster.quick(directory);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void startFirst(String... flags) {
    cluster.start("a", flags);
    terminal.environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + cluster.clientPort("a")));
  }

  private void assertRefused(String line, String... parts) {
    assertThatThrownBy(() -> terminal.run(line)).hasMessageContainingAll(parts);
  }

  private static String freeUrl() {
    return "http://127.0.0.1:" + Tools.freePort();
  }

  /** Adds a learner, and starts it with the flags that the command prints. */
  private void startLearner(String name) {
    String url = freeUrl();
    String printed = terminal.output("member add " + name + " --learner --peer-urls " + url);
    assertRefused("member promote " + url, "has not caught up");
    List<String> lines = printed.lines().filter(line -> line.startsWith("  --")).toList();
    String flags = String.join(" ", lines).replace("\\", "") + " --listen-peer-urls " + url;
    cluster.start(name, Stream.of(flags.strip().split(" +", -1)).toArray(String[]::new));
  }

  private void grow(String name) {
    startLearner(name);
    TestCluster.until(() -> {
      try {
        return terminal.run("member promote " + name) == 0;
      } catch (StartupException lagging) {
        return false;
      }
    });
  }

  @Test
  void aClusterGrowsAndLosesAMemberByNames() {
    startFirst("--strict-reconfig-check=true");
    grow("b");
    grow("c");
    terminal.output("put k v");
    assertThat(terminal.output("member hash").lines().skip(1)).hasSize(3);
    assertThat(terminal.output("defrag --cluster -w json").lines().map(JsonObject::new))
        .extracting(line -> URI.create(line.getString("endpoint")).getPort())
        .containsExactly(cluster.clientPort("a"), cluster.clientPort("b"), cluster.clientPort("c"));

    terminal.output("move-leader b");
    assertThat(cluster.status("b").getLeader()).isEqualTo(cluster.id("b"));
    terminal.output("move-leader a");

    cluster.stop("c");
    assertThat(terminal.run("member hash")).isEqualTo(1);
    assertRefused("member add c --peer-urls " + freeUrl(), "first run: mooring member remove");
    assertRefused(
        "member add d --command-timeout 3s --peer-urls " + freeUrl(),
        "loss of quorum",
        "mooring member remove c");
    terminal.output("member remove c");

    cluster.stop("b");
    TestCluster.until(() -> cluster.status("a").getLeader() == 0);
    assertThat(terminal.output("member list").lines().skip(1)).hasSize(2);
    assertThat(terminal.err()).contains("may be stale");
  }

  @Test
  void aMemberThatHasNotStartedIsNamedByItsUrl() {
    startFirst();
    String first = freeUrl();
    String second = freeUrl();
    terminal.output("member add b --learner --peer-urls " + first);
    assertRefused("member add c --learner --peer-urls " + second, "--max-learners");
    assertRefused("member remove b", "no such member: b");
    assertRefused("member remove a", "the only voting member");
    assertRefused("move-leader " + first, "mooring member promote");

    terminal.output("member update " + first + " --peer-urls " + second);
    assertThat(terminal.output("member list")).containsPattern("learner +unstarted +" + second);
    terminal.output("member remove " + second);
    assertThat(terminal.output("member list -w json")).hasLineCount(1).contains("\"name\":\"a\"");
  }

  @Test
  void everyCommandAcceptsDialTimeout() throws IOException {
    startFirst();
    assertThat(terminal.run("member list --dial-timeout 5s")).isZero();
    assertThat(terminal.err()).contains("--dial-timeout has no effect");
  }

  @Test
  void defragContinuesAfterAnEndpointFails() throws IOException {
    startFirst();
    String live = "http://127.0.0.1:" + cluster.clientPort("a");
    assertThat(terminal.output("defrag")).startsWith("Finished defragmenting " + live + " in ");

    // This port accepts connections and never responds.
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      String hung = "http://127.0.0.1:" + socket.getLocalPort();
      Terminal skipping = new Terminal();
      assertThat(skipping.run("defrag --dial-timeout 100ms --endpoints " + hung)).isEqualTo(1);
      assertThat(skipping.err()).contains("failed to defragment " + hung);
    }

    String down = freeUrl();
    Terminal mixed = new Terminal();
    assertThat(mixed.run("defrag --endpoints " + down + "," + live)).isEqualTo(1);
    assertThat(mixed.err()).contains("failed to defragment " + down).hasLineCount(1);
    assertThat(mixed.out()).contains("Finished defragmenting " + live).hasLineCount(1);
  }

  @Test
  void aLearnersRejectionIsRetriedUnlessTheCallIsForThatMember() {
    startFirst();
    startLearner("b");
    String learner = "http://127.0.0.1:" + cluster.clientPort("b");
    String voter = "http://127.0.0.1:" + cluster.clientPort("a");
    String rejection = learner + ": etcdserver: rpc not supported for learner";
    TestCluster.until(() -> terminal.output("member list").contains(learner));

    Terminal defrag = new Terminal();
    assertThat(defrag.run("defrag --cluster --command-timeout 1m --endpoints " + voter))
        .isEqualTo(1);
    assertThat(defrag.out()).contains("Finished defragmenting " + voter).hasLineCount(1);
    assertThat(defrag.err()).endsWith("failed to defragment " + rejection + "\n");

    // The learner may be promoted at any moment.
    assertThatThrownBy(
            () -> new Terminal().run("put k v --command-timeout 3s --endpoints " + learner))
        .hasMessageContaining("timed out");
    new Terminal().output("put k v --endpoints " + learner + "," + voter);
  }

  @Test
  void globalOptionsMayPrecedeACommandOrASubcommand() {
    startFirst();
    String endpoints = "--endpoints 127.0.0.1:" + cluster.clientPort("a");
    Terminal plain = new Terminal();
    plain.output(endpoints + " put -- k -v");
    assertThat(plain.output("-w json " + endpoints + " get k")).contains("\"value\":\"-v\"");
    assertThat(plain.output(endpoints + " member -w=json list")).contains("\"name\":\"a\"");
    assertThat(plain.output("-w json get k -w simple " + endpoints)).isEqualTo("k\n-v\n");
    assertThat(plain.output(endpoints + " --help")).isEqualTo(plain.output("help"));
  }

  @Test
  void historyIsCompactedAndAnAlarmIsDisarmed() {
    startFirst();
    terminal.output("put k 1");
    terminal.output("put k 2");
    assertRefused("compact 9", "the current revision is 3");
    for (int again = 0; again < 2; again++) {
      assertThat(terminal.output("compact current --physical")).isEqualTo("compacted revision 3\n");
    }
    assertRefused("get k --rev 2", "compacted");
    assertRefused("compact 2", "already");

    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(cluster.id("a"))
            .setAlarm(AlarmType.CORRUPT)
            .build();
    cluster
        .client("a")
        .call("etcdserverpb.Maintenance/Alarm", raise, AlarmResponse.getDefaultInstance())
        .value();
    assertThat(terminal.output("alarm list")).startsWith("CORRUPT on member a (");
    assertThat(terminal.output("alarm disarm")).endsWith(") disarmed\n");
    assertThat(terminal.output("alarm list")).isEmpty();
    terminal.output("put k 3");
  }
}
