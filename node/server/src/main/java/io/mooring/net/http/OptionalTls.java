package io.mooring.net.http;

import io.mooring.net.tls.TlsSupport;
import io.netty.channel.Channel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;

/**
 * TLS for an address that serves both {@code http} and {@code https}. A Vert.x server uses TLS for
 * all connections or for none, so the address gets a plaintext server, and {@link
 * ConnectionAcceptor} inserts this class's TLS handler into each connection that begins with a
 * handshake. Thread-safe.
 */
public final class OptionalTls {

  private final SocketAddress address;
  private final TlsSupport tls;

  /** Uses the same keys, CAs and rules as on TLS-only addresses. */
  public OptionalTls(SocketAddress address, TlsSupport tls) {
    this.tls = tls;
    this.address =
        address.isDomainSocket()
            ? address
            : SocketAddress.inetSocketAddress(
                new InetSocketAddress(address.host(), address.port()));
  }

  /** Returns whether a listening channel is bound to this address. */
  boolean matchesListener(Channel listener) {
    java.net.SocketAddress bound = listener.localAddress();
    if (bound instanceof InetSocketAddress inet) {
      if (address.isDomainSocket() || inet.getPort() != address.port()) {
        return false;
      }
      // A socket bound to 0.0.0.0 reports [::] on a host with IPv6. A wildcard socket has the port
      // to itself, so matching the port is enough.
      return inet.getAddress().isAnyLocalAddress()
          || inet.getAddress().getHostAddress().equals(address.hostAddress());
    }
    return address.isDomainSocket()
        && ((bound instanceof DomainSocketAddress domainSocket
                && domainSocket.path().equals(address.path()))
            || bound.equals(UnixDomainSocketAddress.of(address.path())));
  }

  SslHandler newHandler(Channel connection) {
    return tls.newHandler(connection.alloc());
  }
}
