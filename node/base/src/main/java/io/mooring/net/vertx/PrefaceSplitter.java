package io.mooring.net.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;

/**
 * Forwards a connection's preface separately from the bytes that follow it, so that the pipeline
 * can change in between, and then removes itself.
 *
 * <ul>
 *   <li>HTTP/2 starts with a fixed string and the client's settings. Vert.x responds to these and
 *       reports the connection, and {@code ClientVerticle} then takes it over. The first request
 *       often arrives in the same packet, and must not reach Vert.x before the takeover.
 *   <li>Anything else is HTTP/1.1. As in etcd, requests to upgrade to HTTP/2 are ignored; RFC 9113
 *       deprecates that mechanism.
 * </ul>
 */
public final class PrefaceSplitter extends ChannelInboundHandlerAdapter {

  private static final String CLIENT_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

  /** The offset just past the SETTINGS frame's length, which is its first field. */
  private static final int LENGTH_END = CLIENT_PREFACE.length() + 3;

  private int seenBytes;
  private int settingsBytes;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    for (int i = 0; i < bytes.readableBytes(); i++) {
      if (endsPreface(bytes.getUnsignedByte(bytes.readerIndex() + i))) {
        context.fireChannelRead(bytes.readRetainedSlice(i + 1));
        ChannelHandlerContext http1 = context.pipeline().context(HttpRequestDecoder.class);
        if (http1 != null) {
          context.pipeline().addAfter(http1.name(), null, new UpgradeFilter());
        }
        context.fireChannelRead(bytes);
        context.pipeline().remove(this);
        return;
      }
    }
    context.fireChannelRead(bytes);
  }

  /**
   * Returns whether this is the last byte of the settings, or the first byte that rules out HTTP/2.
   */
  private boolean endsPreface(int next) {
    int at = seenBytes++;
    if (at < CLIENT_PREFACE.length()) {
      return next != CLIENT_PREFACE.charAt(at);
    }
    if (at < LENGTH_END) {
      settingsBytes = settingsBytes << Byte.SIZE | next;
    }
    return seenBytes
        == CLIENT_PREFACE.length() + Http2CodecUtil.FRAME_HEADER_LENGTH + settingsBytes;
  }

  private static final class UpgradeFilter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpRequest request
          && request.headers().contains(HttpHeaderNames.UPGRADE, "h2c", true)) {
        request.headers().remove(HttpHeaderNames.UPGRADE);
      }
      context.fireChannelRead(message);
    }
  }
}
