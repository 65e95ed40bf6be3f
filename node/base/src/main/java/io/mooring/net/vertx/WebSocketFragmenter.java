package io.mooring.net.vertx;

import io.mooring.base.Limits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.vertx.core.http.HttpConnection;
import java.util.List;

/**
 * Splits a client's large WebSocket frames into fragments as they arrive, as RFC 6455 allows
 * intermediaries to do. Netty buffers a frame until it is complete, in memory that is not charged
 * to any account. Fragments instead reach the JSON gateway like the chunks of an HTTP body, and are
 * charged there.
 *
 * <pre>
 * | final, opcode | masked, length | extended length, 0, 2 or 8 | mask, 4 | payload |
 * </pre>
 */
public final class WebSocketFragmenter extends ByteToMessageDecoder {

  /**
   * The largest frame passed to Netty. It is a multiple of 4, so all fragments can use the same
   * mask.
   */
  public static final int FRAGMENT_BYTES = 4 << 10;

  private static final int FINAL = 0x80;
  private static final int MASKED = 0x80;
  private static final int LENGTH_OF_2_BYTES = 126;
  private static final int LENGTH_OF_8_BYTES = 127;
  private static final int FRAGMENT_HEADER_BYTES = 8;

  /** The frame's first byte. After the first fragment, its opcode is changed to continuation. */
  private int flags;

  private int mask;
  private int remainingBytes;
  private boolean inFrame;

  /**
   * Whether an invalid header was seen. Such a header is passed unchanged to Netty, which closes
   * the WebSocket.
   */
  private boolean invalid;

  WebSocketFragmenter() {}

  /**
   * Adds a fragmenter to a connection that was just upgraded to a WebSocket, unless it has closed.
   */
  public static void addTo(HttpConnection connection) {
    Channel channel = NettyChannel.of(connection);
    ChannelHandlerContext decoder =
        channel == null ? null : channel.pipeline().context(WebSocketFrameDecoder.class);
    if (decoder != null) {
      decoder.pipeline().addBefore(decoder.name(), null, new WebSocketFragmenter());
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (!inFrame && !invalid && in.isReadable(2)) {
      readHeader(in);
    }
    int length = Math.min(remainingBytes, FRAGMENT_BYTES);
    if (invalid) {
      out.add(in.readRetainedSlice(in.readableBytes()));
    } else if (inFrame && in.isReadable(length)) {
      ByteBuf fragment = context.alloc().buffer(FRAGMENT_HEADER_BYTES + length);
      writeHeader(fragment, length);
      out.add(fragment.writeBytes(in, length));
    }
  }

  /** Consumes a header only if it is complete and valid. */
  private void readHeader(ByteBuf in) {
    int start = in.readerIndex();
    int second = in.getUnsignedByte(start + 1);
    int shortLength = second & ~MASKED;
    int lengthBytes =
        switch (shortLength) {
          case LENGTH_OF_2_BYTES -> 2;
          case LENGTH_OF_8_BYTES -> 8;
          default -> 0;
        };
    invalid = (second & MASKED) == 0;
    if (invalid || !in.isReadable(2 + lengthBytes + Integer.BYTES)) {
      return;
    }
    long length =
        switch (lengthBytes) {
          case 2 -> in.getUnsignedShort(start + 2);
          case 8 -> in.getLong(start + 2);
          default -> shortLength;
        };
    invalid = length < 0 || length > Limits.WEB_SOCKET_FRAME_BYTES;
    if (!invalid) {
      flags = in.readUnsignedByte();
      mask = in.skipBytes(1 + lengthBytes).readInt();
      remainingBytes = (int) length;
      inFrame = true;
    }
  }

  private void writeHeader(ByteBuf fragment, int length) {
    remainingBytes -= length;
    inFrame = remainingBytes > 0;
    fragment.writeByte(inFrame ? flags & ~FINAL : flags);
    flags &= FINAL;
    if (length < LENGTH_OF_2_BYTES) {
      fragment.writeByte(MASKED | length);
    } else {
      fragment.writeByte(MASKED | LENGTH_OF_2_BYTES).writeShort(length);
    }
    fragment.writeInt(mask);
  }
}
