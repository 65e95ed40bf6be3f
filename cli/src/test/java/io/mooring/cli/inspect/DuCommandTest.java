package io.mooring.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("gate")
class DuCommandTest {

  private static final String KIB = "x".repeat(1024);

  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  void itRanksChildrenByLiveAndHistoryBytes(String engine) {
    try (TestNode node = TestNode.start(directory, engine)) {
      Terminal terminal = terminal(node);
      terminal.output("put /many/a", "1");
      terminal.output("put /many/b/c", "2");
      terminal.output("put /large", KIB.repeat(10));
      for (int i = 0; i < 3; i++) {
        terminal.output("put /queue/job", KIB.repeat(10));
      }
      terminal.output("del /queue/job");

      assertThat(terminal.output("du"))
          .isEqualTo(
              """
              PREFIX OR KEY  KEYS  LIVE      HISTORY
              /queue/        0     0 B       30.1 KiB
              /large         1     10.0 KiB  0 B
              /many/         2     54 B      0 B
              (total)        3     10.1 KiB  30.1 KiB
              """);
      assertThat(terminal.output("du /many/ --limit 1"))
          .containsPattern("/many/b/ +1 +29 B +0 B\n\\(others\\) +1 +25 B");
      assertThat(terminal.output("du /large -w json").lines())
          .containsExactly(
              "{\"key\":\"/large\",\"keys\":1,\"live_bytes\":10263,\"history_bytes\":0}",
              "{\"total\":true,\"keys\":1,\"live_bytes\":10263,\"history_bytes\":0}");

      terminal.output("compact current");
      assertThat(terminal.output("du /queue/")).containsPattern("\\(total\\) +0 +0 B +0 B");
    }
  }

  @Test
  void aUserSeesOnlyReadableKeys() {
    try (TestNode node = TestNode.start(directory, "memory", "--bcrypt-cost=4")) {
      Terminal terminal = terminal(node);
      for (String key : List.of("/app/own/\033[2J", "/app/secret", "/other/a")) {
        terminal.output("put", key, "1");
        terminal.output("put", key, "2");
      }
      JsonObject own = new JsonObject(terminal.output("du /app/own/ -w json").split("\n", -1)[1]);
      terminal.output("user add root:pw");
      terminal.output("user grant-role root root");
      terminal.output("user add ann:pw");
      terminal.output("role add own");
      terminal.output("role grant-permission own read /app/own/ --prefix");
      terminal.output("user grant-role ann own");
      terminal.output("auth enable --user root:pw");

      assertThat(terminal.output("du -w json --user ann:pw").lines().map(JsonObject::new))
          .hasSize(2)
          .endsWith(own);
      assertThat(terminal.output("du /app/ --user ann:pw")).doesNotContain("secret");
      assertThat(terminal.output("du /app/own/ --user ann:pw")).contains("\"/app/own/\\x1b[2J\"");
      assertThatThrownBy(() -> terminal.run("du")).hasMessageContaining("requires --user");
    }
  }

  private static Terminal terminal(TestNode node) {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + node.clientPort()));
  }
}
