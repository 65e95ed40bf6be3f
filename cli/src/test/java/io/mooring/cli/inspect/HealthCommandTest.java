package io.mooring.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.cli.command.UsageException;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HealthCommandTest {

  private final Terminal terminal = new Terminal();
  private HttpServer member;
  private String url;

  @BeforeEach
  void start() throws IOException {
    member = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    answer("/health", 200, "{\"health\":\"true\"}");
    answer("/readyz", 503, "[-]linearizable_read failed\n");
    member.start();
    url = "http://127.0.0.1:" + member.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    member.stop(0);
  }

  private void answer(String path, int status, String text) {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    member.createContext(
        path,
        exchange -> {
          exchange.sendResponseHeaders(status, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
  }

  private int run(String... words) {
    return terminal.run("health", words);
  }

  @Test
  void theExitCodeFollowsTheAnswer() {
    assertThat(run(url)).isZero();
    assertThat(run(url + "/readyz")).isEqualTo(1);
    assertThat(terminal.out().lines())
        .containsExactly("{\"health\":\"true\"}", "[-]linearizable_read failed");
  }

  @Test
  void errorsNameTheAddress() {
    member.stop(0);
    assertThatThrownBy(() -> run(url))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(url + "/health is unreachable: Connection refused");
    assertThatThrownBy(() -> run("ftp://localhost"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("must be http://HOST:PORT");
    assertThatThrownBy(() -> run("http://localhost:port/health"))
        .isInstanceOf(UsageException.class)
        .hasMessageContainingAll("http://localhost:", "must be http://HOST:PORT");
  }

  @Test
  void everyEndpointIsChecked() {
    String closed = "127.0.0.1:" + Tools.freePort();
    assertThat(run("--endpoints", url)).isZero();
    assertThat(terminal.out().strip()).isEqualTo("{\"health\":\"true\"}");

    Terminal both = new Terminal().environment(Map.of("ETCDCTL_ENDPOINTS", closed + "," + url));
    assertThat(both.run("health")).isEqualTo(1);
    assertThat(both.out()).startsWith(url + "/health: {");
    assertThat(both.err()).contains(closed + "/health is unreachable");
  }

  /** The health check of a container must not depend on the container's variables. */
  @Test
  void aUrlOverridesTheEndpoints() {
    terminal.environment(Map.of("ETCDCTL_ENDPOINTS", "not an endpoint"));
    assertThat(run(url)).isZero();
    assertThat(terminal.err()).isEmpty();
  }
}
