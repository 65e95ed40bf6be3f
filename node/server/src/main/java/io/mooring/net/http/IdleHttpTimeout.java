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
 * Closes an HTTP/1.1 connection that is not waiting for an answer and sends no complete headers:
 * after 10 s if it has never sent a request, else after 2 minutes. Bytes alone do not count, so a
 * client cannot hold a connection by sending its headers one by one.
 *
 * <p>Vert.x has an idle timeout, too. It would also close a connection on which a watch waits for
 * events.
 */
final class IdleHttpTimeout extends ConnectionTimer {

  private final ClientConnections connections;

  /** Requests without a complete response. */
  private int unanswered;

  private long limitNs = TimeUnit.SECONDS.toNanos(Limits.FIRST_REQUEST_SECONDS);
  private long idleSinceNs;

  IdleHttpTimeout(ClientConnections connections) {
    this.connections = connections;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    idleSinceNs = nowNs(context);
    schedule(context, limitNs);
  }

  @Override
  void expired(ChannelHandlerContext context) {
    long leftNs = unanswered > 0 ? limitNs : limitNs - (nowNs(context) - idleSinceNs);
    if (leftNs > 0) {
      schedule(context, leftNs);
    } else {
      connections.ended(Reason.IDLE, context.channel());
      ClientConnections.close(context.channel());
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof HttpRequest) {
      unanswered++;
      limitNs = TimeUnit.SECONDS.toNanos(Limits.IDLE_HTTP_SECONDS);
    }
    context.fireChannelRead(message);
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // it is the promise
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof LastHttpContent && !isInterim(message)) {
      unanswered--;
      idleSinceNs = nowNs(context);
    }
    context.write(message, promise);
  }

  /** Whether the final response is still to come, as after {@code 100 Continue}. */
  private static boolean isInterim(Object message) {
    return message instanceof HttpResponse response
        && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
  }
}
