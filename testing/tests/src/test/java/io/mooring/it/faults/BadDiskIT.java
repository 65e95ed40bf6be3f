package io.mooring.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.it.cluster.MemberReads;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.it.cluster.SystemCallFaults;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * One member's log is damaged at rest, and another one's disk fails a sync. This is the short form
 * for every build; {@link DiskErrorsIT} tries all kinds of files and engines under load.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "its faults need Linux")
@Tag("gate")
class BadDiskIT {

  private static final int FAILING = 0;
  private static final int HEALTHY = 1;
  private static final int DAMAGED = 2;
  private static final long CALL_TIMEOUT_MS = 1_000;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path temp;

  @Test
  @Covers({"F15", "F18", "P24", "R29", "S2"})
  void membersWithBadDisksStopAndNameTheFile() throws Exception {
    SystemCallFaults disk = SystemCallFaults.of(temp, 1).get(0);
    List<Program> programs =
        List.of(
            disk.over(Program.mooring("lmdb")),
            Program.mooring("rocksdb"),
            Program.mooring("memory"));
    try (ServerCluster cluster = ServerCluster.start(temp, programs);
        Puts puts = new Puts(cluster, CALL_TIMEOUT_MS)) {
      write(puts, DAMAGED, "before the damage");
      cluster.sigterm(DAMAGED);
      Path file =
          FileDamage.FLIPPED_BIT.applyIn(
              cluster.dataDir(DAMAGED).resolve("member/log"), new Random(1));
      cluster.restart(DAMAGED);
      assertThat(cluster.awaitEnd(DAMAGED)).isNotZero();
      assertThat(cluster.output(DAMAGED)).contains(file.getFileName().toString());
      write(puts, FAILING, "after the damage");

      // The quorum needs the failing member now, so a write succeeds only if it acknowledges.
      disk.failSync("log/*.seg");
      Awaitility.await("the end of the member")
          .atMost(LIMIT)
          .until(() -> {
            assertThat(puts.put(HEALTHY, "unsynced", "").ok()).isFalse();
            return !cluster.isAlive(FAILING);
          });
      assertThat(disk.hits()).isOne();
      assertThat(cluster.awaitEnd(FAILING)).isEqualTo(2);
      assertThat(cluster.output(FAILING))
          .containsPattern("stopping member after a fatal error: Raft log \\w+\\.seg");

      cluster.restart(FAILING);
      RangeResponse all =
          MemberReads.ask(
              cluster.clientPorts().get(FAILING),
              CALL_TIMEOUT_MS,
              LIMIT,
              MemberReads.all(),
              RawClient.Reply::ok);
      assertThat(all.getKvsList())
          .extracting(kv -> kv.getKey().toStringUtf8())
          .contains("before the damage", "after the damage");
    }
  }

  private static void write(Puts puts, int member, String key) {
    Awaitility.await(key).atMost(LIMIT).until(() -> puts.put(member, key, "v".repeat(10_000)).ok());
  }
}
