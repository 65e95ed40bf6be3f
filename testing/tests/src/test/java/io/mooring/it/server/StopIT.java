package io.mooring.it.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.cli.process.NotifySocket;
import io.mooring.it.ServerProcess;
import io.mooring.net.http.MemberFixture;
import io.mooring.testing.JsonClient;
import io.mooring.testing.RawClient;
import io.mooring.testing.Sources;
import io.mooring.testing.Tools;
import io.mooring.testing.WatchTape;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The ways in which a process can be asked to stop. */
@Tag("gate")
class StopIT {

  /** systemd accepts this exit code as a clean stop, but not 143, the code for SIGTERM. */
  private static final int CLEAN_STATUS = 0;

  private static final int FATAL_STATUS = 2;
  private static final String PUT = "etcdserverpb.KV/Put";

  @TempDir Path temp;

  private ServerProcess start() {
    return ServerProcess.mooring(temp.resolve("data"), Tools.freePort());
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
  }

  private static RangeResponse range(RawClient client, String key) {
    RangeRequest range = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return client.call("etcdserverpb.KV/Range", range, RangeResponse.getDefaultInstance()).value();
  }

  /** A stop that waits for a connection takes the server's timeout of at least five seconds. */
  private static void stopWithoutTimeout(ServerProcess server) {
    server.sigterm();
    assertThat(server.awaitEnd(5)).isEqualTo(CLEAN_STATUS);
  }

  @Test
  void stopsAtOnceWhenOnlyIdleConnectionsAreOpen() throws Exception {
    try (ServerProcess server = start();
        RawClient client = new RawClient(server.clientPort())) {
      client.call(PUT, put("a"), PutResponse.getDefaultInstance()).value();
      assertThat(new JsonClient(server.clientPort()).get("/health").statusCode()).isEqualTo(200);
      stopWithoutTimeout(server);
      assertThat(server.output()).contains("stopped");
    }
    try (ServerProcess again = start();
        RawClient client = new RawClient(again.clientPort())) {
      assertThat(range(client, "a").getCount()).isEqualTo(1);
    }
  }

