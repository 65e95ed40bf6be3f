package io.mooring.testkit.internal.server;

import io.mooring.api.os.OperatingSystem;
import io.mooring.member.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;

/**
 * A free port that stays reserved for its member while the member is down.
 *
 * <p>The port is held by a socket that is bound but not listening. The OS then assigns the port
 * neither to a process that asks for a free port nor to an outgoing connection. Connections to the
 * port are refused, as after a crash. Linux lets the member listen on the port anyway, because both
 * sockets set SO_REUSEADDR. Other systems do not, so on those {@link FreePorts} keeps the port free
 * for one minute instead.
 */
final class ReservedPort {

  static final String HOST = "127.0.0.1";

  private final Socket holder = new Socket(Proxy.NO_PROXY);
  private final int port;

  ReservedPort() {
    try {
      InetAddress host = InetAddress.getAllByName(HOST)[0];
      port = OperatingSystem.SHARES_BOUND_PORTS ? hold(host) : FreePorts.reserve(host);
    } catch (IOException e) {
      close();
      throw new IllegalStateException(
          "cannot find a free port on " + HOST + ": " + e.getMessage(), e);
    }
  }

  private int hold(InetAddress host) throws IOException {
    holder.setReuseAddress(true);
    holder.bind(new InetSocketAddress(host, 0));
    return holder.getLocalPort();
  }

  URI url(String scheme) {
    return URI.create(scheme + "://" + HOST + ":" + port);
  }

  void close() {
    try {
      holder.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
