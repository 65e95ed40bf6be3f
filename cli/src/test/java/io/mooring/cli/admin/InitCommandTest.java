package io.mooring.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.MooringMember;
import io.mooring.cli.Terminal;
import io.mooring.cli.command.UsageException;
import io.mooring.testing.Tools;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("gate")
class InitCommandTest {

  /** Nothing listens there, so the command gives up after its first attempt. */
  private final String absentFounder = "--initial-cluster=a=http://127.0.0.1:" + Tools.freePort();

  @ParameterizedTest
  @ValueSource(strings = {"--version", "-help"})
  void aRequestForTheVersionOrForHelpFoundsNothing(String flag) {
    assertThatThrownBy(() -> new Terminal().run("init --command-timeout=1ms", absentFounder, flag))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("mooring help init");
  }

  @Test
  void theTimeoutMayHaveOneDashAndAFlagWithoutEffectIsNamed() {
    Terminal terminal = new Terminal();
    assertThatThrownBy(
            () -> terminal.run("init -command-timeout 1ms --experimental-x", absentFounder))
        .hasMessageContaining("timed out: waiting for initial member a");
    assertThat(terminal.err()).contains("experimental-x is accepted but has no effect");
  }

  @Test
  void initReadsTheSettingsOfAMemberAndFoundsOnce(@TempDir Path directory) throws Exception {
    String url = "http://127.0.0.1:" + Tools.freePort();
    String settings = "initial-cluster: a=%s\ninitial-cluster-token: own\n".formatted(url);
    Path file = Files.writeString(directory.resolve("mooring.yml"), settings);
    CompletableFuture<MooringMember> starting =
        MooringMember.builder()
            .set("name", "a")
            .set("data-dir", directory.resolve("a").toString())
            .set("listen-client-urls", "http://127.0.0.1:" + Tools.freePort())
            .set("listen-peer-urls", url)
            .set("initial-advertise-peer-urls", url)
            .set("initial-cluster", "a=" + url)
            .set("initial-cluster-token", "own")
            .set("initial-cluster-state", "join")
            .startAsync();
    try {
      Terminal terminal = new Terminal();
      assertThatThrownBy(() -> terminal.run("init --initial-cluster a=" + url))
          .hasMessageContaining("a different initial-cluster-token");
      assertThat(terminal.output("init --command-timeout 2m --config-file", file.toString()))
          .matches("bootstrapped cluster [0-9a-f]+ with members a\n");
      assertThat(starting.join().isRunning()).isTrue();

      terminal.environment(Map.of("MOORING_INITIAL_CLUSTER", "a=" + url));
      assertThatThrownBy(() -> terminal.run("init")).hasMessageContainingAll("rejected", "already");
    } finally {
      if (!starting.cancel(true)) {
        starting.join().close();
      }
    }
  }
}
