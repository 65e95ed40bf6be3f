package io.mooring.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.vertx.NettyChannel;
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
 * One end of a connection that carries Raft messages. The connection starts as an HTTP/1.1 upgrade
 * request to a peer URL, and then carries frames in both directions:
 *
 * <pre>
 *   | length 4, big-endian | a PeerFrame of peer.proto |
 * </pre>
 *
 * <p>The upgrade detaches the connection from its listener's event loop, so that it can move to the
 * Raft event loop. A client write passes between the network and Raft several times, and this way
 * none of those hops has to wake another thread. All other traffic on a peer URL (handshakes, Raft
 * snapshots and gRPC calls) stays off the Raft thread.
 *
 * <p>Confined to the Raft event loop once open.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
final class FrameChannel {

  private static final Logger LOG = LoggerFactory.getLogger(FrameChannel.class);

  /** Path of the upgrade request. */
  static final String PATH = "/mooring/raft";

  /** Path of the upgrade request that a {@link ReverseDialer} sends. */
  static final String REVERSE_PATH = PATH + "/reverse";

  /** Value of the {@code Upgrade} header in both the request and the response. */
  static final String PROTOCOL = "mooring-raft";

  private static final WriteBufferWaterMark WRITE_QUEUE_BYTES =
      new WriteBufferWaterMark(512 << 10, 1 << 20);

  private static final String CLOSED_MESSAGE = "the connection was closed";

  /** Receives the events of an open channel, until it is closed. */
  interface Listener {

    void onFrame(PeerFrame frame);

    /** Called for a frame that is too long or cannot be parsed. No further frames are delivered. */
    void onUnreadableFrame();

    /** Called when the connection breaks or the peer closes it. */
    void onClosed(Throwable cause);

    /** Called when the channel becomes writable again. */
    default void onWritable() {}
  }

  private final Channel channel;
  private final VertxLoop loop;
  private final int maxFrameBytes;

  /** Null before {@link #open} and after closing. */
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
   * Takes over a newly upgraded connection from Vert.x. Must be called on the connection's event
   * loop. Closing the Vert.x server or client still closes the connection.
   *
   * @param loop the Raft event loop, on which the future completes
   * @return a channel that delivers no events until {@link #open} is called
   */
  static Future<FrameChannel> takeOver(Channel channel, VertxLoop loop, int maxFrameBytes) {
    channel.config().setAutoRead(false).setWriteBufferWaterMark(WRITE_QUEUE_BYTES);
    FrameChannel frames = new FrameChannel(channel, loop, maxFrameBytes);
    Promise<FrameChannel> moved = loop.promise();
    // Deferred, because the Vert.x handlers are still processing the request or response.
    channel.eventLoop().execute(() -> frames.replaceHandlersAndMove(moved));
    return moved.future();
  }

  @SuppressWarnings("ReferenceEquality") // event loops are compared by identity
  private void replaceHandlersAndMove(Promise<FrameChannel> moved) {
    if (!channel.isActive()) {
      moved.fail(new PeerUnavailableException(CLOSED_MESSAGE));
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
    // Make Vert.x treat the connection as closed, so that it releases its timers and pool slot.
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
        .addListener(deregistered ->
            target.register(channel).addListener(done -> moved.complete(this, done.cause())));
  }

  /** Starts reading, or replaces the listener if the channel is already open. */
  void open(Listener newListener) {
    listener = newListener;
    if (opened) {
      return;
    }
    opened = true;
    if (channel.isActive()) {
      channel.config().setAutoRead(true);
      ChannelHandlerContext tls = channel.pipeline().context(SslHandler.class);
      // The decoder may already have buffered bytes, even though it never requested a read.
      (tls == null ? channel.pipeline() : tls).fireChannelRead(Unpooled.EMPTY_BUFFER);
    } else {
      closeWithError(new PeerUnavailableException(CLOSED_MESSAGE));
    }
  }

  /** Returns whether the other end is on this host. */
  boolean isLocal() {
    return NettyChannel.isLocal(channel);
  }

  /** Returns the TLS session, or null for a plaintext connection. */
  @Nullable SSLSession tlsSession() {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    return tls == null ? null : tls.engine().getSession();
  }

  /** Whether the write queue is full, in which case a writer should wait for it to drain. */
  boolean isFull() {
    return !channel.isWritable();
  }

  /** Sends a frame. A failure is reported through {@link Listener#onClosed}. */
  void write(PeerFrame frame) {
    int length = frame.getSerializedSize();
    byte[] bytes = new byte[Integer.BYTES + length];
    ByteBuffer.wrap(bytes).putInt(length);
    try {
      frame.writeTo(CodedOutputStream.newInstance(bytes, Integer.BYTES, length));
    } catch (IOException e) {
      throw new AssertionError("frame exceeds its computed size", e);
    }
    channel.writeAndFlush(Unpooled.wrappedBuffer(bytes), channel.voidPromise());
  }

  /** Returns whether any bytes, even a partial frame, have arrived since the last call. */
  boolean takeBytesArrived() {
    boolean arrived = bytesArrived;
    bytesArrived = false;
    return arrived;
  }

  /**
   * Closes the connection after giving the peer time to read the last frames. Closing immediately
   * with unread input would reset the connection, which could discard those frames. The listener
   * receives no further events.
   */
  void closeAfter(long lingerNs) {
    listener = null;
    loop.timer(lingerNs, this::close);
  }

  /** Closes the connection. The listener receives no further events. */
  void close() {
    listener = null;
    channel.close();
  }

  private void closeWithError(Throwable cause) {
    Listener current = listener;
    close();
    if (current != null) {
      current.onClosed(cause);
    }
  }

  private static @Nullable PeerFrame parse(byte[] bytes) {
    // MessageCodec copies each entry's data, so the frame can alias the buffer.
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
        current.onUnreadableFrame();
      } else {
        current.onFrame(frame);
      }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      if (listener != null && channel.isWritable()) {
        loop.execute(this::notifyWritable); // deferred, because a write may be in progress
      }
    }

    private void notifyWritable() {
      if (listener != null) {
        listener.onWritable();
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
      super.channelInactive(context);
      closeWithError(new PeerUnavailableException(CLOSED_MESSAGE));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable thrown) {
      Throwable wrapped = thrown instanceof DecoderException ? thrown.getCause() : null;
      Throwable cause = wrapped == null ? thrown : wrapped;
      if (!(cause instanceof IOException)) {
        LOG.error("error on the peer connection with {}", channel.remoteAddress(), cause);
      }
      closeWithError(cause);
    }
  }
}
