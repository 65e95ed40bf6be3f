package io.mooring.net.http;

import io.mooring.net.tls.Tls;
import io.netty.channel.Channel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;

/**
 * TLS for an address that serves both {@code http} and {@code https}. A server of Vert.x has TLS
 * for all connections or for none, so the server there is a plain one, and {@link
 * ConnectionAcceptor} puts a handler of this class before each connection that begins with a
 * handshake. Any thread.
 */
public final class OptionalTls {

  private final SocketAddress address;
  private final Tls tls;

  /** Prepares TLS with the same keys, CAs and rules as on addresses that have nothing else. */
  public OptionalTls(SocketAddress address, Tls tls) {
    this.tls = tls;
    this.address =
        address.isDomainSocket()
            ? address
            : SocketAddress.inetSocketAddress(
                new InetSocketAddress(address.host(), address.port()));
  }

  /** Whether a listening channel is the one of this address. */
  boolean isFor(Channel listener) {
    java.net.SocketAddress bound = listener.localAddress();
    if (bound instanceof InetSocketAddress inet) {
      if (address.isDomainSocket() || inet.getPort() != address.port()) {
        return false;
      }
      // A socket on 0.0.0.0 reports [::] where the machine has IPv6, and it has the port alone.
      return inet.getAddress().isAnyLocalAddress()
          || inet.getAddress().getHostAddress().equals(address.hostAddress());
    }
    return address.isDomainSocket()
        && ((bound instanceof DomainSocketAddress ofEpoll && ofEpoll.path().equals(address.path()))
            || bound.equals(UnixDomainSocketAddress.of(address.path())));
  }

  SslHandler handler(Channel connection) {
    return tls.newHandler(connection.alloc());
  }
}
