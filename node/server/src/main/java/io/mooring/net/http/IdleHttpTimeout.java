package io.mooring.net.http;

import io.mooring.base.Limits;
import io.mooring.net.http.ClientConnections.Reason;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.TimeUnit;

/**
 * Closes an HTTP/1.1 connection that has no outstanding request and sends no complete headers:
 * after 10 s if it has never sent a request, and otherwise after 2 minutes. Partial headers do not
 * reset the timer, so a client cannot keep a connection open by trickling them.
 *
 * <p>Vert.x's own idle timeout is unsuitable, because it would also close a connection on which a
 * watch is waiting for events.
 */
final class IdleHttpTimeout extends ConnectionTimer {

  private final ClientConnections connections;

  /** The number of requests without a complete response. */
  private int outstandingRequests;

  private long timeoutNs = TimeUnit.SECONDS.toNanos(Limits.FIRST_REQUEST_SECONDS);
  private long idleSinceNs;

  IdleHttpTimeout(ClientConnections connections) {
    this.connections = connections;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    idleSinceNs = nowNs(context);
    schedule(context, timeoutNs);
  }

  @Override
  void onTimeout(ChannelHandlerContext context) {
    long remainingNs =
        outstandingRequests > 0 ? timeoutNs : timeoutNs - (nowNs(context) - idleSinceNs);
    if (remainingNs > 0) {
      schedule(context, remainingNs);
    } else {
      connections.recordClose(Reason.IDLE, context.channel());
      ClientConnections.close(context.channel());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest) {
      outstandingRequests++;
      timeoutNs = TimeUnit.SECONDS.toNanos(Limits.IDLE_HTTP_SECONDS);
    }
    context.fireChannelRead(message);
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // The returned future is the promise.
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof LastHttpContent && !isInterim(message)) {
      outstandingRequests--;
      idleSinceNs = nowNs(context);
    }
    context.write(message, promise);
  }

  /**
   * Returns whether this is an interim response such as {@code 100 Continue}, which precedes the
   * final one.
   */
  private static boolean isInterim(Object message) {
    return message instanceof HttpResponse response
        && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
  }
}
