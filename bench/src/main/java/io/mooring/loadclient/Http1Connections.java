package io.mooring.loadclient;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * A minimal HTTP/1.1 client for timed requests to a loopback port, with one request in flight per
 * connection. It checks only the response status, because a full client would use as much CPU time
 * per heartbeat as the server. Not thread-safe.
 */
public final class Http1Connections implements AutoCloseable {

  private static final long TIMEOUT_NS = TimeUnit.MINUTES.toNanos(1);
  private static final int POLL_MS = 100;

  private final InetSocketAddress server;
  private final Selector selector = Selector.open();
  private final ByteBuffer received = ByteBuffer.allocateDirect(256 << 10);
  private final Deque<SocketChannel> idle = new ArrayDeque<>();
  private int inFlight;

  public Http1Connections(int port) throws IOException {
    this.server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  /**
   * Encodes a request that accepts JSON and gzip. The body must be ASCII, and is declared as JSON.
   */
  public static byte[] request(String method, String path, String body) {
    return (method
            + " "
            + path
            + " HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: application/json\r\n"
            + (body.isEmpty() ? "" : "Content-Type: application/json\r\n")
            + "Accept-Encoding: gzip\r\nContent-Length: "
            + body.length()
            + "\r\n\r\n"
            + body)
        .getBytes(UTF_8);
  }

  /** Sends a request on an idle connection, opening a new one if there is none. */
  public void send(byte[] request) throws IOException {
    SocketChannel channel = idle.isEmpty() ? connect() : idle.remove();
    if (channel.write(ByteBuffer.wrap(request)) < request.length) {
      throw new IOException("the server is not reading requests");
    }
    inFlight++;
  }

  /** Sends a request once fewer than {@code maxInFlight} await a response. */
  public void send(byte[] request, int maxInFlight) throws IOException {
    if (inFlight == maxInFlight) {
      receive();
    }
    send(request);
  }

  /** Waits for the responses to all requests. */
  public void awaitResponses() throws IOException {
    while (inFlight > 0) {
      receive();
    }
  }

  private SocketChannel connect() throws IOException {
    SocketChannel channel = SocketChannel.open(server);
    channel
        .setOption(StandardSocketOptions.TCP_NODELAY, true)
        .configureBlocking(false)
        .register(selector, SelectionKey.OP_READ, new Http1ResponseParser());
    return channel;
  }

  /** Returns the number of requests in flight. */
  public int inFlight() {
    return inFlight;
  }

  /** Waits for at least one response, and returns how many arrived. */
  public int receive() throws IOException {
    long startNs = System.nanoTime();
    while (System.nanoTime() - startNs < TIMEOUT_NS) {
      int replies = receive(POLL_MS);
      if (replies > 0) {
        return replies;
      }
    }
    throw new IOException("the server is not responding");
  }

  /**
   * Waits up to {@code timeoutMs} for data, and returns the number of responses completed during
   * this call.
   *
   * @throws IOException on an I/O error or a status other than 2xx
   */
  public int receive(long timeoutMs) throws IOException {
    int before = inFlight;
    selector.select(timeoutMs);
    for (SelectionKey key : selector.selectedKeys()) {
      read((SocketChannel) key.channel(), (Http1ResponseParser) key.attachment());
    }
    selector.selectedKeys().clear();
    return before - inFlight;
  }

  private void read(SocketChannel channel, Http1ResponseParser parser) throws IOException {
    if (channel.read(received.clear()) < 0) {
      channel.close();
      if (!idle.remove(channel)) {
        throw new IOException(
            "the server closed a connection; check the open file limit (ulimit -n)");
      }
    } else if (parser.read(received.flip())) {
      if (parser.status() / 100 != 2) {
        throw new IOException("a measured request failed with HTTP status " + parser.status());
      }
      inFlight--;
      if (parser.closing()) {
        channel.close();
      } else {
        idle.add(channel);
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (SelectionKey key : selector.keys()) {
      key.channel().close();
    }
    selector.close();
  }
}
