package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.api.testing.Volume;
import io.mooring.check.Report;
import io.mooring.sim.KeySpace;
import io.mooring.testing.RawClient.Reply;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Measures how long writes stop when the leader is killed: from the kill to the first write that
 * another member answers. Other clients work meanwhile, and their history must be linearizable. The
 * full form includes real etcd for comparison. {@code -Dleaderloss.kills=…} sets the number of
 * kills. The times are only reported; {@code LeaderChangeTest} asserts them on a simulated clock.
 */
@Tag("gate")
@Tag("full")
class LeaderLossIT {

  private static final int KILLS = Integer.getInteger("leaderloss.kills", Volume.of(1, 3));
  private static final int MEMBERS = 3;
  private static final int CLIENTS = 16;
  private static final long CALL_TIMEOUT_MS = 250;

  /**
   * A limit that even a very slow machine meets. The interesting result is the median, which the
   * test reports.
   */
  private static final long LIMIT_MS = 20_000;

  @TempDir Path temp;
  private int attempts;

  static List<String> servers() {
    return Volume.firstOrAll(List.of("mooring", "etcd"));
  }

  @ParameterizedTest
  @MethodSource("servers")
  @Covers("F2")
  void writesResumeAfterTheLeaderIsKilled(String name, TestReporter reporter) {
    Program program = name.equals("etcd") ? Program.etcd() : Program.mooring("lmdb");
    List<Long> standstills = new ArrayList<>();
    int lostVotes = 0;
    long seed = Seed.of("history.seed");
    try (ServerCluster cluster =
            ServerCluster.startDirect(temp, Collections.nCopies(MEMBERS, program));
        Workload load = Workload.start(cluster.clientPorts(), seed, CLIENTS);
        Puts puts = new Puts(cluster, CALL_TIMEOUT_MS)) {
      for (int kill = 0; kill < KILLS; kill++) {
        int leader = cluster.awaitLeader();
        awaitPut(puts, (leader + 1) % MEMBERS, "before" + kill);
        awaitPut(puts, (leader + 2) % MEMBERS, "before" + kill);
        long term = cluster.term(leader);
        cluster.kill9(leader);
        long killedNs = System.nanoTime();
        int asked = leader;
        do {
          asked = (asked + 1) % MEMBERS;
          asked = asked == leader ? (asked + 1) % MEMBERS : asked;
          assertThat(elapsedMs(killedNs)).isLessThan(LIMIT_MS);
        } while (!puts.put(asked, "after" + kill, nextValue()).ok());
        standstills.add(elapsedMs(killedNs));
        lostVotes += cluster.term(asked) == term + 1 ? 0 : 1;
        cluster.restart(leader);
        cluster.awaitLeader();
        assertThat(value(cluster, asked, "after" + kill)).startsWith("attempt");
      }
      if (name.equals("mooring")) {
        load.awaitAnswers(CLIENTS);
        Report report = load.judge();
        reporter.publishEntry("history", report.toString());
        assertThat(report.problems()).as("-Dhistory.seed=%d %s", seed, report).isEmpty();
      }
    }
    Collections.sort(standstills);
    reporter.publishEntry(
        name + ", ms from kill to write",
        standstills + ", " + lostVotes + " times after more than one vote");
  }

  /** A proxy closes all connections of the leader, again and again, and accepts new ones. */
  @Test
  @Covers({"P23", "R15"})
  void aLeaderWhoseConnectionsAreClosedKeepsItsTerm() {
    Program program = Program.mooring("lmdb", Program.STEADY_LEADER);
    try (ServerCluster cluster = ServerCluster.start(temp, program, MEMBERS);
        Puts puts = new Puts(cluster, 10 * CALL_TIMEOUT_MS)) {
      int leader = cluster.awaitLeader();
      long term = cluster.term(leader);
      for (int i = 0; i < 20; i++) {
        cluster.net().reset(leader);
        awaitPut(puts, (leader + 1 + i % 2) % MEMBERS, "closed" + i);
      }
      assertThat(cluster.awaitLeader()).isEqualTo(leader);
      assertThat(cluster.term(leader)).isEqualTo(term);
    }
  }

  private static String value(ServerCluster cluster, int member, String key) {
    RangeResponse found =
        MemberReads.ask(
            cluster.clientPorts().get(member),
            LIMIT_MS,
            Duration.ofMillis(2 * LIMIT_MS),
            RangeRequest.newBuilder().setKey(KeySpace.bytes(key)),
            Reply::ok);
    return found.getKvs(0).getValue().toStringUtf8();
  }

  /** The check of the history takes a value that was written twice for a defect. */
  private String nextValue() {
    return "attempt" + attempts++;
  }

  private void awaitPut(Puts puts, int member, String key) {
    long startNs = System.nanoTime();
    while (!puts.put(member, key, nextValue()).ok()) {
      assertThat(elapsedMs(startNs)).isLessThan(LIMIT_MS);
    }
  }

  private static long elapsedMs(long sinceNs) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNs);
  }
}
