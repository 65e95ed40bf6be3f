package io.mooring.client.internal;

import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's event loop, which belongs either to the application's Vert.x instance or to a private
 * single-threaded one.
 */
public final class ClientLoop {

  final Vertx vertx;
  final Context context;
  private final boolean ownsVertx;

  ClientLoop(@Nullable Vertx shared) {
    ownsVertx = shared == null;
    vertx = shared == null ? Vertx.vertx(options()) : shared;
    context = VertxInternals.newEventLoopContext(vertx);
  }

  private static VertxOptions options() {
    return new VertxOptions()
        .setEventLoopPoolSize(1)
        .setWorkerPoolSize(1)
        .setInternalBlockingPoolSize(1)
        .setUseDaemonThread(true)
        // No application code runs here, so only a JVM pause could cause a blocked-thread warning.
        .setBlockedThreadCheckInterval(TimeUnit.DAYS.toMillis(1))
        .setFileSystemOptions(
            new FileSystemOptions()
                .setFileCachingEnabled(false)
                .setClassPathResolvingEnabled(false));
  }

  /**
   * Throws if called on an event loop, because it may be the loop that must complete the call, and
   * blocking that loop would deadlock.
   */
  public static void checkMayBlock() {
    if (Context.isOnEventLoopThread()) {
      throw new IllegalStateException(
          "blocking call on an event loop thread; use the asynchronous API instead");
    }
  }

  /**
   * Waits for an asynchronous close to finish, on behalf of a {@code close()} method that must not
   * throw. On an event loop, or if the thread is interrupted, this returns immediately while the
   * close continues. The interrupt flag stays set.
   */
  public static void awaitClosed(Future<?> closing) {
    try {
      if (!Context.isOnEventLoopThread()) {
        closing.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      System.getLogger(ClientLoop.class.getName())
          .log(System.Logger.Level.DEBUG, "failed to close cleanly", e);
    }
  }

  /**
   * Queues a task to run in order. Returns false if the loop has stopped. May be called on any
   * thread.
   */
  boolean execute(Runnable task) {
    try {
      context.runOnContext(nothing -> task.run());
      return true;
    } catch (RejectedExecutionException stopped) {
      return false;
    }
  }

  /** Runs a task immediately if called on the loop, and queues it otherwise. */
  void run(Runnable task) {
    if (isCurrent()) {
      task.run();
    } else {
      execute(task);
    }
  }

  @SuppressWarnings("ReferenceEquality") // contexts are compared by identity
  boolean isCurrent() {
    return Context.isOnEventLoopThread() && Vertx.currentContext() == context;
  }

  /**
   * Runs a task after at least the given delay, and returns an action that cancels it. Must be
   * called on the loop.
   */
  Runnable schedule(long delayNs, Runnable task) {
    long delayMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(delayNs + 999_999));
    long timer = vertx.setTimer(delayMs, id -> task.run());
    return () -> vertx.cancelTimer(timer);
  }

  /** Stops the loop if the client owns it, and then runs a task. */
  void close(Runnable afterClose) {
    if (ownsVertx) {
      vertx.close().onComplete(done -> afterClose.run());
    } else {
      afterClose.run();
    }
  }
}
