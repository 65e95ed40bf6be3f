package io.mooring.it.compat;

import static io.mooring.testing.TestCluster.retry;
import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Version;
import io.mooring.it.Release;
import io.mooring.it.cluster.KeptState;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members older than the previous release are rejected, and all data directories stay usable. */
@Tag("releases")
class UnsupportedUpgradeIT {

  private static final Release TOO_OLD = Release.READ_REPLICAS;

  private static final String ADVICE =
      "first upgrade all members to Mooring " + Version.OLDEST_PEER;
  private static final String READY = "ready to serve client requests";

  @TempDir Path temp;

  @Test
  void anUpgradeThatSkipsAReleaseIsRejectedAndThenSucceedsInTwoSteps() {
    Program present = Program.mooring("lmdb");
    try (ServerCluster cluster = ServerCluster.start(temp, Program.of(TOO_OLD, temp, "lmdb"), 3);
        Puts puts = new Puts(cluster, 30_000)) {
      until(() -> puts.put(0, "before", "value").ok());
      restartAs(cluster, 0, present);
      for (int member = 0; member < 3; member++) {
        cluster.process(member).awaitOutput(ADVICE);
      }
      until(() -> puts.put(1, "during", "value").ok());
      assertThat(cluster.output(0)).doesNotContain(READY, "connected to member");

      for (int member = 0; member < 3; member++) {
        restartAs(cluster, member, Program.of(Release.NEWEST, temp, "lmdb"));
        cluster.process(member).awaitOutput(READY);
      }
      restartAs(cluster, 0, present);
      cluster.process(0).awaitOutput(READY);
      assertThat(retry(() -> puts.value(0, "before"))).isEqualTo("value");
      assertThat(retry(() -> puts.value(0, "during"))).isEqualTo("value");
      assertThat(Set.copyOf(KeptState.ofAll(cluster))).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewMemberIsRejectedUntilItRunsThePreviousRelease(boolean olderJoins) {
    Program older = Program.of(TOO_OLD, temp, "lmdb");
    Program present = Program.mooring("lmdb");
    try (ServerCluster cluster = ServerCluster.start(temp, olderJoins ? present : older, 1);
        Puts puts = new Puts(cluster, 30_000)) {
      until(() -> puts.put(0, "key", "value").ok());
      int learner = cluster.announceLearner(0, olderJoins ? older : present);
      cluster.restart(learner);
      cluster.process(0).awaitOutput(ADVICE);
      cluster.process(learner).awaitOutput(ADVICE);
      assertThat(cluster.output(learner)).doesNotContain(READY);

      restartAs(cluster, learner, Program.of(Release.NEWEST, temp, "lmdb"));
      cluster.process(learner).awaitOutput(READY);
      cluster.promote(0, cluster.memberId(learner));
      until(() -> puts.put(0, "key", "written by both").ok());
    }
  }

  private static void restartAs(ServerCluster cluster, int member, Program program) {
    cluster.kill9(member);
    cluster.becomes(member, program);
    cluster.restart(member);
  }
}