  @Test
  void stopsAtOnceWhileWaitingForAQuorum() {
    String peer = ServerProcess.url(Tools.freePort());
    List<String> flags =
        List.of(
            "--name=one",
            "--data-dir=" + temp.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(Tools.freePort()),
            "--advertise-client-urls=http://127.0.0.1:1",
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=one=" + peer + ",two=http://127.0.0.1:1");
    for (int i = 0; i < 2; i++) {
      try (ServerProcess server = ServerProcess.bare(Map.of(), flags)) {
        server.awaitOutput("Mooring ");
        Awaitility.await().until(() -> Files.exists(temp.resolve("data/FORMAT")));
        stopWithoutTimeout(server);
        assertThat(server.output()).contains("startup aborted").contains("stopped");
      }
    }
  }

  /** A systemd unit with {@code Type=notify} needs these messages. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Netty's epoll")
  void notifiesSystemdWhenReadyAndWhenStopping() throws IOException {
    String address = "@mooring-it/" + ProcessHandle.current().pid();
    int port = Tools.freePort();
    List<String> flags =
        List.of(
            "--data-dir=" + temp.resolve("data"),
            "--listen-client-urls=" + ServerProcess.url(port),
            "--advertise-client-urls=" + ServerProcess.url(port),
            "--listen-peer-urls=" + ServerProcess.url(Tools.freePort()));
    try (NotifySocket systemd = new NotifySocket(address);
        ServerProcess server = ServerProcess.bare(Map.of("NOTIFY_SOCKET", address), flags)) {
      server.awaitOutput("ready to serve client requests");
      Awaitility.await()
          .untilAsserted(() -> assertThat(systemd.received()).containsExactly("READY=1"));
      stopWithoutTimeout(server);
      assertThat(systemd.received()).containsExactly("STOPPING=1");
    }
  }

  @Test
  void processEndsEvenIfTheStopFails() throws IOException {
    int port = Tools.freePort();
    try (ServerProcess server =
            ServerProcess.mooring(temp.resolve("data"), port, "--storage-engine=rocksdb");
        RawClient client = new RawClient(server.clientPort())) {
      client.call(PUT, put("a"), PutResponse.getDefaultInstance()).value();
      // Without its directory, the engine can no longer write.
      Path member = temp.resolve("data/member");
      Files.move(member.resolve("engine-1"), member.resolve("gone"));
      server.sigterm();
      assertThat(server.awaitEnd()).isEqualTo(FATAL_STATUS);
      assertThat(server.output()).contains("stopping member after a fatal error");
    }
  }

  @Test
  void stopEndsOpenWatchesWithAnErrorAndWithoutDelay() {
    try (ServerProcess server = start();
        RawClient client = new RawClient(server.clientPort())) {
      WatchTape tape = WatchTape.ofAllKeys(client, 1);
      client.call(PUT, put("a"), PutResponse.getDefaultInstance()).value();
      tape.awaitRevision(2);
      stopWithoutTimeout(server);
      Awaitility.await()
          .untilAsserted(
              () -> assertThat(tape.fault()).contains("UNAVAILABLE", "etcdserver: server stopped"));
    }
  }

  @Test
  void stopAnswersStartedCallsAndRefusesNewOnes() throws Exception {
    try (ServerProcess server = start();
        RawClient client = new RawClient(server.clientPort());
        RawClient other = new RawClient(server.clientPort())) { // connects at its first call
      HalfCall call = new HalfCall(client, put("late"));
      WatchTape tape = WatchTape.ofAllKeys(client, 1);
      tape.awaitRevision(3);
      server.sigterm();
      Awaitility.await().until(() -> !MemberFixture.accepts(server.clientPort()));
      assertThat(other.call(PUT, put("new"), PutResponse.getDefaultInstance()).ok()).isFalse();
      // The watch stays open until the server has answered the pending call.
      assertThat(tape.fault()).isEmpty();
      assertThat(call.complete().get(1, TimeUnit.MINUTES)).isEqualTo(Status.OK);
      assertThat(server.awaitEnd()).isEqualTo(CLEAN_STATUS);
    }
    try (ServerProcess again = start();
        RawClient client = new RawClient(again.clientPort())) {
      assertThat(range(client, "late").getCount()).isEqualTo(1);
      assertThat(range(client, "new").getCount()).isZero();
    }
  }

  @Test
  void stopCancelsUnfinishedCallsAfterAGrace() {
    try (ServerProcess server = start();
        RawClient client = new RawClient(server.clientPort())) {
      HalfCall call = new HalfCall(client, put("never"));
      server.sigterm();
      Awaitility.await().during(Duration.ofSeconds(4)).until(() -> !call.end.isDone());
      assertThat(server.awaitEnd()).isEqualTo(CLEAN_STATUS);
      assertThat(call.end).succeedsWithin(Duration.ofSeconds(5)).isNotEqualTo(Status.OK);
    }
  }

  /**
   * The launcher replaces itself with the server, so a supervisor of the launcher's pid supervises
   * the member.
   */
  @Test
  void serverKeepsThePidOfTheLauncher() throws Exception {
    Path launcher = Sources.root().resolve("mooring");
    int port = Tools.freePort();
    try (ServerProcess server =
        ServerProcess.run(
            List.of(
                launcher.toString(),
                "start",
                "--data-dir=" + temp.resolve("data"),
                "-listen-client-urls",
                ServerProcess.url(port),
                "-advertise-client-urls=" + ServerProcess.url(port),
                "--listen-peer-urls",
                ServerProcess.url(Tools.freePort())),
            Map.of(
                "JAVA_HOME",
                System.getProperty("java.home"),
                "MOORING_TRAINING",
                "off",
                "MOORING_JAVA_OPTS", // as in a terminal, where a person reads the output
                "-Dmooring.terminal=true"),
            port)) {
      server.awaitOutput("ready to serve client requests");
      assertThat(ProcessHandle.of(server.pid()).orElseThrow().info().command().orElseThrow())
          .endsWith("/bin/java");
      assertThat(server.output()).containsPattern("(?m)^Mooring .*\\n.*member ").contains(" ms)");
      try (RawClient client = new RawClient(port)) {
        client.call(PUT, put("a"), PutResponse.getDefaultInstance()).value();
      }
      stopWithoutTimeout(server);
    }
  }

  /** A unary call that has started but has not sent its request yet. */
  private static final class HalfCall extends ClientCall.Listener<PutResponse> {

    private final CompletableFuture<Status> end = new CompletableFuture<>();
    private final ClientCall<PutRequest, PutResponse> call;
    private final PutRequest request;

    HalfCall(RawClient client, PutRequest request) {
      // The first call opens the connection. Without it, the pending call would wait in the client.
      client.call(PUT, put("first"), PutResponse.getDefaultInstance()).value();
      this.request = request;
      call = client.open(PUT, request, PutResponse.getDefaultInstance());
      call.start(this, new Metadata());
      call.request(2);
      // Frames on one connection arrive in order. So when this call is answered, the server has
      // received the headers of the pending call too.
      client.call(PUT, put("second"), PutResponse.getDefaultInstance()).value();
    }

    CompletableFuture<Status> complete() {
      call.sendMessage(request);
      call.halfClose();
      return end;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end.complete(status);
    }
  }
}
