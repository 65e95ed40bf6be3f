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

/** Exposes the internal operations of a Vert.x event loop context. Thread-safe. */
public final class VertxContext {

  private final ContextInternal context;

  public VertxContext(Context context) {
    this.context = (ContextInternal) context;
  }

  /** Creates a context on the next event loop, without deploying a verticle. */
  public static Context newEventLoopContext(Vertx vertx) {
    return ((VertxInternal) vertx).createEventLoopContext();
  }

  /** Returns the event loop group shared by all contexts. */
  public static EventLoopGroup eventLoops(Vertx vertx) {
    return ((VertxInternal) vertx).nettyEventLoopGroup();
  }

  /** Returns a promise whose future completes on the caller's context. */
  public static <T> Promise<T> callerContextPromise(Vertx vertx) {
    return ((VertxInternal) vertx).promise();
  }

  /** Returns a stage that completes when this context is undeployed, or its deployment fails. */
  public CompletionStage<Void> whenClosed() {
    return context.closeFuture().future().toCompletionStage();
  }

  public Context context() {
    return context;
  }

  /** Returns the Netty event loop that runs this context. */
  public EventLoop eventLoop() {
    return context.nettyEventLoop();
  }

  /** Returns whether the caller is on this context's thread. */
  public boolean inThread() {
    return context.inThread();
  }

  /** Returns a promise whose future completes on this context. */
  public <T> Promise<T> promise() {
    return context.promise();
  }

  /**
   * Runs a task on this context after a delay. Vert.x timers have millisecond granularity, so two
   * that are meant to fire together would wake the thread twice.
   */
  public Future<?> schedule(long delayNs, Runnable task) {
    return eventLoop().schedule(() -> context.dispatch(task), delayNs, TimeUnit.NANOSECONDS);
  }

  /**
   * Runs a handler as a task of this context, so that Vert.x can detect a handler that blocks. Must
   * be called on this context's thread.
   */
  public <T> void dispatch(T event, Handler<T> handler) {
    context.dispatch(event, handler);
  }
}
