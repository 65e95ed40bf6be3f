package io.mooring.eventloop;

import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.impl.UnpooledHttpClientConnection;
import io.vertx.core.net.impl.ConnectionBase;
import org.jspecify.annotations.Nullable;

/** Finds the Netty channel below a connection of Vert.x, which has no public method for it. */
public final class NettyChannel {

  private NettyChannel() {}

  /** Returns the channel of a connection, or null. Event loop of the connection. */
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
}
