package io.mooring.fuzz;

import io.mooring.net.http.Http2Bytes;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/**
 * An HTTP/2 connection for calls with any bytes as their messages. Each call must get an end from
 * the member, whatever it sent.
 */
final class GrpcExchange implements AutoCloseable {

  private static final int LIMIT_MS = 20_000;
  private static final int MAX_FRAME_BYTES = 16_384;
  private static final byte[] LARGE_WINDOW = {0x3f, -1, 0, 0};

  /** Also lets each response have any size: setting 4, the window of new streams. */
  private static final byte[] SETTINGS = {0, 4, 0x3f, -1, 0, 0};

  private final Socket socket;
  private final DataInputStream in;
  private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
  private final Set<Integer> open = new HashSet<>();
  private int nextStream = 1;

  /** Connects and waits for the member's settings, without which only 64 KiB may be sent. */
  GrpcExchange(int port) throws IOException {
    socket = new Socket("127.0.0.1", port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(LIMIT_MS);
    in = new DataInputStream(socket.getInputStream());
    unsent.writeBytes(Http2Bytes.PREFACE);
    add(Http2Bytes.SETTINGS, 0, 0, SETTINGS);
    add(Http2Bytes.WINDOW_UPDATE, 0, 0, LARGE_WINDOW);
    send();
    while (readFrame() != Http2Bytes.SETTINGS) {
      // The member may first extend the window of the connection.
    }
    add(Http2Bytes.SETTINGS, Http2Bytes.ACK, 0);
  }

  private void add(int type, int flags, int stream, byte... payload) {
    unsent.writeBytes(Http2Bytes.frame(type, flags, stream, payload));
  }

  /**
   * Adds a call, which is sent with the next {@link #awaitEnds}.
   *
   * @param messages one or more, each with its prefix
   * @param headers names and values in turn
   */
  void call(String path, byte[] messages, String... headers) {
    int stream = nextStream;
    nextStream += 2;
    open.add(stream);
    add(Http2Bytes.HEADERS, Http2Bytes.END_HEADERS, stream, Http2Bytes.headers(path, headers));
    for (int at = 0; at < messages.length; at += MAX_FRAME_BYTES) {
      int end = Math.min(messages.length, at + MAX_FRAME_BYTES);
      add(Http2Bytes.DATA, 0, stream, Arrays.copyOfRange(messages, at, end));
    }
    add(Http2Bytes.DATA, Http2Bytes.END_STREAM, stream);
  }

  private void send() throws IOException {
    socket.getOutputStream().write(unsent.toByteArray());
    unsent.reset();
  }

  /** Sends the calls and waits until the member has ended each of them. */
  void awaitEnds() throws IOException {
    send();
    while (!open.isEmpty()) {
      readFrame();
    }
  }

  /** Reads a frame and returns its type. */
  private int readFrame() throws IOException {
    int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
    int type = in.readUnsignedByte();
    int flags = in.readUnsignedByte();
    int stream = in.readInt();
    byte[] payload = in.readNBytes(length);
    if (type == Http2Bytes.GOAWAY) {
      throw new AssertionError(
          "the member closes: " + new String(payload, 8, length - 8, StandardCharsets.UTF_8));
    }
    boolean ends =
        (type == Http2Bytes.HEADERS || type == Http2Bytes.DATA)
            && (flags & Http2Bytes.END_STREAM) != 0;
    if (ends || type == Http2Bytes.RST_STREAM) {
      open.remove(stream);
    }
    return type;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
