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
 * A free port that stays with its member while the member is down.
 *
 * <p>It is held by a socket that is bound but does not listen. The system then gives the port to no
 * program that asks for a free one, and to no outgoing connection; connections to it are refused,
 * as after a crash. Linux lets the member listen beside such a socket, since both have
 * SO_REUSEADDR. Other systems do not: there {@link FreePorts} keeps the port free for a minute.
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
