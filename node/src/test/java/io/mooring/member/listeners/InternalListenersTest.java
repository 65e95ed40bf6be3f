package io.mooring.member.listeners;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsSupport;
import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InternalListenersTest {

  private static final int LIMIT_MS = 20_000;

  @Test
  @Covers("B95")
  void connectionsWithoutTrafficAreClosed() throws Exception {
    Vertx vertx = Vertx.vertx();
    VertxLoop loop = new VertxLoop(VertxContext.newEventLoopContext(vertx));
    int port =
        InternalListeners.start(
                loop,
                List.of(URI.create("http://127.0.0.1:0")),
                new TlsSupport(TlsConfig.NONE, Instant::now),
                1,
                InternalListeners::notFound)
            .map(listeners -> listeners.ports().get(0))
            .toCompletionStage()
            .toCompletableFuture()
            .get(LIMIT_MS, TimeUnit.MILLISECONDS);
    try (Socket silent = new Socket("127.0.0.1", port)) {
      assertEnds(silent);
    }
    try (Socket half = new Socket("127.0.0.1", port)) {
      half.getOutputStream().write("PRI * HT".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
      assertEnds(half);
    } finally {
      vertx.close().toCompletionStage().toCompletableFuture().get(LIMIT_MS, TimeUnit.MILLISECONDS);
    }
  }

  /** Checks that the server closes the connection, before reading times out. */
  private static void assertEnds(Socket socket) throws IOException {
    socket.setSoTimeout(LIMIT_MS);
    assertThat(socket.getInputStream().read()).isEqualTo(-1);
  }
}
