package io.mooring.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/**
 * A proxy in front of a server's port, which forwards bytes as its links allow. A cut link holds
 * the bytes back and keeps the sockets open, like a network that loses packets. A reset closes the
 * connections.
 *
 * <pre>
 *   client ──► proxy port ──► pump by link "forth" ──► server
 *          ◄──────────────── pump by link "back"  ◄──
 * </pre>
 *
 * It uses plain threads: one that accepts connections, and two for each connection.
 */
public final class TcpProxy implements AutoCloseable {

  private static final int CHUNK_BYTES = 32 << 10;
  private static final int BACKLOG = 64;

  /** Identifies the member that opened a connection, and returns the links for it. */
  public interface Router {
    /**
     * Returns the links of a new connection, or null to refuse it. The proxy calls it once for each
     * connection, on a separate thread.
     */
    Route route(Socket accepted);
  }

  /**
   * The two directions of a connection.
   *
   * @param forth from the connecting side to the server
   * @param back from the server to the connecting side
   */
  public record Route(Link forth, Link back) {}

  /** A connection through the proxy. */
  private record Pair(Socket client, Socket server, Route route) {
    void close() {
      closeOne(client);
      closeOne(server);
    }

    /** Drops all unsent bytes. Both sides notice the reset at once. */
    void reset() {
      for (Socket socket : List.of(client, server)) {
        try {
          socket.setSoLinger(true, 0);
        } catch (IOException e) {
          // A pump thread has closed the socket already.
        }
      }
      close();
    }

    boolean ended() {
      return client.isOutputShutdown() && server.isOutputShutdown();
    }
  }

  private final ServerSocket listener;
  private final int targetPort;
  private final Router router;
  private final Set<Pair> pairs = ConcurrentHashMap.newKeySet();
  private final AtomicInteger droppedServerCloses = new AtomicInteger();
  private volatile boolean refusing;
  private volatile boolean closed;

  /** Creates a proxy that listens on a free port. */
  public TcpProxy(int targetPort, Router router) {
    this.targetPort = targetPort;
    this.router = router;
    try {
      this.listener = new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new IllegalStateException("no free port", e);
    }
    start("accept", this::accept);
  }

  /** Creates a proxy with one link for all connections and both directions. */
  public TcpProxy(int targetPort, Link link) {
    this(targetPort, accepted -> new Route(link, link));
  }

  public int port() {
    return listener.getLocalPort();
  }

  public URI url() {
    return URI.create("http://127.0.0.1:" + port());
  }

  /** Returns how many connections the server has closed without the client learning of it. */
  public int droppedServerCloses() {
    return droppedServerCloses.get();
  }

  /** Closes every connection and refuses new ones, or accepts connections again. */
  public void refuse(boolean now) {
    refusing = now;
    if (now) {
      reset(route -> true);
    }
  }

  /** Closes the connections whose links satisfy a condition. Both sides notice it at once. */
  public void reset(Predicate<Route> which) {
    for (Pair pair : List.copyOf(pairs)) {
      if (which.test(pair.route())) {
        pair.reset();
        pairs.remove(pair);
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      listener.close();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
    reset(route -> true);
  }

  private void accept() {
    while (!closed) {
      try {
        Socket client = listener.accept();
        start("connect", () -> connect(client));
      } catch (IOException e) {
        if (!closed) {
          throw new IllegalStateException(e);
        }
      }
    }
  }

  /**
   * Forwards a new connection. If its link is cut, the connection is accepted, as the kernel would
   * do, but receives nothing.
   */
  private void connect(Socket client) {
    Route route = router.route(client);
    if (route == null) {
      closeOne(client);
      return;
    }
    Socket server = new Socket();
    Pair pair = new Pair(client, server, route);
    pairs.add(pair);
    try {
      if (refusing) {
        throw new IOException("refused");
      }
      route.forth().enter(System.nanoTime(), 0);
      route.forth().leave(0);
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
      server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
      start("forth", () -> pump(pair, client, server, route.forth()));
      pump(pair, server, client, route.back());
    } catch (IOException | InterruptedException e) {
      end(pair);
    }
  }

  private void pump(Pair pair, Socket from, Socket to, Link link) {
    byte[] chunk = new byte[CHUNK_BYTES];
    try {
      int count = from.getInputStream().read(chunk);
      while (count >= 0) {
        link.enter(System.nanoTime(), count);
        int passed = 0;
        try {
          if (!link.isDropping()) {
            to.getOutputStream().write(chunk, 0, count);
            passed = count;
          }
        } finally {
          link.leave(passed);
        }
        count = from.getInputStream().read(chunk);
      }
      if (!link.isDropping()) {
        to.shutdownOutput();
        if (pair.ended()) {
          end(pair);
        }
      }
    } catch (IOException | InterruptedException e) {
      if (!link.isDropping()) {
        end(pair);
      }
    }
    if (link.isDropping() && from.equals(pair.server())) {
      droppedServerCloses.incrementAndGet();
    }
  }

  private void end(Pair pair) {
    pair.close();
    pairs.remove(pair);
  }

  private static void closeOne(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void start(String name, Runnable task) {
    Thread thread = new Thread(task, "proxy-" + name);
    thread.setDaemon(true);
    thread.start();
  }
}
