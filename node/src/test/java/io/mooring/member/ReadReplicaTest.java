package io.mooring.member;

import static io.mooring.testing.TestCluster.retry;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import io.mooring.api.testing.Covers;
import io.mooring.base.CapturedLog;
import io.mooring.member.bootstrap.RevisionBump;
import io.mooring.member.control.ControlledMember;
import io.mooring.member.datadir.DataFile;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.FileDamage;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestCluster;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A read replica's life: how it gets its data, when it discards it, and what members see of it. */
@Tag("gate")
class ReadReplicaTest {
  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void prepare() {
    cluster = new TestCluster(directory, TestCluster.SMALL, "http", TestCluster.QUICK);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void followsALeaderThatItsSettingsDoNotListAndNeverCountsTowardAQuorum() {
    cluster.found("a", "b");
    cluster.put("a", "before");
    cluster.lead("b");
    ControlledMember replica = cluster.startReplica("r", "a");

    cluster.put("r", "through the replica");
    cluster.put("a", "after");

    assertThat(retry(() -> currentKeys("r")))
        .containsExactly("after", "before", "through the replica");
    assertThat(cluster.members("a")).hasSize(2);
    cluster.kill(cluster.member("a"));
    until(() -> !cluster.member("b").isLeader() && replica.leaderId() == 0);
    assertThat(cluster.keys("r")).hasSize(3);
  }

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void fetchesASnapshotWithoutListeningForPeers(String engine) {
    cluster.found("a");
    // After a removal, a new follower is always sent a snapshot.
    cluster.remove(cluster.add("gone", true, "a").getMember().getID(), "a");
    for (int i = 0; i < 10; i++) {
      cluster.put("a", "key" + i, 300_000);
    }

    cluster.flags().put("storage-engine", engine);
    cluster.startReplica("r", "a");

    assertThat(retry(() -> currentKeys("r"))).hasSize(10);
    assertThat(directory.resolve("r/member/engine-2")).exists();
  }

  @Test
  void servesItsLastStateWithALoginAfterARestartWithoutALeader() {
    cluster.flags().put("initial-cluster-token", "0123456789abcdef".repeat(2));
    cluster.flags().put("bcrypt-cost", "4");
    cluster.found("a");
    cluster.startReplica("r", "a");
    Users.enable(cluster.client("r"), "secret");
    cluster.stop("a");
    cluster.stop("r");

    TestCluster.Life restarted = cluster.launchReplica("r", "a");

    String token = awaitToken("r");
    try (RawClient client = RawClient.withToken(cluster.clientPort("r"), token)) {
      RangeRequest read =
          RangeRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k"))
              .setSerializable(true)
              .build();
      assertThat(
              client
                  .call("etcdserverpb.KV/Range", read, RangeResponse.getDefaultInstance())
                  .status()
                  .isOk())
          .isTrue();
    }
    cluster.start("a");
    restarted.serving().join();
    assertThat(retry(() -> Users.read(cluster.clientPort("r"), token)).isOk()).isTrue();
  }

  private String awaitToken(String name) {
    until(() -> MemberFixture.accepts(cluster.clientPort(name)));
    return retry(() -> Users.logIn(cluster.client(name), "root", "secret"));
  }

  @Test
  @Covers("R38")
  void discardsWhatTheSurvivorOfARecoveryNeverHad() {
    cluster.found("a", "b", "c");
    TestCluster.Life replica = cluster.launchReplica("r", "a", "b", "c");
    replica.serving().join();
    cluster.put("c", "kept");
    cluster.stop("c");
    cluster.put("r", "lost");
    cluster.kill(cluster.member("a"));
    cluster.kill(cluster.member("b"));

    cluster.start("c", "--force-new-cluster");
    cluster.put("c", "new");

    assertThat(cluster.awaitEnd(replica)).contains("recovered");
    cluster.stop("c");
    try (CapturedLog log = CapturedLog.of(ReplicaStartup.class)) {
      replica = cluster.launchReplica("r", "a", "b", "c");
      until(() -> log.take().stream().anyMatch(line -> line.contains("waiting for the leader")));
    }
    cluster.start("c");
    replica.serving().join();
    assertThat(retry(() -> currentKeys("r"))).containsExactly("kept", "new");
    assertThat(cluster.status("r").getHeader().getRevision()).isGreaterThan(RevisionBump.DEFAULT);
    assertThat(cluster.keys("r", RangeRequest.newBuilder().setRevision(2))).containsExactly("kept");
  }

  /** Each restart of the member begins a term, so two leave the replica in a later term. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  @Covers("R38")
  void startsOverWhenTheLeadersDiskIsRolledBack(int lostTerms) throws IOException {
    cluster.found("a");
    cluster.put("a", "kept");
    cluster.stop("a");
    FileDamage.copy(directory.resolve("a"), directory.resolve("old"));
    for (int i = 1; i < lostTerms; i++) {
      cluster.start("a");
      cluster.stop("a");
    }
    cluster.start("a");
    for (int i = 0; i < 10; i++) {
      cluster.put("a", "lost");
    }
    TestCluster.Life replica = cluster.launchReplica("r", "a");
    replica.serving().join();
    cluster.stop("a");

    cluster.start("a", "--data-dir=" + directory.resolve("old"));

    assertThat(cluster.awaitEnd(replica)).containsAnyOf("(R38)", "obsolete");
    cluster.put("a", "new");
    cluster.startReplica("r", "a");
    assertThat(retry(() -> currentKeys("r"))).containsExactly("kept", "new");
  }

  @Test
  void discardsADamagedDirectoryAndOneFromAnotherCluster() throws IOException {
    cluster.found("a");
    cluster.put("a", "first");
    cluster.startReplica("r", "a");
    cluster.stop("r");

    Files.delete(DataFile.CURRENT.in(directory.resolve("r")));
    cluster.startReplica("r", "a");
    assertThat(cluster.keys("r")).containsExactly("first");
    cluster.stop("r");

    cluster.found("z");
    cluster.put("z", "second");
    cluster.startReplica("r", "z");
    assertThat(cluster.keys("r")).containsExactly("second");
  }

  @Test
  void badSettingsAreRejectedAndLoseNothing() throws IOException {
    cluster.found("a");
    cluster.put("a", "key");
    cluster.startReplica("r", "a");
    cluster.stop("r");
    cluster.found("z");

    cluster.flags().put("initial-cluster-token", "wrong");
    assertThat(cluster.awaitEnd(cluster.launchReplica("r", "z")))
        .contains("different initial-cluster-token");
    cluster.flags().remove("initial-cluster-token");
    cluster.flags().put("wal-dir", Files.createFile(directory.resolve("file")).toString());
    assertThat(cluster.awaitEnd(cluster.launchReplica("r", "a"))).contains("file");
    cluster.flags().remove("wal-dir");
    assertThat(cluster.awaitEnd(cluster.launch("r", Map.of())))
        .contains("belongs to a read replica");
    cluster.stop("a");
    assertThat(cluster.awaitEnd(cluster.launchReplica("a", "z"))).contains("belongs to member");
    assertThatThrownBy(() -> cluster.launch("other", Map.of("read-replica", "true")))
        .hasMessageContaining("requires the members' peer URLs in initial-cluster");

    cluster.launchReplica("r", "a");
    until(() -> MemberFixture.accepts(cluster.clientPort("r")));
    assertThat(retry(() -> cluster.keys("r"))).containsExactly("key");
    cluster.start("a");
    assertThat(cluster.keys("a")).containsExactly("key");
  }

  @Test
  @Covers("R39")
  void aFullReplicaBecomesUnreadyAndRaisesNoAlarm() {
    cluster.found("a");
    ControlledMember replica = cluster.startReplica("r", "a");
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
    JsonClient http = new JsonClient(cluster.clientPort("r"));

    replica.fillDisk(true);

    assertThatThrownBy(() -> cluster.call("r", "KV/Put", put, PutResponse.getDefaultInstance()))
        .hasMessageContaining("this read replica is out of space");
    assertThat(http.get("/readyz").body()).contains("[-]space failed");
    assertThat(http.get("/health").statusCode()).isEqualTo(503);
    cluster.put("a", "other");
    assertThat(retry(() -> currentKeys("r"))).containsExactly("other");
    assertThat(cluster.member("a").view().alarms().noSpace()).isFalse();
    replica.fillDisk(false);
    until(() -> http.get("/readyz").statusCode() == 200);
  }

  @Test
  void aLostReplicaIsAnOutageUntilItsSuccessorServesAndAStoppedOneIsNotLost() {
    cluster.flags().put("lease-expiry-guard", "50");
    cluster.found("a");
    ControlledMember member = cluster.member("a");
    String url = "http://127.0.0.1:" + Tools.freePort();
    cluster.flags().put("listen-client-urls", url);
    ControlledMember replica = cluster.startReplica("r", "a");
    until(() -> states(member).equals(List.of(State.SERVING)));
    until(() -> states(replica).equals(List.of(State.SERVING)));
    int outages = member.core().store().outages().recent().size();

    replica.partitionFrom(Set.of(member.memberId()));
    until(() -> states(member).equals(List.of(State.LOST)));
    until(() -> member.core().store().outages().recent().size() > outages);
    cluster.kill(replica);
    cluster.startReplica("r", "a");
    until(() -> states(member).equals(List.of(State.SERVING)));

    cluster.stop("r");
    until(() -> states(member).equals(List.of(State.STOPPED)));
  }

  private static List<State> states(ControlledMember seenBy) {
    return seenBy.core().raft().links().replicas().stream().map(ReplicaStatus::getState).toList();
  }

  private List<String> currentKeys(String name) {
    return cluster.keys(name, RangeRequest.newBuilder());
  }
}
