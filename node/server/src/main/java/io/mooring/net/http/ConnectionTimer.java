package io.mooring.net.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A handler of one connection that acts when something has not happened in time. */
abstract class ConnectionTimer extends ChannelDuplexHandler {

  private @Nullable Future<?> timer;

  /** Called on the connection's event loop when the scheduled time is over. */
  abstract void expired(ChannelHandlerContext context);

  /** Sets the time of the next {@link #expired}, in place of an earlier one. */
  final void schedule(ChannelHandlerContext context, long delayNs) {
    cancel();
    timer = context.executor().schedule(() -> expired(context), delayNs, TimeUnit.NANOSECONDS);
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
