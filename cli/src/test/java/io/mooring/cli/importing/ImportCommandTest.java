package io.mooring.cli.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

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

  private static String freeAddress() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + free.getLocalPort();
    }
  }
}
