package io.mooring.net.gateway;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** One HTTP/1.1 request that is written by hand, so that its body can stay open. */
public final class RawExchange implements AutoCloseable {

  private final Socket socket;
  private final StringBuilder received = new StringBuilder();

  /** Sends the beginning of a POST request. */
  public RawExchange(int port, String path, String... headers) {
    this(connect(port), path, headers);
  }

  /** Sends it over a connection that the test has made, such as one with TLS. */
  public RawExchange(Socket socket, String path, String... headers) {
    this.socket = socket;
    try {
      socket.setSoTimeout(20_000);
      send("POST " + path + " HTTP/1.1\r\nHost: x\r\n" + String.join("\r\n", headers) + "\r\n\r\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Socket connect(int port) {
    try {
      return new Socket(InetAddress.getLoopbackAddress(), port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends text as it is. */
  public void send(String text) {
    try {
      socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a part of a body with the transfer encoding {@code chunked}. */
  public void sendChunk(String text) {
    int bytes = text.getBytes(StandardCharsets.UTF_8).length;
    send(Integer.toHexString(bytes) + "\r\n" + text + "\r\n");
  }

  /**
   * Reads until the response contains a text.
   *
   * @return everything received so far, with its frames
   */
  public String await(String part) {
    byte[] buffer = new byte[8192];
    try {
      while (received.indexOf(part) < 0) {
        int count = socket.getInputStream().read(buffer);
        if (count < 0) {
          throw new AssertionError("closed after " + received + " without " + part);
        }
        received.append(new String(buffer, 0, count, StandardCharsets.UTF_8));
      }
      return received.toString();
    } catch (IOException e) {
      throw new UncheckedIOException("after " + received, e);
    }
  }

  /** Reads a chunked response to its end, instead of {@link #await}; returns its chunks. */
  public List<String> readChunks() {
    try {
      InputStream in = new BufferedInputStream(socket.getInputStream());
      String header;
      do {
        header = readLine(in);
      } while (!header.isEmpty());
      List<String> chunks = new ArrayList<>();
      while (true) {
        byte[] chunk = in.readNBytes(Integer.parseInt(readLine(in), 16));
        if (!readLine(in).isEmpty()) {
          throw new AssertionError("chunk " + chunks.size() + " is longer than it says");
        }
        if (chunk.length == 0) {
          return chunks;
        }
        chunks.add(new String(chunk, StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String readLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the response is cut off");
      }
      line.append((char) next);
    }
    return line.toString().stripTrailing();
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
