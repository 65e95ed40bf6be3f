package io.mooring.bench.target;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/** A TCP proxy on loopback that delays all data by a fixed time in each direction. */
@SuppressWarnings("FutureReturnValueIgnored") // fire-and-forget timers and writes
final class DelayProxy implements AutoCloseable {

  private static final boolean EPOLL = Epoll.isAvailable();

  private final long delayNs;
  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, EPOLL ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());

  DelayProxy(long delayNs) {
    this.delayNs = delayNs;
  }

  /** Forwards connections from one port to another. */
  void forward(int fromPort, int toPort) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(EPOLL ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .childOption(ChannelOption.AUTO_READ, false)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel accepted) {
                    connect(accepted, toPort);
                  }
                })
            .bind(loopback(fromPort))
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("--peer-delay: cannot listen on port " + fromPort, bound.cause());
    }
  }

  private void connect(Channel accepted, int port) {
    ChannelFuture upstream =
        new Bootstrap()
            .group(loop)
            .channel(EPOLL ? EpollSocketChannel.class : NioSocketChannel.class)
            .handler(new Relay(accepted))
            .connect(loopback(port));
    accepted.pipeline().addLast(new Relay(upstream.channel()));
    upstream.addListener(done -> {
      if (done.isSuccess()) {
        accepted.config().setAutoRead(true);
      } else {
        accepted.close();
      }
    });
  }

  private static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }

  /**
   * Relays one direction of a connection. Data stays in order, because timers with the same delay
   * fire in order.
   */
  private final class Relay extends ChannelInboundHandlerAdapter {
    private final Channel other;

    Relay(Channel other) {
      this.other = other;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object data) {
      runAfterDelay(() -> other.writeAndFlush(data));
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      other.config().setAutoRead(context.channel().isWritable());
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      runAfterDelay(other::close);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.close();
    }

    private void runAfterDelay(Runnable task) {
      other.eventLoop().schedule(task, delayNs, TimeUnit.NANOSECONDS);
    }
  }
}
