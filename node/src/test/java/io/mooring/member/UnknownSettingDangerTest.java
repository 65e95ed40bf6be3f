package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.MetricsPage;
import io.mooring.testing.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member that is allowed to ignore a misspelt setting serves, and reports a danger. */
@Tag("gate")
class UnknownSettingDangerTest {

  private static final String METRIC = "mooring_danger{danger=\"unknown-setting\"} ";

  @TempDir Path directory;

  private TestNode start(String settings) throws Exception {
    Path file = Files.writeString(directory.resolve("mooring.yml"), settings);
    return TestNode.start(
        directory.resolve("data"), "memory", "--config-file=" + file, "--allow-unknown-settings");
  }

  @Test
  void theDangerLastsUntilAStartWithTheRightName() throws Exception {
    try (TestNode node = start("max_txn_ops: 5\nhunter2: x\n")) {
      assertThat(MetricsPage.get(node.clientPort(), "/metrics")).contains(METRIC + 1);
      assertThat(MetricsPage.get(node.clientPort(), "/console/api/members"))
          .contains("Did you mean max-txn-ops?")
          .doesNotContain("hunter2");
    }
    try (TestNode node = start("max-txn-ops: 5\n")) {
      assertThat(MetricsPage.get(node.clientPort(), "/metrics")).contains(METRIC + 0);
    }
  }
}
