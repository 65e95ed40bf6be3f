package io.mooring.member.datadir;

import static io.mooring.testing.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.DataFiles;
import io.mooring.testing.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * {@link DataFile} names all that members write. {@link TestCluster} checks that after each test.
 */
class DataFileTest {

  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void aRunningMemberHasOnlyListedEntries(String engine) {
    try (TestCluster cluster = new TestCluster(directory)) {
      cluster.flags().put("storage-engine", engine);
      cluster.found("a");
      Path root = directory.resolve("a");
      until(() -> Files.exists(DataFile.PEERS.in(root)));
      assertThat(List.of(DataFile.LOCK, DataFile.FORMAT, DataFile.LOG, DataFile.CURRENT))
          .allMatch(file -> Files.exists(file.in(root)));
      assertThat(DataFiles.unlisted(root)).isEmpty();
    }
  }

  @Test
  void anEntryWithoutANameIsFound() throws IOException {
    Files.createDirectories(directory.resolve("member/engine-2"));
    Files.createFile(directory.resolve("member/CURRENT.tmp"));
    Files.createFile(directory.resolve("member/NEW"));
    assertThat(DataFiles.unlisted(directory)).containsExactly("member/NEW");
  }
}
