package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.http.Http2Bytes;
import io.mooring.peer.PeerCluster.Peer;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class PeerClientTest {
  private static final int TIMEOUT_MS = 30_000;

  /** A snapshot that a read replica fetches is limited to one connection window per round trip. */
  @Test
  void raisesTheConnectionWindow() throws IOException {
    try (PeerCluster cluster = new PeerCluster();
        ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      Peer caller = cluster.member(1);
      URI url = URI.create("http://127.0.0.1:" + server.getLocalPort());
      caller.peerLoop.execute(() ->
          caller
              .network
              .newClient(new PeerWarnings(caller.peerLoop))
              .request(url, PeerGrpc.clientMethod(PeerGrpc.FETCH)));
      server.setSoTimeout(TIMEOUT_MS);
      try (Socket socket = server.accept()) {
        socket.setSoTimeout(TIMEOUT_MS);
        socket.getOutputStream().write(Http2Bytes.frame(Http2Bytes.SETTINGS, 0, 0));

        assertThat(readConnectionWindowIncrement(socket)).isGreaterThan(1 << 20);
      }
    }
  }

  private static int readConnectionWindowIncrement(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    in.skipNBytes(Http2Bytes.PREFACE.length);
    while (true) {
      int lengthAndType = in.readInt();
      in.skipNBytes(1); // flags
      int stream = in.readInt();
      byte[] payload = in.readNBytes(lengthAndType >>> 8);
      if ((lengthAndType & 0xff) == Http2Bytes.WINDOW_UPDATE && stream == 0) {
        return ByteBuffer.wrap(payload).getInt();
      }
    }
  }
}
