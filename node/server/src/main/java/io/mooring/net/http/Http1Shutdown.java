package io.mooring.net.http;

import io.mooring.net.http2.ServerConnection;
import io.mooring.net.vertx.NettyChannel;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.websocketx.WebSocketFrameEncoder;
import java.util.concurrent.TimeUnit;

/**
 * Ensures that an HTTP/1.1 connection's last response is sent in full at shutdown. Vert.x closes
 * the connection as soon as a response has ended, and Netty would discard whatever is not yet
 * written to the socket.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports results through the promises
final class Http1Shutdown extends ConnectionTimer {

  private boolean stopping;

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (NettyChannel.isShutdown(event)) {
      stopping = true;
      schedule(context, TimeUnit.SECONDS.toNanos(ServerConnection.SHUTDOWN_SECONDS));
      if (context.pipeline().get(WebSocketFrameEncoder.class) != null) {
        return; // Vert.x would close mid-message. The call closes the WebSocket when it ends.
      }
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (stopping
        && message instanceof HttpResponse response
        && response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
      // Otherwise the client would send its next request on a closed connection.
      response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    }
    context.write(message, promise);
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (stopping) {
      context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> context.close(promise));
    } else {
      context.close(promise);
    }
  }

  @Override
  void onTimeout(ChannelHandlerContext context) {
    ClientConnections.close(context.channel());
  }
}
