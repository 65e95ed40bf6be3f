package io.mooring.net.vertx;

import io.mooring.base.Check;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.impl.UnpooledHttpClientConnection;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.net.impl.ShutdownEvent;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the Netty channel and pipeline underlying a Vert.x connection. Must be used on
 * the connection's event loop.
 */
public final class NettyChannel {

  /** The name of Vert.x's own handler, which is last in the pipeline. */
  private static final String VERTX_HANDLER = "handler";

  private NettyChannel() {}

  /** Returns a connection's channel, or null if it is not accessible. */
  public static @Nullable Channel of(HttpConnection connection) {
    Object actual =
        connection instanceof UnpooledHttpClientConnection client ? client.unwrap() : connection;
    return actual instanceof ConnectionBase internal ? internal.channel() : null;
  }

  /** Returns the HTTP/2 frame handler, or null if the connection uses another protocol. */
  public static @Nullable Http2ConnectionHandler http2(HttpConnection connection) {
    Channel channel = of(connection);
    return channel == null ? null : channel.pipeline().get(Http2ConnectionHandler.class);
  }

  /** Runs an action whenever bytes arrive, even if they do not complete a frame. */
  public static void onBytesRead(HttpConnection connection, Runnable action) {
    Check.present(of(connection), "no channel")
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object bytes) {
                action.run();
                context.fireChannelRead(bytes);
              }
            });
  }

  /** Adds handlers, in order, immediately before Vert.x's handler. */
  public static void addBeforeVertx(Channel channel, ChannelHandler... handlers) {
    for (ChannelHandler handler : handlers) {
      channel.pipeline().addBefore(VERTX_HANDLER, null, handler);
    }
  }

  /**
   * Aborts a response and discards whatever the client has not read. Vert.x would close an HTTP/1.1
   * connection only after its pending writes, keeping those responses on the heap.
   */
  public static void reset(HttpServerRequest request) {
    if (request.version() == HttpVersion.HTTP_2) {
      request.response().reset();
      return;
    }
    Channel channel = of(request.connection());
    if (channel != null) {
      closeNow(channel);
    }
  }

  /**
   * Closes a connection, bypassing its handlers, which might wait for a client that is not reading.
   * Thread-safe.
   */
  public static void closeNow(Channel channel) {
    ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null) {
      var _ = first.close();
    }
  }

  /** Returns whether a pipeline user event signals the start of server shutdown. */
  public static boolean isShutdown(Object event) {
    return event instanceof ShutdownEvent;
  }

  /**
   * Returns whether the other end is on this host: it uses a Unix socket, a loopback address, or
   * the address that it connected to.
   */
  public static boolean isLocal(Channel channel) {
    if (channel.remoteAddress() instanceof InetSocketAddress remote
        && channel.localAddress() instanceof InetSocketAddress local) {
      return remote.getAddress().isLoopbackAddress()
          || remote.getAddress().equals(local.getAddress());
    }
    SocketAddress local = channel.localAddress();
    return local != null && !(local instanceof InetSocketAddress);
  }
}
