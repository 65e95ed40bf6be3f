package io.mooring.member;

import static io.mooring.member.Machines.serve;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.testing.Covers;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.member.Machines.Machine;
import io.mooring.membership.JoiningMember;
import io.mooring.net.tls.TlsConfig;
import io.mooring.peer.JoiningMemberNetwork;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real members with {@code --initial-cluster-state auto}. */
@Tag("gate")
@SuppressWarnings("NullAway.Init") // set before each test
class AutoClusterTest {

  private Machines machines;
  private Machine a;
  private Machine b;
  private Machine c;

  @BeforeEach
  void prepare(@TempDir Path directory) {
    machines = new Machines(directory).flag("initial-cluster-state", "auto");
    machines.flag("heartbeat-interval", "30").flag("election-timeout", "300");
    a = machines.add("a");
    b = machines.add("b");
    c = machines.add("c");
    machines.list(a, b, c);
  }

  @AfterEach
  void stop() {
    machines.close();
  }

  private static void awaitVoters(Machine... voters) {
    List<Long> ids = Stream.of(voters).map(Machine::id).sorted(Long::compareUnsigned).toList();
    for (Machine voter : voters) {
      until(() -> voter.members().stream().map(Member::getID).toList().equals(ids));
      until(() -> voter.members().stream().noneMatch(Member::getIsLearner));
    }
  }

  @Test
  @Covers({"R31", "P5"})
  void foundingNeedsAllAndAnEmptiedMemberWaitsForAMajority() throws Exception {
    a.start();
    b.start();
    a.awaitNotReady("waiting for initial members c \\(no response");
    assertThat(a.probe("/livez")).isEqualTo("200 ok\n");
    c.flags.put("initial-cluster-token", "another");
    c.start();
    a.awaitNotReady("c \\(its name, initial-cluster, initial-cluster-token");
    c.kill();
    c.flags.clear();
    serve(c);
    a.awaitServing();
    b.awaitServing();

    c.kill();
    a.put("paid");
    b.kill();
    long oldId = a.id();
    Path oldDisk = a.loseDisk();
    a.start();
    c.start();
    a.awaitNotReady("to have a leader.*If quorum is permanently lost");
    serve(b);
    a.awaitServing();
    assertThat(a.id()).isNotEqualTo(oldId);
    assertThat(a.probe("/readyz")).isEqualTo("200 ok\n");
    assertThat(a.keys()).containsExactly("paid");
    awaitVoters(a, b, c);

    Path newDisk = a.loseDisk();
    Files.move(oldDisk, a.dataDir);
    a.start();
    assertThat(a.awaitEnd()).contains("permanently removed");
    assertThat(a.dataDir.resolve("member/FORMAT")).exists();
    a.putBack(newDisk);
    serve(a);
    awaitVoters(a, b, c);
  }

  @Test
  @Covers("R31")
  void afterTwoLostDisksAllWaitUntilTheSurvivorIsForced() {
    serve(a, b, c);
    a.put("old");
    assertThat(c.keys()).containsExactly("old");
    long clusterId = c.clusterId();
    c.kill();
    a.loseDisk();
    b.loseDisk();
    a.start();
    b.start();
    a.awaitNotReady("waiting for initial members c");
    c.start();
    a.awaitNotReady("to have a leader");
    b.awaitNotReady("to have a leader");

    c.kill();
    c.flags.put("force-new-cluster", "true");
    serve(c);
    a.awaitServing();
    b.awaitServing();
    awaitVoters(a, b, c);
    assertThat(a.clusterId()).isEqualTo(clusterId);
    assertThat(b.keys()).containsExactly("old");
  }

  @Test
  @Covers({"R31", "R33"})
  void growsFromOneToThreeToFiveUnderLoadAndOutlivesItsFounders() {
    a.flags.put("initial-cluster-state", "new");
    a.flags.put("initial-cluster", "a=" + a.peerUrl);
    serve(a);
    b.start();
    b.awaitNotReady("the leader is not running with initial-cluster-state auto");
    a.kill();
    a.flags.clear();
    serve(a);

    List<String> written = new CopyOnWriteArrayList<>();
    AtomicBoolean writing = new AtomicBoolean(true);
    CompletableFuture<Void> load =
        CompletableFuture.runAsync(
            () -> {
              while (writing.get()) {
                String key = "key-" + written.size();
                a.put(key);
                written.add(key);
              }
            },
            task -> new Thread(task).start());
    Machine d = machines.add("d");
    Machine e = machines.add("e");
    try {
      serve(c);
      b.awaitServing();
      awaitVoters(a, b, c);
      serve(d, e);
      awaitVoters(a, b, c, d, e);
    } finally {
      writing.set(false);
      load.join();
    }
    assertThat(e.keys()).isNotEmpty().containsExactlyInAnyOrderElementsOf(written);

    List.of(a, b, c).forEach(Machine::loseDisk);
    List.of(a, b, c).forEach(Machine::start);
    a.awaitNotReady("waiting for cluster " + Long.toHexString(e.clusterId()));
  }

  @Test
  @Covers({"R32", "R33"})
  void aReplacementOutlastsASlowSnapshotAndTheDeathOfTheLeader() throws Exception {
    machines.flag("snapshot-send-rate-bytes", "1048576");
    serve(a, b, c);
    for (int i = 0; i < 6; i++) {
      a.put("key-" + i, 1 << 20);
    }
    until(() -> Stream.of(a, b, c).anyMatch(Machine::leads));
    Machine emptied = Stream.of(a, b, c).filter(it -> !it.leads()).findFirst().orElseThrow();
    List<Machine> others = Stream.of(a, b, c).filter(it -> !it.equals(emptied)).toList();
    emptied.loseDisk();
    emptied.start();
    emptied.awaitOpen();
    Machine leader = others.get(0).leads() ? others.get(0) : others.get(1);
    assertThat(leader.members()).filteredOn(Member::getIsLearner).hasSize(1);
    leader.kill();

    emptied.kill();
    emptied.start();
    emptied.awaitNotReady("failed");
    assertThat(emptied.serves()).isFalse();
    serve(leader);
    emptied.awaitServing();
    awaitVoters(a, b, c);
    assertThat(emptied.keys()).hasSize(6);
  }

