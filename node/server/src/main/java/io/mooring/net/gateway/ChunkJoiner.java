package io.mooring.net.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.base.Check;
import io.mooring.net.vertx.NettyChannel;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.LastHttpContent;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.ArrayDeque;

/**
 * Sends several writes to an HTTP/1.1 response as a single chunk. Clients such as etcd3gw parse
 * each chunk of a stream as one message, but Netty turns each write into a chunk. Writing a whole
 * message in one piece would keep its entire text in memory for every slow client.
 *
 * <p>This handler frames the chunk itself and bypasses Netty's encoder. Vert.x may queue writes, so
 * an empty write marks where the chunk begins. Confined to the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports results through the promises
final class ChunkJoiner extends ChannelOutboundHandlerAdapter {

  private static final String LINE_END = "\r\n";

  private final ChannelHandlerContext encoder;

  /** The lengths of announced chunks whose marker writes have not arrived yet. */
  private final ArrayDeque<Long> announced = new ArrayDeque<>(1);

  /** Bytes remaining in the current chunk; 0 between chunks. */
  private long remainingBytes;

  private ChunkJoiner(ChannelHandlerContext encoder) {
    this.encoder = encoder;
  }

  /**
   * Joins the next writes to the response into one chunk. The response headers must already be set.
   *
   * @param lengthBytes the exact total length of those writes
   */
  static void beginChunk(HttpServerRequest request, long lengthBytes) {
    ChannelPipeline pipeline =
        Check.present(NettyChannel.of(request.connection()), "the connection has no channel")
            .pipeline();
    ChannelHandlerContext encoder = pipeline.context(HttpResponseEncoder.class);
    if (encoder == null) {
      return; // The connection has closed.
    }
    ChunkJoiner joiner = pipeline.get(ChunkJoiner.class);
    if (joiner == null) {
      joiner = new ChunkJoiner(encoder);
      pipeline.addAfter(encoder.name(), null, joiner);
    }
    HttpServerResponse response = request.response();
    if (!response.headWritten()) {
      response.setChunked(true).writeHead();
    }
    joiner.announced.add(lengthBytes);
    response.write(Buffer.buffer(0));
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (!(message instanceof HttpContent content) || message instanceof HttpResponse) {
      context.write(message, promise);
    } else if (remainingBytes > 0) {
      writePart(context, content, promise);
    } else if (!announced.isEmpty() && !content.content().isReadable()) {
      content.release();
      remainingBytes = announced.remove();
      encoder.write(ascii(Long.toHexString(remainingBytes) + LINE_END), promise);
    } else {
      context.write(message, promise);
    }
  }

  private void writePart(ChannelHandlerContext context, HttpContent part, ChannelPromise promise) {
    remainingBytes -= part.content().readableBytes();
    Check.that(remainingBytes >= 0, "a message is longer than its chunk");
    if (remainingBytes > 0) {
      encoder.write(part.content(), promise);
      return;
    }
    encoder.write(part.content(), encoder.voidPromise());
    if (part instanceof LastHttpContent) {
      encoder.write(ascii(LINE_END), encoder.voidPromise());
      context.write(LastHttpContent.EMPTY_LAST_CONTENT, promise);
    } else {
      encoder.write(ascii(LINE_END), promise);
    }
  }

  private static ByteBuf ascii(String text) {
    return Unpooled.wrappedBuffer(text.getBytes(US_ASCII));
  }
}
