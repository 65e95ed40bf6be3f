package io.mooring.net.http;

import static io.mooring.net.http.Http2Bytes.ACK;
import static io.mooring.net.http.Http2Bytes.DATA;
import static io.mooring.net.http.Http2Bytes.END_HEADERS;
import static io.mooring.net.http.Http2Bytes.GOAWAY;
import static io.mooring.net.http.Http2Bytes.HEADERS;
import static io.mooring.net.http.Http2Bytes.PING;
import static io.mooring.net.http.Http2Bytes.RST_STREAM;
import static io.mooring.net.http.Http2Bytes.SETTINGS;
import static io.mooring.net.http.Http2Bytes.WINDOW_UPDATE;

import com.google.protobuf.MessageLite;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;

/**
 * An HTTP/2 connection whose frames the test writes by hand, because ordinary clients do not send
 * what the test needs, or not in the same packet. Frames are collected until {@link #send}.
 */
public final class RawHttp2 implements AutoCloseable {

  private static final int CANCEL = 8;

  private final Socket socket;
  private final DataInputStream in;
  private final ByteArrayOutputStream packet = new ByteArrayOutputStream();
  private int nextStream = 1;

  /** A frame from the server. */
  public record Frame(int type, int flags, int stream, byte[] payload) {

    /** Whether this answers a ping of the client. */
    public boolean isPingAck() {
      return type == PING && (flags & ACK) != 0;
    }
  }

  /** Connects and sends empty settings. */
  public RawHttp2(int port) throws IOException {
    this(port, new byte[0]);
  }

  /** Connects and sends settings, which are pairs of a 16-bit name and a 32-bit value. */
  public RawHttp2(int port, byte[] settings) throws IOException {
    this(new Socket(InetAddress.getLoopbackAddress(), port), settings);
  }

  /** Sends settings over a connection that the test has made, such as one with TLS. */
  public RawHttp2(Socket socket, byte[] settings) throws IOException {
    this.socket = socket;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(30_000);
    in = new DataInputStream(socket.getInputStream());
    packet.writeBytes(Http2Bytes.PREFACE);
    frame(SETTINGS, 0, 0, settings);
    send();
  }

  /** Returns a number as four bytes. */
  public static byte[] int32(int value) {
    return new byte[] {
      (byte) (value >> 24), (byte) (value >> 16), (byte) (value >> 8), (byte) value
    };
  }

  /** Adds any frame. */
  public void frame(int type, int flags, int stream, byte[] payload) throws IOException {
    packet.writeBytes(Http2Bytes.frame(type, flags, stream, payload));
  }

  /** Adds the headers of a call such as {@code KV/Put}; returns the id of its stream. */
  public int open(String method) throws IOException {
    int stream = nextStream();
    frame(HEADERS, END_HEADERS, stream, headers(method));
    return stream;
  }

  /** Returns the id for a new stream. */
  public int nextStream() {
    int stream = nextStream;
    nextStream += 2;
    return stream;
  }

  /** Returns the encoded headers of a call. */
  public static byte[] headers(String method) {
    return Http2Bytes.headers("/etcdserverpb." + method);
  }

  /** Adds a message of a call. */
  public void message(int stream, int flags, MessageLite message) throws IOException {
    frame(DATA, flags, stream, Http2Bytes.message(message.toByteArray()));
  }

  /** Adds a reset, with which clients cancel a call. */
  public void cancel(int stream) throws IOException {
    frame(RST_STREAM, 0, stream, int32(CANCEL));
  }

  /** Sends the frames that were added, in one packet if they are small. */
  public void send() throws IOException {
    byte[] bytes = packet.toByteArray();
    packet.reset();
    socket.getOutputStream().write(bytes);
  }

  /** Reads the next frame. Acknowledges settings and pings, as every client must. */
  public Frame read() throws IOException {
    Frame frame = next();
    int type = frame.type();
    if ((type == SETTINGS || type == PING) && (frame.flags() & ACK) == 0) {
      frame(type, ACK, 0, type == PING ? frame.payload() : new byte[0]);
      send();
    }
    return frame;
  }

  private Frame next() throws IOException {
    int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
    int type = in.readUnsignedByte();
    int flags = in.readUnsignedByte();
    int stream = in.readInt();
    return new Frame(type, flags, stream, in.readNBytes(length));
  }

  /** Reads until the server's next message; returns the id of its stream. Extends the window. */
  public int readAnswer() throws IOException {
    while (true) {
      Frame frame = read();
      if (frame.type() == GOAWAY) {
        throw new IOException("the server closes: " + reason(frame));
      }
      if (frame.type() == DATA) {
        frame(WINDOW_UPDATE, 0, 0, int32(frame.payload().length));
        send();
        return frame.stream();
      }
    }
  }

  /**
   * Reads until the server ends the connection; returns its reason, or "closed" without one. Sends
   * nothing, so another thread may do that at the same time.
   */
  public String readUntilClosed() throws IOException {
    String reason = "closed";
    try {
      while (true) {
        Frame frame = next();
        if (frame.type() == GOAWAY) {
          reason = reason(frame);
        }
      }
    } catch (EOFException | SocketException end) {
      return reason;
    }
  }

  /** Returns the error code and the text of a GOAWAY frame. */
  public static String reason(Frame goAway) {
    byte[] payload = goAway.payload();
    return (payload[7] & 0xff)
        + " "
        + new String(payload, 8, payload.length - 8, StandardCharsets.UTF_8);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
