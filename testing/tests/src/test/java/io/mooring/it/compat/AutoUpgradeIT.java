package io.mooring.it.compat;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.it.Release;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.Puts;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster that an earlier release has founded moves to initial-cluster-state auto or join, and
 * back.
 */
@Tag("releases")
class AutoUpgradeIT {

  private static final String READY = "ready to serve client requests";

  @TempDir Path temp;

  @Test
  void aLostDiskIsRecognizedAndReplacedAndThePreviousReleaseOpensTheResult() {
    Program earlier = Program.of(Release.DIALECTS, temp, "lmdb");
    try (ServerCluster cluster =
            ServerCluster.startDirect(temp, List.of(earlier, earlier, earlier));
        Puts puts = new Puts(cluster, 30_000)) {
      until(() -> puts.put(0, "key", "value").ok());
      cluster.kill9All();
      for (int member = 0; member < 3; member++) {
        cluster.becomes(member, Program.mooring("lmdb"));
        cluster.restart(member, member == 0 ? "new" : "auto");
      }
      for (int member = 0; member < 3; member++) {
        cluster.process(member).awaitOutput(READY);
      }

      cluster.kill9All();
      cluster.wipe(0);
      cluster.restart(0, "new");
      cluster.process(0).awaitOutput("cannot reach member");
      cluster.restart(1, "auto");
      assertThat(cluster.awaitEnd(0)).isOne();
      assertThat(cluster.output(0))
          .containsPattern("with (another data directory|a data directory other than)");

      cluster.restart(2, "join");
      cluster.restart(0, "join");
      cluster.process(0).awaitOutput(READY);

      cluster.kill9(0);
      cluster.becomes(0, Program.of(Release.NEWEST, temp, "lmdb"));
      cluster.restart(0, "new");
      cluster.process(0).awaitOutput(READY);
      cluster.kill9(1);
      RangeResponse read = TestCluster.retry(() -> puts.get(0, "key", false).value());
      assertThat(read.getCount()).as("read with the vote of the replacement").isOne();
    }
  }
}
