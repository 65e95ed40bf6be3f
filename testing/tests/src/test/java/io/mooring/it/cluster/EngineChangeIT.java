package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.check.Report;
import java.nio.file.Path;
import java.util.function.ObjIntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;

/** A cluster changes from one storage engine to another under load, one member at a time. */
class EngineChangeIT {

  private static final int MEMBERS = 3;
  private static final int CLIENTS = 8;
  private static final int ANSWERS = 150;

  @TempDir Path temp;

  @Test
  @Covers("F24")
  @Tag("gate")
  @Tag("full")
  void aRollingRestartChangesTheEngineWithoutEffectOnClients(TestReporter reporter) {
    changeEachMember(EngineChangeIT::restart, reporter);
  }

  @Test
  @Tag("faults")
  void replacingTheMembersChangesTheEngineWithoutEffectOnClients(TestReporter reporter) {
    changeEachMember(EngineChangeIT::replace, reporter);
  }

  private void changeEachMember(ObjIntConsumer<ServerCluster> change, TestReporter reporter) {
    long seed = Seed.of("history.seed");
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("lmdb"), MEMBERS);
        Workload load = Workload.start(cluster.clientPorts(), seed, CLIENTS)) {
      for (int member = 0; member < MEMBERS; member++) {
        load.awaitAnswers(ANSWERS);
        cluster.awaitLeader();
        change.accept(cluster, member);
      }
      load.awaitAnswers(ANSWERS);
      Report report = load.judge();
      reporter.publishEntry("lmdb to rocksdb", report.toString());
      assertThat(report.problems()).as("-Dhistory.seed=%d %s", seed, report).isEmpty();
    }
  }

  private static void restart(ServerCluster cluster, int member) {
    long id = cluster.memberId(member);
    cluster.sigterm(member);
    cluster.becomes(member, Program.mooring("rocksdb"));
    cluster.restart(member);
    cluster.awaitLeader();
    assertThat(cluster.memberId(member)).isEqualTo(id);
    assertThat(cluster.dataDir(member).resolve("FORMAT")).content().contains("engine=rocksdb");
  }

  /** Replaces a member in the way that docs/operate/cluster.md describes. */
  private static void replace(ServerCluster cluster, int member) {
    long id = cluster.memberId(member);
    int through = (member + 1) % MEMBERS;
    cluster.remove(through, id);
    assertThat(cluster.awaitEnd(member)).as("a removed member ends by itself").isZero();
    cluster.wipe(member);
    cluster.becomes(member, Program.mooring("rocksdb"));
    cluster.announce(through, member);
    cluster.restart(member);
    cluster.awaitLeader();
    assertThat(cluster.memberId(member)).isNotEqualTo(id);
  }
}
