package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.gateway.RawExchange;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.JsonClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Tools;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metrics URL calls a member ready only while its client URL accepts connections. */
@Tag("gate")
class ReadinessTest {

  private final int clientPort = Tools.freePort();
  private final int metricsPort = Tools.freePort();

  @TempDir Path directory;

  @Test
  void aStartingMemberIsNotReadyBeforeItListens() throws Exception {
    CompletableFuture<TestNode> started = CompletableFuture.supplyAsync(this::start);
    try {
      MemberFixture.await(() -> started.isDone() || metricsUrlAnswers());
      while (!started.isDone()) {
        for (String path : new String[] {"/readyz", "/health"}) {
          if (get(path).statusCode() == 200) {
            assertThat(MemberFixture.accepts(clientPort)).as("after 200 from %s", path).isTrue();
          }
        }
      }
      assertThat(get("/readyz").statusCode()).isEqualTo(200);
      assertThat(get("/health").statusCode()).isEqualTo(200);
    } finally {
      started.join().close();
    }
  }

  @Test
  void aStoppingMemberIsAliveButNotReady() throws Exception {
    TestNode node = start();
    CompletableFuture<Void> stopped;
    // A call that waits for its request keeps the member from stopping.
    try (RawExchange call =
        new RawExchange(clientPort, "/v3/kv/range", "Content-Length: 2", "Expect: 100-continue")) {
      call.await("100 Continue");
      stopped = CompletableFuture.runAsync(node::close);
      MemberFixture.await(() -> !MemberFixture.accepts(clientPort));

      HttpResponse<String> ready = get("/readyz");
      assertThat(ready.statusCode()).isEqualTo(503);
      assertThat(ready.body())
          .contains("[-]client_listeners failed: the client URLs do not accept connections\n");
      assertThat(get("/health").statusCode()).isEqualTo(503);
      assertThat(get("/livez").statusCode()).isEqualTo(200);
      assertThat(get("/health?serializable=true").statusCode()).isEqualTo(200);

      call.send("{}");
      assertThat(call.await("key is not provided")).containsIgnoringCase("connection: close");
    }
    stopped.join();
  }

  private TestNode start() {
    return TestNode.start(
        directory,
        "memory",
        "--listen-client-urls=http://127.0.0.1:" + clientPort,
        "--listen-metrics-urls=http://127.0.0.1:" + metricsPort);
  }

  private HttpResponse<String> get(String path) {
    return new JsonClient(metricsPort).get(path);
  }

  /** A connection alone says too little: a start binds each port briefly, to see if it is free. */
  private boolean metricsUrlAnswers() {
    try {
      get("/livez");
      return true;
    } catch (UncheckedIOException notYet) {
      return false;
    }
  }
}
