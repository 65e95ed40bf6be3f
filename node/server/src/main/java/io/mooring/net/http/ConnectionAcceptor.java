package io.mooring.net.http;

import io.mooring.base.Resources;
import io.mooring.net.tls.HandshakeLimit;
import io.mooring.net.vertx.AcceptingTransport;
import io.mooring.net.vertx.PrefaceSplitter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslClientHelloHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.vertx.core.transport.Transport;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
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
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class ConnectionAcceptor {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionAcceptor.class);

  /** Content type of a TLS record that carries a handshake; no HTTP request begins with it. */
  private static final byte HANDSHAKE = 0x16;

  private final HandshakeLimit clientHandshakes;

  /** Apart from those of clients, so that a crowd of clients keeps no member out. */
  private final HandshakeLimit otherHandshakes;

  private final ClientConnections connections;
  private final List<OptionalTls> optional = new CopyOnWriteArrayList<>();
  private final LongAdder tlsOnPlaintext = new LongAdder();

  /**
   * Creates the acceptor of a member.
   *
   * @param connections decides whether a connection is admitted
   * @param resources size the limits of TLS handshakes
   */
  public ConnectionAcceptor(ClientConnections connections, Resources resources) {
    this.connections = connections;
    this.clientHandshakes = HandshakeLimit.ofProcessors(resources);
    this.otherHandshakes = HandshakeLimit.ofProcessors(resources);
  }

  /** Returns a transport that checks each accepted connection before the given one serves it. */
  public Transport over(Transport transport) {
    return AcceptingTransport.over(transport, new AcceptHandler());
  }

  /** Serves TLS beside plain connections on an address. To be called before it is bound. */
  public void offer(OptionalTls tls) {
    optional.add(tls);
  }

  /** Returns how many connections were closed for a TLS handshake on a plaintext port. */
  public long tlsOnPlaintext() {
    return tlsOnPlaintext.sum();
  }

  private void handshakeStarted(Channel connection, SslHandler tls) {
    HandshakeLimit limit = connections.isOfClient(connection) ? clientHandshakes : otherHandshakes;
    limit.started(connection, tls);
  }

  private void report(@Nullable SocketAddress from) {
    tlsOnPlaintext.increment();
    LOG.warn("{} sent a TLS handshake to a plaintext port", from);
  }

  /** Receives accepted connections, which are the messages in a listening socket's pipeline. */
  @ChannelHandler.Sharable
  private final class AcceptHandler extends ChannelInboundHandlerAdapter {

    @Override
    public void channelActive(ChannelHandlerContext context) {
      connections.bound(context.channel());
      context.fireChannelActive();
    }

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
        handshakeStarted(context.channel(), tls);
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
          handshakeStarted(context.channel(), tls);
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
}
