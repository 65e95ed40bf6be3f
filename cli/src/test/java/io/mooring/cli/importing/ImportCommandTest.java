package io.mooring.cli.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartException;
import io.mooring.cli.Terminal;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class ImportCommandTest {

  private final Terminal terminal = new Terminal();

  @Test
  void aSourceThatDoesNotAnswerIsAnErrorAtTheStart() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    String source = "127.0.0.1:" + port;
    assertThatThrownBy(() -> terminal.run("import", "--endpoints", source, "--to", "127.0.0.1:1"))
        .isInstanceOf(StartException.class)
        .hasMessageContaining(source);
    assertThat(terminal.out()).isEmpty();
  }
}
