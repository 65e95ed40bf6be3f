package io.mooring.testkit.internal.server;

import io.mooring.api.os.OperatingSystem;
import io.mooring.member.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A port, for both TCP and UDP, that stays free for its member while the member is down.
 *
 * <p>The port is outside the operating system's default ephemeral range, so it is given neither to
 * an outgoing connection nor to a socket that asks for any free port. Other clusters, including
 * those in other JVMs, skip it because its reservation binds the next port as a lock.
 *
 * <p>Linux hosts often have a wider ephemeral range, so there the TCP port itself is also bound,
 * without listening. Connections to it are refused, as after a crash. The member can listen on it
 * anyway, because both sockets set SO_REUSEADDR.
 */
final class ReservedPort {

  static final String HOST = "127.0.0.1";

  /**
   * Ephemeral ports are 32768 to 60999 on Linux, and start at 49152 elsewhere. Each system uses a
   * part of the other's range, where portable applications have no fixed ports.
   */
  private static final int FIRST_PORT = OperatingSystem.SHARES_BOUND_PORTS ? 61_000 : 40_000;

  private static final int PAIRS = 2_250;

  /**
   * Ports are used in rotation, so that a closed cluster's clients don't reach the next one. Each
   * process starts at a different port.
   */
  private static final AtomicInteger NEXT_PAIR =
      new AtomicInteger(Math.floorMod(ProcessHandle.current().pid() * 101, PAIRS));

  private final List<Socket> sockets = new ArrayList<>();
  private final int port;

  ReservedPort() {
    try {
      port = reserveAny(InetAddress.getAllByName(HOST)[0]);
    } catch (IOException e) {
      close();
      throw new IllegalStateException(
          "cannot find a free port on " + HOST + ": " + e.getMessage(), e);
    }
  }

  private int reserveAny(InetAddress host) throws IOException {
    String problem = "the UDP port is in use";
    for (int i = 0; i < PAIRS; i++) {
      int candidate = FIRST_PORT + 2 * Math.floorMod(NEXT_PAIR.getAndIncrement(), PAIRS);
      try {
        if (reserve(host, candidate)) {
          return candidate;
        }
      } catch (SocketException e) {
        problem = String.valueOf(e.getMessage());
      }
      close();
    }
    throw new IOException(
        "tried %s to %s: %s".formatted(FIRST_PORT, FIRST_PORT + 2 * PAIRS - 1, problem));
  }

  private boolean reserve(InetAddress host, int candidate) throws IOException {
    bind(host, candidate + 1, false);
    bind(host, candidate, OperatingSystem.SHARES_BOUND_PORTS);
    if (!OperatingSystem.SHARES_BOUND_PORTS) {
      sockets.removeLast().close();
    }
    return FreePorts.isFreeForUdp(host, candidate);
  }

  private void bind(InetAddress host, int number, boolean shared) throws IOException {
    Socket socket = new Socket(Proxy.NO_PROXY);
    sockets.add(socket);
    socket.setReuseAddress(shared);
    socket.bind(new InetSocketAddress(host, number));
  }

  int number() {
    return port;
  }

  URI url(String scheme) {
    return URI.create(scheme + "://" + HOST + ":" + port);
  }

  void close() {
    try {
      while (!sockets.isEmpty()) {
        sockets.removeLast().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
