package io.mooring.it.capacity;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.net.http.RawHttp2;
import io.mooring.testing.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** The programs at one address of the loopback network. Closing it closes their connections. */
final class Host implements AutoCloseable {

  static final String USER = "root";
  static final String PASSWORD = "secret";

  /** The status of a request whose connection was closed. */
  static final String CLOSED = "closed";

  private final String address;
  private final int port;
  private final @Nullable String token;
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
  private final Queue<RawClient> clients = new ConcurrentLinkedQueue<>();

  /** The token is that of {@link #USER}; null for a member without users. */
  Host(String address, int port, @Nullable String token) {
    this.address = address;
    this.port = port;
    this.token = token;
  }

  @Nullable String token() {
    return token;
  }

  /** Returns a client with a new connection. */
  RawClient client() {
    RawClient client = RawClient.from(address, port, Stores.TIMEOUT_MS);
    clients.add(client);
    return client.as(token);
  }

  RawHttp2 http2() throws IOException {
    return new RawHttp2(socket(port), new byte[0]);
  }

  /** Opens a connection that stays idle after one request; returns whether it was served. */
  boolean connect() throws IOException {
    return !status(get(port, "/version")).equals(CLOSED);
  }

  /** Sends a blocking query to Consul's port, which waits until the key {@code flag} changes. */
  Socket query(int consulPort, String namespace) throws IOException {
    return get(consulPort, "/v1/kv/flag?index=1&ns=" + namespace);
  }

  /** Returns whether a blocking query gets a place, in which it waits for a moment. */
  boolean canWait(int consulPort, String namespace) throws IOException {
    return status(get(consulPort, "/v1/kv/absent?index=1&wait=20ms&ns=" + namespace)).equals("404");
  }

  Socket get(int toPort, String path) throws IOException {
    Socket socket = socket(toPort);
    String login = token == null ? "" : "X-Consul-Token: " + USER + ":" + PASSWORD + "\r\n";
    String request = "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n" + login + "\r\n";
    socket.getOutputStream().write(request.getBytes(UTF_8));
    return socket;
  }

  /** Waits for the status of a request. */
  static String status(Socket request) throws IOException {
    try {
      String line = new String(request.getInputStream().readNBytes(12), UTF_8);
      return line.isEmpty() ? CLOSED : line.substring(9);
    } catch (SocketException reset) {
      return CLOSED;
    }
  }

  Socket socket(int toPort) throws IOException {
    Socket socket =
        new Socket(
            InetAddress.getLoopbackAddress(), toPort, InetAddress.getAllByName(address)[0], 0);
    socket.setSoTimeout(Stores.TIMEOUT_MS);
    sockets.add(socket);
    return socket;
  }

  @Override
  public void close() throws IOException {
    clients.forEach(RawClient::close);
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
