package io.mooring.net.vertx;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.vertx.core.Context;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** What an event-loop context can do beyond its public interface. Any thread. */
public final class VertxContext {

  private final ContextInternal context;

  /** Wraps an event-loop context. */
  public VertxContext(Context context) {
    this.context = (ContextInternal) context;
  }

  /** Creates a context on the next event loop, without deploying a verticle. */
  public static Context newEventLoopContext(Vertx vertx) {
    return ((VertxInternal) vertx).createEventLoopContext();
  }

  /** Returns the event loops of all contexts. */
  public static EventLoopGroup eventLoops(Vertx vertx) {
    return ((VertxInternal) vertx).nettyEventLoopGroup();
  }

  /** Returns a promise whose future completes on the context of the caller. */
  public static <T> Promise<T> promiseOfCaller(Vertx vertx) {
    return ((VertxInternal) vertx).promise();
  }

  /** Completes when the deployment of this context ends, also if it has never succeeded. */
  public CompletionStage<Void> closed() {
    return context.closeFuture().future().toCompletionStage();
  }

  /** Returns the wrapped context. */
  public Context context() {
    return context;
  }

  /** Returns the event loop of Netty that runs this context. */
  public EventLoop eventLoop() {
    return context.nettyEventLoop();
  }

  /** Whether the caller runs on the thread of this context. */
  public boolean inThread() {
    return context.inThread();
  }

  /** Returns a promise whose future completes on this context. */
  public <T> Promise<T> promise() {
    return context.promise();
  }

  /**
   * Runs a task on this context after a delay. The timers of Vert.x count in milliseconds, so two
   * that are meant for the same moment would wake the thread twice.
   */
  public Future<?> schedule(long delayNs, Runnable task) {
    return eventLoop().schedule(() -> context.dispatch(task), delayNs, TimeUnit.NANOSECONDS);
  }

  /**
   * Runs a handler as a task of this context, so that Vert.x notices if it blocks. Only on the
   * thread of this context.
   */
  public <T> void dispatch(T event, Handler<T> handler) {
    context.dispatch(event, handler);
  }
}
