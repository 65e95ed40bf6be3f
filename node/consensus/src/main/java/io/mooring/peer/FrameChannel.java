package io.mooring.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.vertx.VertxContext;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a connection for Raft messages. The connection begins as an HTTP/1.1 request to a peer
 * URL, which is upgraded. From then on it carries frames in both directions:
 *
 * <pre>
 *   | length 4, big-endian | a PeerFrame of peer.proto |
 * </pre>
 *
 * <p>The upgrade frees the connection from the event loop of its listener, so it can move to that
 * of Raft. A write crosses between network and Raft several times, and no crossing has to wake
 * another thread. Everything else that arrives at a peer URL stays away from Raft's thread:
 * handshakes, snapshots and gRPC calls.
 *
 * <p>Confined to the raft loop once it is open.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
final class FrameChannel {

  private static final Logger LOG = LoggerFactory.getLogger(FrameChannel.class);

  /** Path of the request. */
  static final String PATH = "/mooring/raft";

  /** Path of the request of a {@link ReverseOffer}. */
  static final String REVERSE_PATH = PATH + "/reverse";

  /** Value of the header {@code Upgrade} in request and response. */
  static final String PROTOCOL = "mooring-raft";

  private static final WriteBufferWaterMark WRITE_QUEUE_BYTES =
      new WriteBufferWaterMark(512 << 10, 1 << 20);

  private static final String CLOSED = "the connection was closed";

  /** Receives the events of an open channel, until it is closed. */
  interface Listener {

    void received(PeerFrame frame);

    /** Reports a frame that is too long or cannot be parsed. No frame follows. */
    void unreadable();

    /** Reports that the connection has broken, or that the other end has closed it. */
    void closed(Throwable cause);

    /** Reports that the channel is no longer full. */
    default void drained() {}
  }

  private final Channel channel;
  private final VertxLoop loop;
  private final int maxFrameBytes;

  /** Null before {@link #open}, and once nothing is reported any more. */
  private @Nullable Listener listener;

  private boolean opened;
  private boolean unreadable;
  private boolean bytesArrived;

