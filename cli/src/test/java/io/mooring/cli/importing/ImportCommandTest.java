package io.mooring.cli.importing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImportCommandTest {

  private final Terminal terminal = new Terminal();

  @Test
  void aSourceThatDoesNotAnswerIsAnErrorAtTheStart() throws IOException {
    String source = freeAddress();
    assertThatThrownBy(() -> terminal.run("import", "--endpoints", source, "--to", "127.0.0.1:1"))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(source);
    assertThat(terminal.out()).isEmpty();
  }

  @Test
  void optionsThatTheTargetDoesNotUseAreNamed() throws IOException {
    String command =
        "import --endpoints %s --to %s --to-cert a --to-key b --to-password c"
            .formatted(freeAddress(), freeAddress());
    assertThatThrownBy(() -> terminal.run(command)).isInstanceOf(StartupException.class);
    assertThat(terminal.ignoredOptions()).containsExactly("--to-cert", "--to-key", "--to-password");
  }

  @Test
  @Tag("gate")
  void theCutoverFailsUntilUsersAndRolesMatch(@TempDir Path a, @TempDir Path b) {
    try (TestNode source = TestNode.start(a, "memory", "--bcrypt-cost", "4");
        TestNode target = TestNode.start(b, "memory", "--bcrypt-cost", "4")) {
      String onSource = "--endpoints=127.0.0.1:" + source.clientPort();
      String onTarget = "--endpoints=127.0.0.1:" + target.clientPort();
      String cutover = "import " + onSource + " --to 127.0.0.1:" + target.clientPort();
      terminal.stoppingImmediately();
      for (String side : List.of(onSource, onTarget)) {
        terminal.output("role add shop", side);
        terminal.output("role grant-permission shop read /pay", side);
        terminal.output("user add ann:old", side);
      }

      // One change on each side leaves the auth revisions equal.
      terminal.output("role revoke-permission shop /pay", onSource);
      terminal.output("user grant-role ann shop", onTarget);
      assertThatThrownBy(() -> terminal.run(cutover))
          .hasMessageContainingAll("user ann has different", "role shop has different");
      assertThat(terminal.out()).doesNotContain("start the clients");

      terminal.output("role revoke-permission shop /pay", onTarget);
      terminal.output("user grant-role ann shop", onSource);
      assertThat(terminal.output(cutover)).contains("start the clients").doesNotContain("differ");

      terminal
          .input("new\n".getBytes(UTF_8))
          .output("user passwd ann --interactive=false", onSource);
      assertThatThrownBy(() -> terminal.run(cutover)).hasMessageContaining("a password may have");
      assertThat(terminal.output(cutover, "--allow-auth-differences"))
          .contains("a password may have", "start the clients");
    }
  }

  private static String freeAddress() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + free.getLocalPort();
    }
  }
}
