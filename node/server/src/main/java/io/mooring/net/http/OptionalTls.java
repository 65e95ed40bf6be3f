package io.mooring.net.http;

import io.mooring.net.tls.Tls;
import io.netty.channel.Channel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.concurrent.Executor;

/**
 * TLS for an address that serves both {@code http} and {@code https}. A server of Vert.x has TLS
 * for all connections or for none, so the server there is a plain one, and {@link
 * ConnectionAcceptor} puts a handler of this class before each connection that begins with a
 * handshake. Any thread.
 */
public final class OptionalTls {

  private final Executor handshakes;
  private final SocketAddress address;
  private final SslContext context;
  private final long handshakeTimeoutMs;

  /** Prepares TLS with the same keys, CAs and rules as on addresses that have nothing else. */
  public OptionalTls(Vertx vertx, SocketAddress address, Tls tls) {
    HttpServerOptions options = tls.secure(new HttpServerOptions());
    this.handshakes = tls.handshakes();
    this.address =
        address.isDomainSocket()
            ? address
            : SocketAddress.inetSocketAddress(
                new InetSocketAddress(address.host(), address.port()));
    this.context = context(vertx, options);
    this.handshakeTimeoutMs =
        options.getSslHandshakeTimeoutUnit().toMillis(options.getSslHandshakeTimeout());
  }

  private static SslContext context(Vertx vertx, HttpServerOptions options) {
    try {
      SslContextBuilder builder =
          SslContextBuilder.forServer(options.getKeyCertOptions().getKeyManagerFactory(vertx))
              .sslProvider(SslProvider.JDK)
              .protocols(options.getEnabledSecureTransportProtocols())
              .ciphers(options.getEnabledCipherSuites())
              .applicationProtocolConfig(
                  new ApplicationProtocolConfig(
                      Protocol.ALPN,
                      SelectorFailureBehavior.NO_ADVERTISE,
                      SelectedListenerFailureBehavior.ACCEPT,
                      ApplicationProtocolNames.HTTP_2,
                      ApplicationProtocolNames.HTTP_1_1));
      if (options.getClientAuth() == io.vertx.core.http.ClientAuth.REQUIRED) {
        builder
            .trustManager(options.getTrustOptions().getTrustManagerFactory(vertx))
            .clientAuth(ClientAuth.REQUIRE);
      }
      return builder.build();
    } catch (Exception e) { // Vert.x declares nothing narrower
      throw new IllegalStateException("TLS from keys that were checked", e);
    }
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

  /** Returns the handler for a connection. Its handshake is computed off the event loop. */
  SslHandler handler(Channel connection) {
    SslHandler handler = context.newHandler(connection.alloc(), handshakes);
    handler.setHandshakeTimeoutMillis(handshakeTimeoutMs);
    return handler;
  }
}