  private FrameChannel(Channel channel, VertxLoop loop, int maxFrameBytes) {
    this.channel = channel;
    this.loop = loop;
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Takes a connection that has just been upgraded away from Vert.x. Called on its event loop.
   * Closing its server or client still closes it.
   *
   * @param loop the raft loop, on which the future completes
   * @return a channel that reports nothing before {@link #open}
   */
  static Future<FrameChannel> takeOver(Channel channel, VertxLoop loop, int maxFrameBytes) {
    channel.config().setAutoRead(false).setWriteBufferWaterMark(WRITE_QUEUE_BYTES);
    FrameChannel frames = new FrameChannel(channel, loop, maxFrameBytes);
    Promise<FrameChannel> moved = loop.promise();
    // The handlers of Vert.x have not returned from the request or response yet.
    channel.eventLoop().execute(() -> frames.replaceHandlersAndMove(moved));
    return moved.future();
  }

  private void replaceHandlersAndMove(Promise<FrameChannel> moved) {
    if (!channel.isActive()) {
      moved.fail(new PeerUnavailableException(CLOSED));
      return;
    }
    ChannelPipeline pipeline = channel.pipeline();
    Decoder decoder = new Decoder();
    ChannelHandlerContext tls = pipeline.context(SslHandler.class);
    if (tls == null) {
      pipeline.addFirst(decoder);
    } else {
      pipeline.addAfter(tls.name(), null, decoder);
    }
    // Vert.x takes the connection for closed, and frees its timers and its place in a pool.
    pipeline.context(decoder).fireChannelInactive();
    while (pipeline.last() != decoder) {
      pipeline.removeLast();
    }

    EventLoop target = new VertxContext(loop.context()).eventLoop();
    if (channel.eventLoop() == target) {
      moved.complete(this);
      return;
    }
    channel
        .deregister()
        .addListener(
            left ->
                target.register(channel).addListener(done -> moved.complete(this, done.cause())));
  }

  /** Begins to read, or passes an open channel on to another listener. */
  void open(Listener newListener) {
    listener = newListener;
    if (opened) {
      return;
    }
    opened = true;
    if (channel.isActive()) {
      channel.config().setAutoRead(true);
      ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
      // The decoder may have bytes already, although it has not asked for any.
      (tls == null ? channel.pipeline() : tls).fireChannelRead(Unpooled.EMPTY_BUFFER);
    } else {
      broken(new PeerUnavailableException(CLOSED));
    }
  }

  /** Returns the result of the TLS handshake; null for a connection without TLS. */
  @Nullable SSLSession tlsSession() {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    return tls == null ? null : tls.engine().getSession();
  }

  /** Whether so much waits for the network that a writer should wait for the channel to drain. */
  boolean isFull() {
    return !channel.isWritable();
  }

  /** Sends a frame. A failure is reported as the end of the connection. */
  void write(PeerFrame frame) {
    int length = frame.getSerializedSize();
    byte[] bytes = new byte[Integer.BYTES + length];
    ByteBuffer.wrap(bytes).putInt(length);
    try {
      frame.writeTo(CodedOutputStream.newInstance(bytes, Integer.BYTES, length));
    } catch (IOException e) {
      throw new AssertionError("a frame is longer than its size", e);
    }
    channel.writeAndFlush(Unpooled.wrappedBuffer(bytes), channel.voidPromise());
  }

  /** Returns whether bytes have arrived since the last call, even a part of a frame. */
  boolean takeBytesArrived() {
    boolean arrived = bytesArrived;
    bytesArrived = false;
    return arrived;
  }

  /**
   * Leaves the other end some time to read the last frames; the listener gets no further event.
   * Closing at once with unread bytes would reset the connection, and might destroy those frames.
   */
  void closeAfter(long lingerNs) {
    listener = null;
    loop.timer(lingerNs, this::close);
  }

  /** Closes the connection; the listener gets no further event. */
  void close() {
    listener = null;
    channel.close();
  }

  private void broken(Throwable cause) {
    Listener current = listener;
    close();
    if (current != null) {
      current.closed(cause);
    }
  }

  private static @Nullable PeerFrame parse(byte[] bytes) {
    // MessageCodec copies the data of each entry, so the frame need not.
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(true);
    try {
      return PeerFrame.parseFrom(in);
    } catch (IOException e) {
      return null;
    }
  }

  private final class Decoder extends ByteToMessageDecoder {

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> unused) {
      if (!opened) {
        return;
      }
      bytesArrived = true;
      Listener current = listener;
      if (current == null || unreadable) {
        in.skipBytes(in.readableBytes());
        return;
      }
      if (in.readableBytes() < Integer.BYTES) {
        return;
      }
      long length = in.getUnsignedInt(in.readerIndex());
      if (length <= maxFrameBytes && in.readableBytes() - Integer.BYTES < length) {
        return;
      }
      in.skipBytes(Integer.BYTES);
      PeerFrame frame =
          length > maxFrameBytes ? null : parse(ByteBufUtil.getBytes(in.readSlice((int) length)));
      if (frame == null) {
        unreadable = true;
        current.unreadable();
      } else {
        current.received(frame);
      }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      if (listener != null && channel.isWritable()) {
        loop.execute(this::drained); // not in the midst of a write
      }
    }

    private void drained() {
      if (listener != null) {
        listener.drained();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
      super.channelInactive(context);
      broken(new PeerUnavailableException(CLOSED));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable thrown) {
      Throwable wrapped = thrown instanceof DecoderException ? thrown.getCause() : null;
      Throwable cause = wrapped == null ? thrown : wrapped;
      if (!(cause instanceof IOException)) {
        LOG.error("error on the peer connection with {}", channel.remoteAddress(), cause);
      }
      broken(cause);
    }
  }
}
