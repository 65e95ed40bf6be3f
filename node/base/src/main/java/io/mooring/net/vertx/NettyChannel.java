package io.mooring.net.vertx;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.impl.UnpooledHttpClientConnection;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.core.net.impl.ShutdownEvent;
import org.jspecify.annotations.Nullable;

/**
 * The Netty channel below a connection of Vert.x, and what Vert.x puts into its pipeline. To be
 * used on the event loop of the connection.
 */
public final class NettyChannel {

  /** The name that Vert.x gives to its own handler, the last one in the pipeline. */
  private static final String VERTX_HANDLER = "handler";

  private NettyChannel() {}

  /** Returns the channel of a connection, or null. */
  public static @Nullable Channel of(HttpConnection connection) {
    Object actual =
        connection instanceof UnpooledHttpClientConnection client ? client.unwrap() : connection;
    return actual instanceof ConnectionBase internal ? internal.channel() : null;
  }

  /** Returns the handler of HTTP/2 frames; null for a connection with another protocol. */
  public static @Nullable Http2ConnectionHandler http2(HttpConnection connection) {
    Channel channel = of(connection);
    return channel == null ? null : channel.pipeline().get(Http2ConnectionHandler.class);
  }

  /** Adds handlers, in their order, directly before that of Vert.x. */
  public static void addBeforeVertx(Channel channel, ChannelHandler... handlers) {
    for (ChannelHandler handler : handlers) {
      channel.pipeline().addBefore(VERTX_HANDLER, null, handler);
    }
  }

  /**
   * Breaks a response off, and drops what its client has not read. Vert.x closes a connection of
   * HTTP/1.1 only after its pending writes, which would keep their replies on the heap.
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
   * Closes a connection past all its handlers, which might wait for a client that does not read.
   * Any thread.
   */
  public static void closeNow(Channel channel) {
    ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null) {
      var unused = first.close();
    }
  }

  /** Whether a user event of the pipeline says that the server begins to shut down. */
  public static boolean isShutdown(Object event) {
    return event instanceof ShutdownEvent;
  }
}
