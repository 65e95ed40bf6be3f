package io.mooring.cli.admin;

import static io.mooring.testing.TestCluster.retry;
import static io.mooring.testing.TestCluster.until;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.util.ReplicaIds;
import io.mooring.cli.Terminal;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.member.bootstrap.StoppedMember.Survivor;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.StateAgeFile;
import io.mooring.net.http.MemberFixture;
import io.mooring.raft.core.EntryId;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code mooring recover} turns a read replica into a cluster that replaces the lost one. */
@Tag("gate")
class ReplicaPromotionTest {

  @TempDir Path directory;
  private final Terminal terminal = new Terminal();
  private final Map<String, String> clientUrls = new HashMap<>();
  private TestCluster cluster;

  @BeforeEach
  void prepare() {
    cluster = new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK);
    cluster.flags().put("initial-cluster-token", "0123456789abcdef".repeat(2));
    cluster.flags().put("bcrypt-cost", "4");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** The replica is killed, so its engine may be behind its log. */
  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void theNewClusterHasTheReplicasDataAndUsersAndReusesNoRevision(String engine) {
    start("a");
    cluster.flags().put("storage-engine", engine);
    start("r", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    cluster.put("r", "kept");
    at("r", "user add alice:secret");
    cluster.kill(cluster.member("r"));
    cluster.put("a", "lost");
    long lostRevision = cluster.member("a").revision();
    cluster.kill(cluster.member("a"));

    promote("r");
    start("r");

    assertThat(cluster.member("r").revision()).isGreaterThan(lostRevision);
    assertThat(at("r", "user list")).contains("alice");
    cluster.put("r", "new");
    cluster.join("b", false, "r");
    cluster.stop("r");
    start("r");
    assertThat(retry(() -> currentKeys("b"))).containsExactly("kept", "new");
  }

  @Test
  void replicasAndClientsFollowAndNeverGoBack() {
    start("a");
    String both = "--initial-cluster=" + cluster.initialCluster("a", "r1");
    start("r1", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    start("r2", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    try (MooringClient client =
        MooringClient.builder()
            .endpoints(clientUrls.get("a"), clientUrls.get("r1"))
            .followAnyCluster(true)
            .timeout(Duration.ofMinutes(1))
            .failoverTimeout(Duration.ofMillis(250))
            .build()) {
      client.put("kept", "").join();
      assertThat(retry(() -> currentKeys("r1"))).containsExactly("kept");
      cluster.stop("r1");
      for (int i = 0; i < 10; i++) { // the old leader stays ahead of the new one
        cluster.put("r2", "lost");
      }
      cluster.stop("r2");
      cluster.stop("a");

      promote("r1");
      start("r1");
      client.put("new", "").join();
      start("a");
      start("r2", "--read-replica", both);
      assertThat(retry(() -> currentKeys("r2"))).containsExactly("kept", "new");
      assertThat(currentKeys("a")).containsExactly("kept", "lost");

      cluster.stop("r2");
      cluster.stop("r1");
      cluster.launchReplica("r2", "a", "r1");
      until(() -> MemberFixture.accepts(cluster.clientPort("r2")));
      assertThat(retry(() -> cluster.keys("r2"))).containsExactly("kept", "new");
      until(() -> failure(client).contains("which a promoted read replica has replaced"));
    }
  }

  @Test
  void anInstanceOfTheLostRegionGetsOneTtlAndNoGracePeriod() {
    int port = Tools.freePort();
    String consul = "--listen-consul=127.0.0.1:" + port;
    start("a");
    start("r", consul, "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    JsonClient http = new JsonClient(port);
    http.send(
        "PUT /v1/agent/service/register",
        "{\"Name\":\"pay\",\"Port\":1,\"Check\":{\"TTL\":\"100s\",\"Status\":\"passing\"}}");
    cluster.stop("r");
    cluster.stop("a");

    promote("r");
    start("r", consul);

    String passing = "/v1/health/service/pay?passing";
    assertThat(retry(() -> http.get(passing)).body()).contains("pay");
    cluster.advance(Duration.ofSeconds(170));
    until(() -> !http.get(passing).body().contains("pay"));
  }

  @Test
  void thePreviewShowsTheAgeAndWhatAPromotionNeeds() throws IOException {
    start("a");
    start("r", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    cluster.stop("r");
    cluster.stop("a");
    Path root = directory.resolve("r");
    Instant upToDateAt = Instant.ofEpochMilli(requireNonNull(StateAgeFile.read(root)).unixMs());

    terminal.at(upToDateAt.plusSeconds(3_725));
    assertThat(recover("r"))
        .containsPattern("read replica +r ")
        .containsPattern("data age +1h2m5s; writes after \\S+ may be lost")
        .contains("add --confirm r");
    assertThatThrownBy(() -> recover("r", "--confirm=a")).hasMessageContaining("replica r, not a");

    Files.writeString(DataFile.STATE_AGE.in(root), "index=");
    terminal.environment(
        Map.of(
            "MOORING_READ_REPLICA", "true",
            "MOORING_INITIAL_CLUSTER", cluster.initialCluster("a"),
            "MOORING_INITIAL_ADVERTISE_PEER_URLS", "http://r.invalid:2380"));
    assertThat(recover("r"))
        .containsPattern("data age +unknown")
        .containsPattern("new peer URLs +http://r.invalid:2380")
        .endsWith("add --confirm r" + System.lineSeparator());

    Files.delete(DataFile.DIRECTORIES.in(root));
    assertThatThrownBy(() -> recover("r")).hasMessageContaining("never caught up");
  }

  @Test
  void anInterruptedPromotionContinuesAsAPromotion() throws IOException {
    start("a");
    start("r", "--read-replica", "--initial-cluster=" + cluster.initialCluster("a"));
    cluster.put("r", "kept");
    cluster.stop("r");
    cluster.stop("a");
    Path root = directory.resolve("r");
    try (DataDirectory data = DataDirectory.open(root, requireNonNull(MemberFolder.format(root)))) {
      data.promoteReplica(); // changes the IDs, but not yet the membership
    }

    assertThat(recover("r")).containsPattern("read replica +r ").contains("new peer URLs");
    promote("r");
    assertThat(terminal.ignoredOptions()).isEmpty();
    assertThat(recover("r")).as("once it is complete").doesNotContain("read replica");

    start("r");
    cluster.put("r", "new");
    cluster.join("b", false, "r");
    assertThat(retry(() -> currentKeys("b"))).containsExactly("kept", "new");
  }

  @Test
  void aReplicaOfMembersOnOtherHostsNeedsARoutablePeerUrl() {
    assertThat(replica("http://localhost:2380", "http://192.0.2.1:2380").needsPeerUrls()).isTrue();
    assertThat(replica("http://localhost:2380", "http://127.0.0.1:2380").needsPeerUrls()).isFalse();
    assertThat(replica("http://192.0.2.2:2380", "http://192.0.2.1:2380").needsPeerUrls()).isFalse();
  }

  private Survivor replica(String peerUrl, String memberUrl) {
    Identity identity = new Identity(1, ReplicaIds.newId(new SplittableRandom(1)));
    List<Member> members = List.of(Member.newBuilder().addPeerURLs(memberUrl).build());
    return new Survivor(
        directory, identity, true, "r", EntryId.ZERO, 1, members, List.of(peerUrl), null);
  }

  private void start(String name, String... flags) {
    String url = clientUrls.computeIfAbsent(name, _ -> "http://127.0.0.1:" + Tools.freePort());
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--listen-client-urls=" + url);
    cluster.start(name, all.toArray(String[]::new));
  }

  private void promote(String name) {
    String peerUrl = "--initial-advertise-peer-urls=" + cluster.peerUrl(name);
    assertThat(recover(name, peerUrl, "--confirm=" + name)).contains("without read-replica");
  }

  private String recover(String name, String... more) {
    return terminal.output("recover --data-dir " + directory.resolve(name), more);
  }

  private String at(String name, String command) {
    return terminal.output(command, "--endpoints=" + clientUrls.get(name));
  }

  private List<String> currentKeys(String name) {
    return cluster.keys(name, RangeRequest.newBuilder());
  }

  private static String failure(MooringClient client) {
    return client
        .execute(Get.key("kept"), Duration.ofMillis(500))
        .handle((found, error) -> String.valueOf(error))
        .join();
  }
}
