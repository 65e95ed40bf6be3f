package io.mooring.bench.load;

import io.mooring.loadclient.Endpoint;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A no-op server that immediately responds to every call with a put response. The load generator's
 * throughput against it is the upper bound of any measurement. Running against it also warms up the
 * load generator, whose JIT compilation would otherwise distort a real server's first seconds.
 */
@SuppressWarnings("FutureReturnValueIgnored") // fire-and-forget timers and callbacks
public final class NullServer implements AutoCloseable {

  private static final int PREFACE_BYTES = 24;
  private static final int FRAME_HEADER_BYTES = 9;
  private static final int WINDOW_BYTES = 1 << 30;

  /**
   * The body that follows ":status: 200": one gRPC message, whose response header has revision 1.
   */
  private static final byte[] REPLY = {0, 0, 0, 0, 4, 0x0A, 2, 0x18, 1};

  /** "grpc-status: 0", as an HPACK literal without indexing. */
  private static final byte[] TRAILERS = {
    0, 11, 'g', 'r', 'p', 'c', '-', 's', 't', 'a', 't', 'u', 's', 1, '0'
  };

  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
  private final Channel listener;

  public NullServer() {
    listener =
        new ServerBootstrap()
            .group(loop)
            .channel(
                Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(new NoOpHandler());
                  }
                })
            .bind("127.0.0.1", 0)
            .syncUninterruptibly()
            .channel();
  }

  public Endpoint endpoint() {
    return new Endpoint(
        "127.0.0.1", ((InetSocketAddress) listener.localAddress()).getPort(), false);
  }

  @Override
  public void close() {
    listener.close();
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  private static final class NoOpHandler extends ByteToMessageDecoder {
    private boolean prefaceReceived;
    private int unacknowledgedBytes;

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> unused) {
      ByteBuf out = ctx.alloc().directBuffer();
      if (!prefaceReceived && in.readableBytes() >= PREFACE_BYTES) {
        in.skipBytes(PREFACE_BYTES);
        prefaceReceived = true;
        writeFrameHeader(out, 6, Http2FrameTypes.SETTINGS, 0, 0)
            .writeShort(4)
            .writeInt(WINDOW_BYTES);
        writeFrameHeader(out, 4, Http2FrameTypes.WINDOW_UPDATE, 0, 0).writeInt(WINDOW_BYTES);
      }
      while (prefaceReceived && in.readableBytes() >= FRAME_HEADER_BYTES) {
        int length = in.getUnsignedMedium(in.readerIndex());
        if (in.readableBytes() < FRAME_HEADER_BYTES + length) {
          break;
        }
        int type = in.getByte(in.readerIndex() + 3);
        int flags = in.getByte(in.readerIndex() + 4);
        int stream = in.getInt(in.readerIndex() + 5);
        in.skipBytes(FRAME_HEADER_BYTES + length);
        if (type == Http2FrameTypes.SETTINGS && flags == 0) {
          writeFrameHeader(out, 0, Http2FrameTypes.SETTINGS, 1, 0);
        } else if (type == Http2FrameTypes.DATA) {
          onData(out, length, flags, stream);
        }
      }
      if (out.isReadable()) {
        ctx.writeAndFlush(out, ctx.voidPromise());
      } else {
        out.release();
      }
    }

    private void onData(ByteBuf out, int length, int flags, int stream) {
      unacknowledgedBytes += length;
      if (unacknowledgedBytes > WINDOW_BYTES / 4) {
        writeFrameHeader(out, 4, Http2FrameTypes.WINDOW_UPDATE, 0, 0).writeInt(unacknowledgedBytes);
        unacknowledgedBytes = 0;
      }
      if ((flags & Http2Flags.END_STREAM) != 0) {
        writeFrameHeader(out, 1, Http2FrameTypes.HEADERS, 4, stream).writeByte(0x88);
        writeFrameHeader(out, REPLY.length, Http2FrameTypes.DATA, 0, stream).writeBytes(REPLY);
        writeFrameHeader(
                out, TRAILERS.length, Http2FrameTypes.HEADERS, 4 | Http2Flags.END_STREAM, stream)
            .writeBytes(TRAILERS);
      }
    }

    private static ByteBuf writeFrameHeader(
        ByteBuf out, int length, int type, int flags, int stream) {
      return out.writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream);
    }
  }
}
