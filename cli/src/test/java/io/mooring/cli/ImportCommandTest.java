package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ImportCommandTest {

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  private int run(String... words) {
    return ImportCommand.run(List.of(words), Map.of(), () -> false, new PrintStream(printed, true));
  }

  @Test
  void theTargetMustBeNamed() {
    assertThatThrownBy(() -> run("--endpoints", "127.0.0.1:2379"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("import needs --to TARGET");
    assertThatThrownBy(() -> run("--from", "127.0.0.1:2379"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("unknown flag --from");
  }

  @Test
  void aSourceThatDoesNotAnswerIsAnErrorAtTheStart() throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    String source = "127.0.0.1:" + port;
    assertThatThrownBy(() -> run("--endpoints", source, "--to", "127.0.0.1:1"))
        .isInstanceOf(StartException.class)
        .hasMessageContaining(source);
    assertThat(printed.size()).isZero();
  }
}
