package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.os.FileOps;
import io.mooring.api.testing.Covers;
import io.mooring.member.Machines.Machine;
import io.mooring.testing.Divergence;
import io.mooring.testing.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A damaged member beside others: the transitions of the package {@code damage}. */
@Covers("P24")
@Tag("gate")
class StartupRepairTest {

  @TempDir Path directory;
  private Machines machines;
  private Machine a;
  private Machine b;
  private Machine c;

  @BeforeEach
  void prepare() {
    prepare("http");
  }

  private void prepare(String peerScheme) {
    machines = new Machines(directory, peerScheme);
    a = machines.add("a");
    b = machines.add("b");
    c = machines.add("c");
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  @Test
  void aDamagedStoreIsRepairedOnceADay() throws Exception {
    machines.flag("election-timeout", TestCluster.STEADY_ELECTION_TIMEOUT_MS);
    found(a, b, c);
    long id = a.id();
    a.damageStore();
    b.put("while away");

    serve(a);

    assertThat(a.id()).isEqualTo(id);
    assertThat(a.keys()).containsExactly("old", "while away");
    assertThat(a.dataDir.resolve("member/engine-1")).doesNotExist();
    assertThat(a.dataDir.resolve("FORMAT"))
        .content()
        .contains("\nformat=1\n")
        .doesNotContain("damage");
    until(() -> a.probe("/metrics").contains("danger=\"repaired-damage\"} 1"));

    a.damageStore();
    until(() -> b.core().raft().links().connectedNs(id) < 0);
    a.start();

    assertThat(a.awaitEnd()).contains("Corruption detected twice in 24 hours", "Replace the disk");
    assertThat(a.dataDir.resolve("FORMAT")).content().contains("\nformat=2\n", "damage=STORE");
    assertThat(b.probe("/metrics")).contains(damaged(id, "stopped"));
  }

  /** Of the running members only the damaged one has the last write, so no other can lead. */
  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void aRepairNeedsNoLeaderAndKeepsTheLog(String engine) throws Exception {
    a.flags.put("storage-engine", engine);
    found(a, b, c);
    long id = a.id();
    b.kill();
    a.put("acknowledged");
    c.kill();
    a.damageStore();

    a.start();
    a.awaitNotReady("data_corruption.*no other member is responding");
    assertThat(a.probe("/livez")).startsWith("200");
    assertThat(a.probe("/metrics")).contains(damaged(id, "repairing"));
    a.kill();
    assertThat(a.dataDir.resolve("member/engine-1")).isNotEmptyDirectory();
    serve(a, b);

    assertThat(b.keys()).containsExactly("acknowledged", "old");
    assertThat(b.probe("/metrics")).doesNotContain("mooring_member_damaged{");
  }

  @Test
  void aRepairWorksOverTlsWithoutTheFoundersAndBeforeAConversion() throws Exception {
    prepare("https");
    machines.flag("peer-auto-tls", "true");
    found(a, b, c);
    a.kill();
    FileOps.deleteTree(a.dataDir.resolve("member/engine-1"));
    machines.list(a);
    a.flags.put("storage-engine", "lmdb");

    serve(a);

    assertThat(a.keys()).containsExactly("old");
    assertThat(a.dataDir.resolve("FORMAT")).content().contains("engine=lmdb");
  }

  @Test
  void aStoreGoesOnlyToTheAddressThatTheClusterLists() throws Exception {
    found(a, b, c);
    a.damageStore();
    Machine stranger = machines.add("stranger");
    stranger.flags.put("data-dir", a.dataDir.toString());

    stranger.start();

    stranger.awaitNotReady("its last transfer failed");
    assertThat(a.dataDir.resolve("member/engine-2")).doesNotExist();
  }

  @Test
  void aSingleMemberNamesTheWayByABackup() throws Exception {
    a.flags.put("storage-engine", "lmdb");
    found(a);
    a.damageStore();

    a.start();

    assertThat(a.awaitEnd()).contains("marked as corrupted", "mooring snapshot restore");
  }

  @Test
  void aRemovedMemberIsNotRepaired() throws Exception {
    found(a, b, c);
    long id = a.id();
    a.damageStore();
    b.removeMember(id);
    c.put("after the removal");

    a.start();

    assertThat(a.awaitEnd()).contains("permanently removed");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberWithADamagedLogReplacesItselfOnceTheOthersHaveALeader(boolean walDir)
      throws Exception {
    machines.flag("initial-cluster-state", "auto");
    if (walDir) {
      a.flags.put("wal-dir", directory.resolve("wal").toString());
    }
    found(a, b, c);
    long id = a.id();
    b.takeLead();
    a.damageStore(); // found first, and then replaced by the graver mark
    a.damageLog();
    c.kill(); // b takes itself for the leader for some time

    a.start();
    a.awaitNotReady("the other members to elect a leader without this member");
    assertThat(a.dataDir.resolve("member/FORMAT")).content().contains("damage=LOG");
    serve(c);
    until(() -> !kept(a, "damaged-").isEmpty());
    a.awaitServing();

    assertThat(a.id()).isNotEqualTo(id);
    assertThat(a.keys()).containsExactly("old");
    assertThat(a.members()).hasSize(3).noneMatch(Member::getIsLearner);
    until(() -> kept(a, "damaged-").isEmpty());
  }

  @Test
  void anOutvotedLeaderStopsAloneAndItsStoreIsKept() throws Exception {
    found(a, b, c);
    diverge(a);
    a.takeLead();

    passCheckpoint(a);

    assertThat(a.awaitEnd()).contains("a quorum of members has a different state hash");
    b.put("new");
    serve(a);
    assertThat(a.keys()).contains("new", "old");
    assertThat(List.of(b, c)).noneMatch(Machine::hasEnded);
    until(() -> a.probe("/metrics").contains("danger=\"outvoted-store\"} 1"));
    assertThat(a.dataDir.resolve("member/INHERITED")).exists();
    passCheckpoint(a);
    until(() -> !Files.exists(a.dataDir.resolve("member/INHERITED")));

    machines.close();
    a.putBack(Files.move(kept(a, "outvoted-").get(0), directory.resolve("kept")));
    a.start();
    assertThat(a.awaitEnd()).contains("mooring recover");
    a.recover();
    serve(a);
    assertThat(a.keys()).contains("old").doesNotContain("new");
  }

  @Test
  void twoVerifiedVotersThatDisagreeRaiseTheAlarm() throws Exception {
    found(a, b);
    diverge(a);

    passCheckpoint(a);

    b.awaitNotReady("alarm activated: CORRUPT");
    assertThat(List.of(a, b)).noneMatch(Machine::hasEnded);
  }

  @Test
  void aDisputeOutlastsRestartsAndRaisesTheAlarmOnceTheThirdVoterIsMarked() throws Exception {
    found(a, b, c);
    diverge(a);
    c.damageStore();
    passCheckpoint(a);
    for (Machine disputed : List.of(a, b)) {
      until(() -> disputed.probe("/health").contains("STATE DISPUTED"));
      assertThat(disputed.probe("/metrics")).contains("danger=\"disputed-state\"} 1");
      assertThat(disputed.probe("/health?serializable=true")).startsWith("200");
      assertThat(disputed.probe("/readyz")).startsWith("200");
      StatusResponse status =
          disputed.call(
              "Maintenance/Status",
              StatusRequest.getDefaultInstance(),
              StatusResponse.getDefaultInstance());
      assertThat(status.getErrorsList())
          .anyMatch(error -> error.contains("unresolved state hash mismatch"));
    }
    until(() -> Files.readString(a.dataDir.resolve("member/DISPUTED")).contains("=verified"));

    b.kill();
    a.kill();
    a.start();
    a.awaitOpen();
    c.start();
    c.awaitNotReady("unresolved state hash mismatch");
    b.start();

    b.awaitNotReady("alarm activated: CORRUPT");
    assertThat(c.dataDir.resolve("member/FORMAT")).content().contains("damage=STORE");
  }

  @Test
  void aDisputeEndsWhenTheSilentVoterReturns() throws Exception {
    found(a, b, c);
    diverge(a);
    c.kill();
    b.takeLead();
    passCheckpoint(b);
    until(() -> b.probe("/health").contains("STATE DISPUTED"));

    serve(c);

    assertThat(a.awaitEnd()).contains("a quorum of members has a different state hash");
    until(() -> b.probe("/health").startsWith("200"));
    serve(a);
    for (Machine member : List.of(a, b, c)) {
      until(() -> !Files.exists(member.dataDir.resolve("member/DISPUTED")));
    }
  }

  private void found(Machine... founders) {
    a.flags.putIfAbsent("storage-engine", "lmdb");
    machines.list(founders);
    serve(founders);
    for (Machine founder : founders) {
      founder.put("old");
      until(() -> Files.exists(founder.dataDir.resolve("member/PEERS")));
    }
  }

  private static void diverge(Machine machine) throws IOException {
    machine.kill();
    Divergence.plantIn(machine.dataDir);
    serve(machine);
  }

  private static void passCheckpoint(Machine machine) {
    MemberCore core = machine.core();
    long before = core.raft().view().hashCheckpoint().index();
    Command put =
        Command.newBuilder()
            .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("old")))
            .build();
    until(() -> {
      for (int i = 0; i < 100; i++) {
        core.raft().propose(core.loops().caller(), put, Long.MAX_VALUE);
      }
      return core.raft().view().hashCheckpoint().index() > before;
    });
  }

  private static List<Path> kept(Machine machine, String prefix) throws IOException {
    try (Stream<Path> files = Files.list(machine.dataDir.resolve("member"))) {
      return files.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
    }
  }

  private static String damaged(long id, String state) {
    return "mooring_member_damaged{member=\"%s\",state=\"%s\"} 1"
        .formatted(Long.toHexString(id), state);
  }
}
