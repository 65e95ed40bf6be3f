package io.mooring.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No entry follows the removal, so no later append stores its commit. */
@Tag("gate")
class KillAfterRemovalIT {

  @ParameterizedTest
  @ValueSource(strings = {"memory", "lmdb", "rocksdb"})
  @Covers("R18")
  void theLastOfTwoMembersLeadsAlone(String engine, @TempDir Path directory) {
    Program program =
        Program.mooring(engine, Program.STEADY_LEADER, "--strict-reconfig-check=false");
    try (ServerCluster cluster = ServerCluster.startDirect(directory, List.of(program, program))) {
      int stays = cluster.awaitLeader();
      int leaves = 1 - stays;
      cluster.remove(stays, cluster.memberId(leaves));
      cluster.kill9(stays);
      cluster.kill9(leaves);

      cluster.restart(stays);

      assertThat(cluster.awaitLeader()).isEqualTo(stays);
    }
  }
}
