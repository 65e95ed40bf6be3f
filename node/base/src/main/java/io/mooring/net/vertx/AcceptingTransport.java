package io.mooring.net.vertx;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.InternetProtocolFamily;
import io.vertx.core.datagram.DatagramSocketOptions;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.spi.transport.Transport;
import java.net.SocketAddress;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x transport that adds a handler to each server's listening channel before it binds. Only a
 * transport can intercept a connection before Vert.x reads from it. This transport also uses {@link
 * VerticleLoops} for its event loops, and enables {@link TcpKeepalive} on all TCP connections that
 * it accepts or dials.
 */
public final class AcceptingTransport implements io.vertx.core.transport.Transport, Transport {

  private final io.vertx.core.transport.Transport original;
  private final Transport implementation;
  private final ChannelHandler acceptor;

  private AcceptingTransport(io.vertx.core.transport.Transport original, ChannelHandler acceptor) {
    this.original = original;
    this.implementation = original.implementation();
    this.acceptor = acceptor;
  }

  /**
   * Wraps the epoll or NIO transport.
   *
   * @param acceptor a sharable handler that receives the accepted channels as messages
   */
  public static io.vertx.core.transport.Transport wrap(
      io.vertx.core.transport.Transport original, ChannelHandler acceptor) {
    return new AcceptingTransport(original, acceptor);
  }

  @Override
  public void configure(TcpConfig config, boolean domainSocket, ServerBootstrap bootstrap) {
    implementation.configure(config, domainSocket, bootstrap);
    bootstrap.handler(acceptor);
    enableKeepalive(domainSocket, bootstrap::childOption);
  }

  @Override
  public void configure(TcpConfig config, boolean domainSocket, Bootstrap bootstrap) {
    implementation.configure(config, domainSocket, bootstrap);
    enableKeepalive(domainSocket, bootstrap::option);
  }

  private void enableKeepalive(boolean domainSocket, TcpKeepalive.Options options) {
    if (domainSocket) {
      return;
    }
    if (original.equals(io.vertx.core.transport.Transport.EPOLL)) {
      TcpKeepalive.enableForEpoll(options);
    } else {
      TcpKeepalive.enableForNio(options);
    }
  }

  @Override
  public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory factory, int ratio) {
    return new VerticleLoops(threads, factory, ioHandlerFactory());
  }

  // All other methods delegate.

  @Override
  public String name() {
    return original.name();
  }

  @Override
  public boolean available() {
    return original.available();
  }

  @Override
  public @Nullable Throwable unavailabilityCause() {
    return original.unavailabilityCause();
  }

  @Override
  public Transport implementation() {
    return this;
  }

  @Override
  public boolean supportsDomainSockets() {
    return implementation.supportsDomainSockets();
  }

  @Override
  public boolean supportFileRegion() {
    return implementation.supportFileRegion();
  }

  @Override
  public boolean isAvailable() {
    return implementation.isAvailable();
  }

  @Override
  public SocketAddress convert(io.vertx.core.net.SocketAddress address) {
    return implementation.convert(address);
  }

  @Override
  public io.vertx.core.net.SocketAddress convert(SocketAddress address) {
    return implementation.convert(address);
  }

  @Override
  public IoHandlerFactory ioHandlerFactory() {
    return implementation.ioHandlerFactory();
  }

  @Override
  @SuppressWarnings("deprecation") // required by the Vert.x interface
  public DatagramChannel datagramChannel(InternetProtocolFamily family) {
    return implementation.datagramChannel(family);
  }

  @Override
  public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
    return implementation.datagramChannelFactory();
  }

  @Override
  public ChannelFactory<? extends Channel> channelFactory(boolean domainSocket) {
    return implementation.channelFactory(domainSocket);
  }

  @Override
  public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domainSocket) {
    return implementation.serverChannelFactory(domainSocket);
  }

  @Override
  public void configure(DatagramChannel channel, DatagramSocketOptions options) {
    implementation.configure(channel, options);
  }
}
