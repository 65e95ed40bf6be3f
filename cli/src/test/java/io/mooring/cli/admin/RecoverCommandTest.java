package io.mooring.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("gate")
class RecoverCommandTest {

  @TempDir Path directory;

  private final Terminal terminal = new Terminal();

  static Stream<String> engines() {
    return TestNode.engines();
  }

  @ParameterizedTest
  @MethodSource("engines")
  void showsASurvivorAndRecoversItOnlyWhenItIsNamed(String engine) {
    try (TestNode node = TestNode.start(directory, engine, "--name=a")) {
      terminal.output("put key value", endpoint(node));
      terminal.output("member add lost --peer-urls http://127.0.0.1:1", endpoint(node));
      assertThatThrownBy(() -> recover("--confirm=a")).hasMessageContaining("in use");
    }
    String shown = recover();
    assertThat(shown)
        .containsPattern("member +a \\(\\w+\\)\n")
        .containsPattern("log +term 2, index \\d+\nrevision +2\n")
        .doesNotContain("none")
        .contains("add --confirm a");
    assertThatThrownBy(() -> recover("--confirm=b"))
        .hasMessageContaining("belongs to member a, not b");
    assertThat(recover()).isEqualTo(shown);

    terminal.environment(
        Map.of(
            "MOORING_DATA_DIR",
            directory.toString(),
            "MOORING_STORAGE_ENGINE",
            "rocksdb",
            "MOORING_ENGINE_OPTION",
            "cache-bytes=64MiB"));
    assertThat(terminal.output("recover --confirm a")).contains("a is now a single-member cluster");
    assertThat(recover("--confirm=a")).containsPattern("other members +none");
    assertThat(directory.resolve("member/FORMER-PEERS")).content().contains("http://127.0.0.1:1");
    try (TestNode node = TestNode.start(directory, engine, "--name=a")) {
      terminal.output("put other value", endpoint(node));
      assertThat(terminal.output("get key", endpoint(node))).contains("value");
    }
  }

  /** A copy of a running member is what a crash leaves, and this engine has saved nothing yet. */
  @Test
  void theRevisionIncludesWhatOnlyTheLogHas(@TempDir Path running) throws IOException {
    try (TestNode node = TestNode.start(running, "memory")) {
      terminal.output("put a 1", endpoint(node));
      terminal.output("put b 1", endpoint(node));
      terminal.output("del a", endpoint(node));
      try (Stream<Path> files = Files.walk(running.resolve("member"))) {
        for (Path file : files.filter(it -> !it.toString().endsWith(".tmp")).toList()) {
          Files.copy(file, directory.resolve(running.relativize(file)));
        }
      }
    }
    assertThat(recover()).containsPattern("revision +4\n");
  }

  @Test
  void aDirectoryWithoutAMemberIsRefusedAndLeftAlone() {
    assertThatThrownBy(() -> recover("--confirm=a"))
        .hasMessageContaining("contains no member data");
    assertThat(directory).isEmptyDirectory();
  }

  private String recover(String... more) {
    return terminal.output("recover --data-dir " + directory, more);
  }

  private static String endpoint(TestNode node) {
    return "--endpoints=127.0.0.1:" + node.clientPort();
  }
}
