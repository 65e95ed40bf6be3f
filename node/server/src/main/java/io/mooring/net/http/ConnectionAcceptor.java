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
 * Intercepts every connection that the member's listeners accept, before Vert.x reads from it.
 *
 * <ol>
 *   <li>{@link ClientConnections#admit} counts it, or closes it if there are too many.
 *   <li>On a TLS port, its handshake is subject to a {@link HandshakeLimit}.
 *   <li>If it starts a TLS handshake on a plaintext port, it gets that port's {@link OptionalTls},
 *       or is closed if there is none. Otherwise both sides would wait forever: the client for a
 *       response to its ClientHello, and the HTTP/1 decoder for the end of the request line.
 * </ol>
 *
 * <p>Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class ConnectionAcceptor {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionAcceptor.class);

  /** The content type of a TLS handshake record. No HTTP request begins with this byte. */
  private static final byte HANDSHAKE = 0x16;

  private final HandshakeLimit clientHandshakes;

  /** Separate from the client limit, so that a flood of clients cannot lock out other members. */
  private final HandshakeLimit otherHandshakes;

  private final ClientConnections connections;
  private final List<OptionalTls> optionalTlsAddresses = new CopyOnWriteArrayList<>();
  private final LongAdder tlsOnPlaintext = new LongAdder();

  /**
   * Creates a member's acceptor.
   *
   * @param connections decides whether to admit a connection
   * @param resources determines the TLS handshake limits
   */
  public ConnectionAcceptor(ClientConnections connections, Resources resources) {
    this.connections = connections;
    this.clientHandshakes = HandshakeLimit.ofProcessors(resources);
    this.otherHandshakes = HandshakeLimit.ofProcessors(resources);
  }

  /** Wraps a transport so that each accepted connection is checked before it is served. */
  public Transport wrap(Transport transport) {
    return AcceptingTransport.wrap(transport, new AcceptHandler());
  }

  /**
   * Accepts TLS in addition to plaintext on an address. Must be called before the address is bound.
   */
  public void addOptionalTlsAddress(OptionalTls tls) {
    optionalTlsAddresses.add(tls);
  }

  /** Returns the number of connections closed for starting a TLS handshake on a plaintext port. */
  public long tlsOnPlaintext() {
    return tlsOnPlaintext.sum();
  }

  private void onHandshakeStarted(Channel connection, SslHandler tls) {
    HandshakeLimit limit =
        connections.isClientConnection(connection) ? clientHandshakes : otherHandshakes;
    limit.onHandshakeStarted(connection, tls);
  }

  private void reportTlsOnPlaintext(@Nullable SocketAddress from) {
    tlsOnPlaintext.increment();
    LOG.warn("{} sent a TLS handshake to a plaintext port", from);
  }

  /** Receives accepted connections, which are the messages in a listening socket's pipeline. */
  @ChannelHandler.Sharable
  private final class AcceptHandler extends ChannelInboundHandlerAdapter {

    @Override
    public void channelActive(ChannelHandlerContext context) {
      connections.addListener(context.channel());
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

  /**
   * Inspects a connection's first byte, and then replaces itself with a {@link PrefaceSplitter}.
   */
  private final class FirstByteHandler extends ChannelInboundHandlerAdapter {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls != null) {
        onHandshakeStarted(context.channel(), tls);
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
        reportTlsOnPlaintext(context.channel().remoteAddress());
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

    /**
     * Adds a TLS handler after this one if the connection's address offers TLS, and returns whether
     * the handler was added.
     */
    private boolean addOptionalTls(ChannelHandlerContext context) {
      for (OptionalTls offered : optionalTlsAddresses) {
        if (offered.matchesListener(context.channel().parent())) {
          SslHandler tls = offered.newHandler(context.channel());
          context.pipeline().addAfter(context.name(), null, tls);
          onHandshakeStarted(context.channel(), tls);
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
