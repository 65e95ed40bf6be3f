package io.mooring.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;

/** The stream of Raft messages as peer.proto describes it, for tests that break its rules. */
public final class UpgradedSocket {

  public static final String REQUEST =
      "GET /mooring/raft HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\n"
          + "Upgrade: mooring-raft\r\n\r\n";

  private UpgradedSocket() {}

  /** Connects to a peer port, and waits until the member expects frames. */
  public static Socket open(int port) throws IOException {
    Socket socket = new Socket("127.0.0.1", port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(REQUEST.getBytes(US_ASCII));
    assertThat(readHead(socket))
        .startsWith("HTTP/1.1 101 ")
        .containsIgnoringCase("upgrade: mooring-raft");
    return socket;
  }

  /** Reads the head of an HTTP request or response. */
  static String readHead(Socket socket) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    StringBuilder head = new StringBuilder();
    while (!head.toString().endsWith("\r\n\r\n")) {
      head.append((char) in.readUnsignedByte());
    }
    return head.toString();
  }

  /** Puts the length in front of a frame. */
  public static byte[] framed(byte[] frame) {
    return ByteBuffer.allocate(Integer.BYTES + frame.length)
        .putInt(frame.length)
        .put(frame)
        .array();
  }
}
