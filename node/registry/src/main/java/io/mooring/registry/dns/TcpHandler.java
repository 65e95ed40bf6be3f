package io.mooring.registry.dns;

import io.mooring.base.Limits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.ByteBuffer;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Responds to one connection's queries in order (RFC 7766). A 40-byte query can produce a 64 KiB
 * response, so queries are processed only while the channel is writable. Netty's frame decoders are
 * unsuitable because they emit every frame that has arrived.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
final class TcpHandler extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(TcpHandler.class);

  private static final int LENGTH_BYTES = 2;

  private final Responder responder;
  private final TcpConnections connections;
  private final DnsMeter meter;
  private final ByteBuf pendingInput = Unpooled.buffer(0);
  private @Nullable Future<?> idleTimeout;
  private boolean inputEnded;

  TcpHandler(Responder responder, TcpConnections connections, DnsMeter meter) {
    this.responder = responder;
    this.connections = connections;
    this.meter = meter;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    markActive(context.channel());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    pendingInput.discardReadBytes().writeBytes(bytes);
    bytes.release();
    processQueries(context);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    context.channel().config().setAutoRead(context.channel().isWritable());
    if (context.channel().isWritable()) {
      // Defer until after the flush that triggered this event, so that other clients are not
      // starved.
      context.executor().execute(() -> processQueries(context));
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true;
      processQueries(context);
    }
  }

  private void processQueries(ChannelHandlerContext context) {
    Channel channel = context.channel();
    while (channel.isWritable() && pendingInput.readableBytes() >= LENGTH_BYTES) {
      int length = pendingInput.getUnsignedShort(pendingInput.readerIndex());
      boolean tooLarge = length > Limits.DNS_QUERY_BYTES;
      if (!tooLarge && pendingInput.readableBytes() < LENGTH_BYTES + length) {
        break;
      }
      Query query =
          tooLarge ? null : Query.parse(pendingInput.skipBytes(LENGTH_BYTES).readSlice(length));
      if (query == null) {
        meter.malformed.increment();
        context.flush().close();
        return;
      }
      ByteBuffer response = responder.respondOverTcp(query);
      ByteBuf frame = context.alloc().ioBuffer(LENGTH_BYTES + response.remaining());
      context.write(frame.writeShort(response.remaining()).writeBytes(response));
      markActive(channel);
    }
    if (inputEnded && channel.isWritable()) {
      context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    } else {
      context.flush();
    }
  }

  /**
   * Resets the idle timeout. Partial queries do not count, so trickling bytes cannot keep a
   * connection open.
   */
  private void markActive(Channel channel) {
    cancelTimeout();
    idleTimeout =
        channel
            .eventLoop()
            .schedule(() -> channel.close(), Limits.DNS_IDLE_SECONDS, TimeUnit.SECONDS);
    connections.markActive(channel);
  }

  private void cancelTimeout() {
    if (idleTimeout != null) {
      idleTimeout.cancel(false);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    cancelTimeout();
    connections.onClosed(context.channel());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("a DNS connection failed", cause);
    context.close();
  }
}
