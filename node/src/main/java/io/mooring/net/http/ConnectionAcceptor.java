package io.mooring.net.http;

import io.mooring.net.tls.HandshakeLimit;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.socket.InternetProtocolFamily;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.datagram.DatagramSocketOptions;
import io.vertx.core.net.TcpConfig;
import io.vertx.core.spi.transport.Transport;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives every connection that a listener of the member accepts, before Vert.x reads from it.
 *
 * <ol>
 *   <li>{@link ClientConnections#admit} counts it, or closes it if there are too many.
 *   <li>On a port with TLS, its handshake is subject to a {@link HandshakeLimit}.
 *   <li>If it begins with a TLS handshake on a plaintext port, it gets the {@link OptionalTls} of
 *       that port, or else is closed. Otherwise both sides would wait for ever: the client for an
 *       answer to its ClientHello, and the HTTP/1 decoder for the end of the request line.
 * </ol>
 *
 * Any thread.
 */
public final class ConnectionAcceptor {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionAcceptor.class);

  /** Content type of a TLS record that carries a handshake; no HTTP request begins with it. */
  private static final byte HANDSHAKE = 0x16;

  private final HandshakeLimit handshakes;
  private final ClientConnections connections;
  private final List<OptionalTls> optional = new CopyOnWriteArrayList<>();
  private final LongAdder tlsOnPlaintext = new LongAdder();

  /**
   * Creates the acceptor of a member.
   *
   * @param connections decides whether a connection is admitted
   * @param handshakes limits those of connections with TLS
   */
  public ConnectionAcceptor(ClientConnections connections, HandshakeLimit handshakes) {
    this.connections = connections;
    this.handshakes = handshakes;
  }

  /** Returns a transport that checks each accepted connection before the given one serves it. */
  public io.vertx.core.transport.Transport over(io.vertx.core.transport.Transport transport) {
    return new DetectingTransport(transport);
  }

  /** Serves TLS beside plain connections on an address. To be called before it is bound. */
  public void offer(OptionalTls tls) {
    optional.add(tls);
  }

  /** Returns how many connections were closed for a TLS handshake on a plaintext port. */
  public long tlsOnPlaintext() {
    return tlsOnPlaintext.sum();
  }

  private void report(@Nullable SocketAddress from) {
    tlsOnPlaintext.increment();
    LOG.warn("{} sent a TLS handshake to a plaintext port", from);
  }

  /** Receives accepted connections, which are the messages in a listening socket's pipeline. */
  @ChannelHandler.Sharable
  private final class AcceptHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof Channel accepted) {
        if (!connections.admit(accepted)) {
          return;
        }
        accepted.pipeline().addFirst(new FirstByteHandler());
      }
      context.fireChannelRead(message);
    }
  }

  /** Checks the first byte of a connection and then gives way to a {@link PrefaceSplitter}. */
  private final class FirstByteHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls != null) {
        handshakes.started(context.channel(), tls);
      }
      context.fireChannelActive();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (!(message instanceof ByteBuf bytes) || !bytes.isReadable()) {
        context.fireChannelRead(message);
      } else if (bytes.getByte(bytes.readerIndex()) == HANDSHAKE
          && hasNoTls(context.pipeline())
          && !addOptionalTls(context)) {
        ReferenceCountUtil.release(message);
        report(context.channel().remoteAddress());
        context.close();
      } else {
        ChannelHandlerContext tls = context.pipeline().context(SslHandler.class);
        context
            .pipeline()
            .addAfter((tls == null ? context : tls).name(), null, new PrefaceSplitter());
        context.fireChannelRead(message);
        context.pipeline().remove(this);
      }
    }

    /** Returns whether the connection's address offers TLS, which then follows this handler. */
    private boolean addOptionalTls(ChannelHandlerContext context) {
      for (OptionalTls offered : optional) {
        if (offered.isFor(context.channel().parent())) {
          SslHandler tls = offered.handler(context.channel());
          context.pipeline().addAfter(context.name(), null, tls);
          handshakes.started(context.channel(), tls);
          return true;
        }
      }
      return false;
    }

    private boolean hasNoTls(ChannelPipeline pipeline) {
      return pipeline.get(SslHandler.class) == null
          && pipeline.get(SslClientHelloHandler.class) == null;
    }
  }

  /**
   * The transport of Vert.x, with an {@link AcceptHandler} added to each server before it binds.
   * Only a transport gives public access to the bytes of a connection before Vert.x reads them.
   */
  private final class DetectingTransport implements io.vertx.core.transport.Transport, Transport {

    private final io.vertx.core.transport.Transport original;
    private final Transport implementation;

    DetectingTransport(io.vertx.core.transport.Transport original) {
      this.original = original;
      this.implementation = original.implementation();
    }

    @Override
    public void configure(TcpConfig config, boolean domain, ServerBootstrap bootstrap) {
      implementation.configure(config, domain, bootstrap);
      bootstrap.handler(new AcceptHandler());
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
    public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory factory, int ratio) {
      return implementation.eventLoopGroup(type, threads, factory, ratio);
    }

    @Override
    @SuppressWarnings("deprecation") // required by the interface of Vert.x
    public DatagramChannel datagramChannel(InternetProtocolFamily family) {
      return implementation.datagramChannel(family);
    }

    @Override
    public ChannelFactory<? extends DatagramChannel> datagramChannelFactory() {
      return implementation.datagramChannelFactory();
    }

    @Override
    public ChannelFactory<? extends Channel> channelFactory(boolean domain) {
      return implementation.channelFactory(domain);
    }

    @Override
    public ChannelFactory<? extends ServerChannel> serverChannelFactory(boolean domain) {
      return implementation.serverChannelFactory(domain);
    }

    @Override
    public void configure(DatagramChannel channel, DatagramSocketOptions options) {
      implementation.configure(channel, options);
    }

    @Override
    public void configure(TcpConfig config, boolean domain, Bootstrap bootstrap) {
      implementation.configure(config, domain, bootstrap);
    }
  }
}
