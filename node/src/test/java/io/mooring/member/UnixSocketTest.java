package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.MemberException;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Two members that reach each other, and are reached by clients, over Unix sockets alone. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "a URL cannot name a path with a drive")
@Tag("gate")
class UnixSocketTest {

  @TempDir Path directory;

  private TestNode start(int number) {
    String peers = "unix://" + directory + "/peer";
    return TestNode.start(
        directory.resolve("data" + number),
        "memory",
        "--name=m" + number,
        "--listen-client-urls=unix://" + client(number),
        "--advertise-client-urls=unix://" + client(number),
        "--listen-peer-urls=" + peers + number,
        "--initial-advertise-peer-urls=" + peers + number,
        "--initial-cluster=m0=" + peers + "0,m1=" + peers + "1");
  }

  private Path client(int number) {
    return directory.resolve("client" + number);
  }

  private static String get(Path socket, String page) throws IOException {
    try (SocketChannel connection = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      connection.write(
          StandardCharsets.US_ASCII.encode("GET " + page + " HTTP/1.0\r\nHost: localhost\r\n\r\n"));
      ByteBuffer response = ByteBuffer.allocate(10_000);
      while (connection.read(response) >= 0) {}
      return StandardCharsets.US_ASCII.decode(response.flip()).toString();
    }
  }

  @Test
  void aClusterServesOverUnixSockets() throws Exception {
    // A killed member leaves the file of its socket.
    try (ServerSocketChannel killed = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      killed.bind(UnixDomainSocketAddress.of(client(0)));
    }
    assertThat(client(0)).exists();
    CompletableFuture<TestNode> other =
        CompletableFuture.supplyAsync(() -> start(1), task -> new Thread(task, "test").start());
    try (TestNode node = start(0);
        TestNode second = other.get()) {
      // The page makes a linearizable read, which needs both members.
      assertThat(get(client(0), "/health")).contains("200 OK", "\"health\":\"true\"");
      assertThat(get(client(1), "/health")).contains("200 OK", "\"health\":\"true\"");
      assertThatThrownBy(() -> start(0))
          .isInstanceOf(MemberException.class)
          .hasMessageContaining("client0: cannot listen: Address already in use");
    }
    assertThat(client(0)).as("a member deletes the file when it stops").doesNotExist();
  }

  @Test
  void aFileThatIsNoSocketIsNotDeleted() throws Exception {
    Files.writeString(client(0), "valuable");
    assertThatThrownBy(() -> start(0))
        .isInstanceOf(MemberException.class)
        .hasMessageContaining("the path exists and is not a socket");
    assertThat(client(0)).hasContent("valuable");
  }
}