  @Test
  @Covers("R32")
  void aStrayProcessWithCopiedSettingsReplacesNoMemberThatRestarts() {
    serve(a, b, c);
    long id = c.id();
    c.kill();
    Machine stray = machines.add("stray");
    stray.flags.put("name", "c");
    stray.flags.put("initial-advertise-peer-urls", c.peerUrl);
    stray.start();
    stray.awaitNotReady("cannot reach itself at its peer URL " + c.peerUrl);
    serve(c);
    assertThat(c.id()).isEqualTo(id);
    awaitVoters(a, b, c);
  }

  /** The request is that of a stray copy whose own hosts file maps the member's name to itself. */
  @Test
  @Covers("R32")
  void theLeaderRemovesNoMemberForANewcomerThatItDoesNotFindAtThePeerUrl() {
    serve(a, b, c);
    long id = c.id();
    JoinRequest request =
        JoinRequest.newBuilder()
            .setClusterId(c.clusterId())
            .setTokenDigest(JoiningMember.tokenDigest("etcd-cluster"))
            .setMember(
                Member.newBuilder()
                    .setID(MemberIds.automatic(1))
                    .setName("c")
                    .addPeerURLs(c.peerUrl))
            .build();
    c.kill();
    Vertx vertx = Vertx.vertx(VertxLoop.options());
    try {
      VertxLoop loop = new VertxLoop(vertx.getOrCreateContext());
      long timeoutNs = TimeUnit.SECONDS.toNanos(20);
      JoiningMemberNetwork stray =
          new JoiningMemberNetwork(loop, MemberTls.read(TlsConfig.NONE), timeoutNs);
      until(() -> {
        String leaderUrl = (a.leads() ? a : b).peerUrl;
        Promise<JoinResponse> answer = loop.promise();
        loop.execute(() -> stray.join(leaderUrl, request, timeoutNs).onComplete(answer));
        String obstacle = answer.future().await().getFailureReason();
        assertThat(obstacle).isNotEmpty();
        return obstacle.contains("cannot reach this member at " + c.peerUrl);
      });
    } finally {
      vertx.close().await();
    }
    serve(c);
    assertThat(c.id()).isEqualTo(id);
    awaitVoters(a, b, c);
  }

  @Test
  @Covers("R31")
  void anEmptyFounderThatHasMetTheClusterRemembersItAndTellsTheOthers() {
    Machine d = machines.add("d");
    serve(a, b, c);
    serve(d);
    String cluster = "cluster " + Long.toHexString(d.clusterId());
    List.of(a, b, c).forEach(Machine::loseDisk);
    c.start();
    c.awaitNotReady("waiting for " + cluster);
    d.kill();
    c.kill();

    List.of(a, b, c).forEach(Machine::start);
    a.awaitNotReady("waiting for the members of " + cluster + ", none of which is responding");
    b.awaitNotReady("waiting for the members of " + cluster + ", none of which is responding");
  }

  @Test
  @Covers({"R31", "P5"})
  void emptiedFoundersJoinARecoveredMemberThatIsNoFounder() {
    Machine d = machines.add("d");
    serve(a, b, c);
    serve(d);
    d.put("old");
    long clusterId = d.clusterId();
    List.of(a, b, c).forEach(Machine::loseDisk);
    d.kill();
    d.flags.put("force-new-cluster", "true");
    serve(d);
    d.kill();
    d.flags.clear();
    serve(d);

    serve(a, b, c);
    assertThat(a.clusterId()).isEqualTo(clusterId);
    assertThat(a.keys()).containsExactly("old");
    awaitVoters(a, b, c, d);
  }

  @Test
  @Covers("R31")
  void aRecoveredMemberCallsAFormerPeerThatReachesNoFounder() {
    Machine d = machines.add("d");
    Machine e = machines.add("e");
    serve(a, b, c);
    serve(d, e);
    d.put("old");
    List.of(a, b, c, d).forEach(Machine::kill);
    e.loseDisk();
    d.flags.put("force-new-cluster", "true");
    serve(d);
    serve(e);
    assertThat(e.keys()).containsExactly("old");
  }

  @Test
  @Covers("R32")
  void theOperatorHasTheLastWord() {
    serve(a, b, c);
    Machine d = machines.add("d");
    d.flags.put("initial-cluster-token", "another");
    d.start();
    d.awaitNotReady("the leader has a different initial-cluster-token");
    d.kill();
    d.flags.clear();

    d.flags.put("election-timeout", "3000"); // it asks to vote after ten of them
    d.start();
    d.awaitOpen();
    a.keys(); // so that it has applied the addition
    a.removeMember(
        a.members().stream().filter(Member::getIsLearner).findAny().orElseThrow().getID());
    assertThat(d.awaitEnd()).contains("restart it to join as a new member");
    assertThat(d.dataDir.resolve("member").toFile().list()).containsExactly("MET-CLUSTER");

    d.flags.clear();
    a.addMember(d, true);
    serve(d);
    assertThat(d.members()).filteredOn(Member::getIsLearner).hasSize(1);

    a.removeMember(c.id());
    assertThat(c.awaitEnd()).contains("permanently removed");
    c.start();
    assertThat(c.awaitEnd()).contains("permanently removed");
    assertThat(c.dataDir.resolve("member/FORMAT")).exists();
  }
}
