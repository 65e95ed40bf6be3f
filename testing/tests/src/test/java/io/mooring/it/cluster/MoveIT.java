package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.testing.Covers;
import io.mooring.testing.Etcdctl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members that change their address, members that need several attempts to join, and a copy of a
 * member.
 */
@Tag("faults")
class MoveIT {

  private static final Duration LIMIT = Duration.ofSeconds(20);

  @TempDir Path temp;

  @Test
  @Covers("R20")
  void membersReachAMovedMemberAtItsNewAddress() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("memory"), 3)) {
      int moving = (cluster.awaitLeader() + 1) % 3;
      int through = (moving + 1) % 3;
      long id = cluster.memberId(moving);
      String before = cluster.peerUrl(moving);
      cluster.kill9(moving);
      cluster.moves(through, moving, id);
      Etcdctl ctl = new Etcdctl(List.of(cluster.clientPorts().get(through)));
      assertThat(ctl.run("put", "a", "1").lines()).containsExactly("OK");
      String members = ctl.run("member", "list").text();
      assertThat(members).contains(cluster.peerUrl(moving)).doesNotContain(before);
      cluster.restart(moving);
      cluster.awaitLeader();
      Etcdctl moved = new Etcdctl(List.of(cluster.clientPorts().get(moving)));
      assertThat(moved.run("get", "a").lines()).containsExactly("a", "1");
      // Without the moved member there is no majority now, so this proves that it takes part.
      cluster.kill9(3 - moving - through);
      cluster.awaitLeaderAmong(moving, through);
      assertThat(moved.run("put", "a", "2").lines()).containsExactly("OK");
    }
  }

  @Test
  void joiningMemberCanRestartAndNeedsNoConnectionFromTheOthers() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("lmdb"), 3)) {
      Etcdctl ctl = new Etcdctl(cluster.clientPorts());
      assertThat(ctl.run("put", "a", "1").lines()).containsExactly("OK");
      int joiner = cluster.announceLearner(0, Program.mooring("lmdb"));
      // The new member can connect to the others, but they cannot connect to it.
      cluster.net().refuse(joiner, true);
      // Without a leader it learns the members, and receives no entry.
      cluster.kill9(1);
      cluster.kill9(2);
      Awaitility.await()
          .atMost(LIMIT)
          .untilAsserted(
              () -> assertThat(cluster.status(0)).returns(0L, StatusResponse::getLeader));
      for (int attempt = 0; attempt < 3; attempt++) {
        cluster.restart(joiner);
        Awaitility.await()
            .atMost(LIMIT)
            .failFast(() -> assertThat(cluster.isAlive(joiner)).as(cluster.output(joiner)).isTrue())
            .until(() -> cluster.output(joiner).contains("connected to member"));
        assertThat(cluster.status(joiner)).isNull();
        if (attempt == 1) {
          cluster.sigterm(joiner);
        } else {
          cluster.kill9(joiner);
        }
      }
      cluster.restart(1);
      cluster.restart(2);
      cluster.restart(joiner);
      cluster.awaitLeader();
      StatusResponse status = cluster.status(joiner);
      assertThat(status).isNotNull();
      Etcdctl itself = new Etcdctl(List.of(cluster.clientPorts().get(joiner)));
      assertThat(itself.run("get", "--consistency=s", "a").lines()).containsExactly("a", "1");
    }
  }

  /**
   * The copy has the id of the original, but its address belongs to no member. The other members
   * therefore refuse it, and the message names the conflict. The copy receives no vote requests, so
   * it grants no votes, never serves clients, and exits. The original, which is in the member
   * table, continues normally.
   */
  @Test
  @Covers("F29")
  void aCopyOfAMemberTakesNoPart() throws IOException {
    List<Program> programs = Program.mixed();
    try (ServerCluster cluster = ServerCluster.start(temp, programs)) {
      Etcdctl ctl = new Etcdctl(cluster.clientPorts());
      assertThat(ctl.run("put", "a", "1").lines()).containsExactly("OK");
      int original = (cluster.awaitLeader() + 1) % 3;
      cluster.kill9(original);
      Path copied = temp.resolve("copy");
      try (Stream<Path> files = Files.walk(cluster.dataDir(original))) {
        for (Path file : files.toList()) {
          Files.copy(file, copied.resolve(cluster.dataDir(original).relativize(file).toString()));
        }
      }
      cluster.restart(original);
      int leader = cluster.awaitLeader();
      long term = term(cluster, leader);
      try (Member copy = cluster.stranger("m" + original, programs.get(original), copied)) {
        Awaitility.await()
            .atMost(LIMIT)
            .until(() -> copy.output().contains("is already connected from another process"));
        // Until it exits, several election timeouts later, the copy asks for votes and gets none.
        Awaitility.await()
            .atMost(LIMIT.multipliedBy(3))
            .failFast(() -> assertThat(copy.status()).isNull())
            .until(() ->
                copy.output()
                    .contains("is connected to another process that uses this member's ID"));
        assertThat(term(cluster, leader)).isEqualTo(term);
        assertThat(cluster.awaitLeader()).isEqualTo(leader);
        assertThat(ctl.run("put", "a", "2").lines()).containsExactly("OK");
        // Without the leader, the other two members elect one of themselves.
        cluster.kill9(leader);
        int next = cluster.awaitLeaderAmong(others(leader));
        Etcdctl rest = new Etcdctl(List.of(cluster.clientPorts().get(next)));
        assertThat(rest.run("put", "a", "3").lines()).containsExactly("OK");
        assertThat(copy.status()).isNull();
      }
    }
  }

  private static int[] others(int member) {
    return new int[] {(member + 1) % 3, (member + 2) % 3};
  }

  private static long term(ServerCluster cluster, int member) {
    StatusResponse status = cluster.status(member);
    return status == null ? -1 : status.getRaftTerm();
  }
}
