package io.mooring.net.http;

import io.mooring.net.http.ClientConnections.Reason;
import io.mooring.net.http2.ServerConnection;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.TimeUnit;

/**
 * Detects clients that have disappeared without closing their HTTP/2 connection, for example after
 * a power or network failure. TCP notices only when the server sends something, and even then only
 * after many minutes.
 *
 * <p>If a client has sent nothing for {@code grpc-keepalive-interval}, the server pings it. If
 * nothing arrives within {@code grpc-keepalive-timeout} after that, the server closes the
 * connection.
 */
final class Keepalive extends ConnectionTimer {

  /** As in gRPC, shorter intervals are raised to this minimum. */
  private static final long MIN_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final ServerConnection http2;
  private final ClientConnections connections;
  private final long intervalNs;
  private final long timeoutNs;
  private long lastReadNs;

  /** Whether a ping has been sent and nothing has been received since. */
  private boolean awaitingPingResponse;

  Keepalive(ServerConnection http2, ClientConnections connections) {
    this.http2 = http2;
    this.connections = connections;
    this.intervalNs = Math.max(MIN_INTERVAL_NS, connections.settings().pingIntervalNs());
    this.timeoutNs = connections.settings().pingTimeoutNs();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    lastReadNs = nowNs(context);
    if (connections.settings().pingIntervalNs() > 0 && timeoutNs > 0) {
      schedule(context, intervalNs);
    }
  }

  @Override
  void onTimeout(ChannelHandlerContext context) {
    if (awaitingPingResponse) {
      connections.recordClose(Reason.VANISHED, context.channel());
      ClientConnections.close(context.channel());
      return;
    }
    long remainingNs = intervalNs - (nowNs(context) - lastReadNs);
    if (remainingNs > 0) {
      schedule(context, remainingNs);
      return;
    }
    awaitingPingResponse = true;
    http2.ping();
    schedule(context, timeoutNs);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    lastReadNs = nowNs(context);
    if (awaitingPingResponse) {
      awaitingPingResponse = false;
      schedule(context, intervalNs);
    }
    context.fireChannelRead(message);
  }
}
