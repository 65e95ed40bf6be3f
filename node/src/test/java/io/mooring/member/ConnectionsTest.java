package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.api.testing.Covers;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member accepts a limited number of client connections. */
@Tag("gate")
class ConnectionsTest {

  private static final int MAX = 50;

  @TempDir Path directory;

  /** Asks for the version and keeps the connection; returns whether there was an answer. */
  private static boolean isServed(Socket socket) throws IOException {
    try {
      socket
          .getOutputStream()
          .write("GET /version HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      return in.read() == 'H' && in.skip(Math.max(1, in.available())) > 0;
    } catch (SocketException closed) {
      return false;
    }
  }

  @Test
  @Covers("O5")
  void connectionsBeyondTheLimitAreClosedAndTheOthersGoOn() throws IOException {
    List<Socket> sockets = new ArrayList<>();
    try (TestNode node = TestNode.start(directory, "memory", "--max-connections=" + MAX);
        RawClient client = new RawClient(node.clientPort())) {
      assertThat(isServing(client)).isTrue();
      for (int i = 1; i < MAX; i++) {
        sockets.add(connect(node));
        assertThat(isServed(sockets.get(i - 1))).as("connection %d", i).isTrue();
      }
      for (int i = 0; i < MAX; i++) {
        try (Socket refused = connect(node)) {
          assertThat(isServed(refused)).isFalse();
        }
      }
      assertThat(isServing(client)).isTrue();
      assertThat(isServed(sockets.get(MAX / 2))).isTrue();
      sockets.remove(0).close();
      Awaitility.await()
          .until(() -> {
            Socket next = connect(node);
            sockets.add(next);
            return isServed(next);
          });
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static Socket connect(TestNode node) throws IOException {
    Socket socket = new Socket("127.0.0.1", node.clientPort());
    socket.setSoTimeout(10_000);
    return socket;
  }

  private static boolean isServing(RawClient client) {
    return client
        .call(
            "etcdserverpb.Maintenance/Status",
            StatusRequest.getDefaultInstance(),
            StatusResponse.getDefaultInstance())
        .ok();
  }
}
