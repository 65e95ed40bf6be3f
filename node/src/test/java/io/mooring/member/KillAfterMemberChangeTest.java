package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No entry follows the change, so no later append stores its commit. */
@Tag("gate")
class KillAfterMemberChangeTest {

  @ParameterizedTest
  @ValueSource(strings = {"memory", "lmdb", "rocksdb"})
  @Covers("R18")
  void theLastOfTwoMembersServesAlone(String engine, @TempDir Path directory) {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.flags().put("storage-engine", engine);
      cluster.found("a", "b");
      cluster.put("a", "key");
      cluster.remove(cluster.id("b"), "a");
      cluster.all().forEach(cluster::kill);

      cluster.start("a");

      assertThat(cluster.members("a")).hasSize(1);
      assertThat(cluster.keys("a")).containsExactly("key");
    }
  }
}
