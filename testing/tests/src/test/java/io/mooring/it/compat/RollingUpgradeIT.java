package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Seed;
import io.mooring.check.Report;
import io.mooring.it.Release;
import io.mooring.it.cluster.KeptState;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.cluster.Workload;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members of this build work in one cluster with those of the previous release. */
@Tag("gate")
@Tag("releases")
class RollingUpgradeIT {

  private static final int CLIENTS = 8;
  private static final int ANSWERS = 150;
  private static final String NO_HELD_LOG = "--max-held-log-bytes=0";

  @TempDir Path temp;

  /** One member at a time, as docs/operate/upgrades.md describes, and then back. */
  @Test
  void clientsKeepWritingWhileMembersChangeTheirVersion(TestReporter reporter) {
    List<Program> previous =
        Stream.of("lmdb", "rocksdb", "memory")
            .map(engine -> Program.of(Release.NEWEST, temp, engine))
            .toList();
    long seed = Seed.of("history.seed");
    try (ServerCluster cluster = ServerCluster.start(temp, previous)) {
      try (Workload load = Workload.start(cluster.clientPorts(), seed, CLIENTS);
          RenewingInstances instances = new RenewingInstances(cluster, 100)) {
        for (boolean isUpgrade : List.of(true, false)) {
          List<Program> next = isUpgrade ? Program.mixed() : previous;
          for (int member = 0; member < next.size(); member++) {
            load.awaitAnswers(ANSWERS);
            cluster.sigterm(member);
            cluster.becomes(member, next.get(member));
            cluster.restart(member);
            // Each version leads members of the other one, for a while.
            cluster.makeLeader(member);
            instances.renewAll();
            if (isUpgrade) { // so the rollback begins with delegated leases
              for (int upgraded = 0; upgraded <= member; upgraded++) {
                instances.awaitLocalRenewal(upgraded, member);
              }
            }
          }
        }
        instances.deregisterAll();
        load.awaitAnswers(ANSWERS);
        Report report = load.judge();
        reporter.publishEntry("upgrade and back", report.toString());
        assertThat(report.problems()).as("-Dhistory.seed=%d %s", seed, report).isEmpty();
      }
      assertThat(Set.copyOf(KeptState.ofAll(cluster))).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachVersionLoadsTheSnapshotOfTheOther(boolean previousSends) {
    Program previous = Program.of(Release.NEWEST, temp, "lmdb", NO_HELD_LOG);
    Program present = Program.mooring("lmdb", NO_HELD_LOG);
    Program sender = previousSends ? previous : present;
    List<Program> programs = List.of(sender, sender, previousSends ? present : previous);
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        Puts puts = new Puts(cluster, 30_000)) {
      cluster.awaitLeader();
      cluster.sigterm(2);
      puts.outgrowLog(cluster.awaitLeaderAmong(0, 1));
      cluster.restart(2);
      Awaitility.await().until(() -> cluster.output(2).contains("installed the Raft snapshot"));
      assertThat(Set.copyOf(KeptState.ofAll(cluster))).hasSize(1);
    }
  }

  /** Only a leader of this build delegates leases, and only to members of this build. */
  @Test
  @Covers({"P18", "G2", "G3"})
  void instancesKeepRenewingUnderALeaderOfEitherVersion() {
    Program previous = Program.of(Release.NEWEST, temp, "lmdb", Program.STEADY_LEADER);
    Program present = Program.mooring("lmdb", Program.STEADY_LEADER);
    try (ServerCluster cluster = ServerCluster.start(temp, List.of(previous, present, present))) {
      cluster.makeLeader(1);
      try (RenewingInstances instances = new RenewingInstances(cluster, 10)) {
        instances.awaitLocalRenewal(2, 1);
        instances.outliveCrashedInstance();

        cluster.makeLeader(0);
        instances.outliveCrashedInstance();
        assertThat(instances.isRenewedLocally(2, 0)).isFalse();
      }
    }
  }

  @Test
  void eachVersionForwardsRenewalsAndReadsToTheOther() {
    Program present = Program.mooring("lmdb");
    List<Program> programs = List.of(Program.of(Release.NEWEST, temp, "lmdb"), present, present);
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        Puts puts = new Puts(cluster, 30_000)) {
      for (int leader : List.of(0, 1)) {
        cluster.makeLeader(leader);
        for (int member = 0; member < programs.size(); member++) {
          try (RawClient client = new RawClient(cluster.clientPorts().get(member), 30_000)) {
            LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
            LeaseGrantResponse lease =
                client
                    .call(
                        "etcdserverpb.Lease/LeaseGrant",
                        grant,
                        LeaseGrantResponse.getDefaultInstance())
                    .value();
            assertThat(client.keepAlive(lease.getID()).getTTL()).isEqualTo(600);
            String value = "after lease " + lease.getID();
            assertThat(puts.put(leader, "key", value).ok()).isTrue();
            assertThat(puts.value(member, "key")).isEqualTo(value);
          }
        }
      }
    }
  }
}
