package io.mooring.net.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Base class for connection handlers that act on a timeout. */
abstract class ConnectionTimer extends ChannelDuplexHandler {

  private @Nullable Future<?> timer;

  /** Called on the connection's event loop when the timer fires. */
  abstract void onTimeout(ChannelHandlerContext context);

  /** Schedules {@link #onTimeout}, replacing any pending timer. */
  final void schedule(ChannelHandlerContext context, long delayNs) {
    cancel();
    timer = context.executor().schedule(() -> onTimeout(context), delayNs, TimeUnit.NANOSECONDS);
  }

  private void cancel() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  static long nowNs(ChannelHandlerContext context) {
    return context.executor().ticker().nanoTime();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    cancel();
  }
}
