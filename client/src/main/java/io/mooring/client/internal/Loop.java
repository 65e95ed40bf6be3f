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

/** The event loop of a client: of the application's Vert.x, or of an instance with one thread. */
public final class Loop {

  final Vertx vertx;
  final Context context;
  private final boolean owned;

  Loop(@Nullable Vertx shared) {
    owned = shared == null;
    vertx = shared == null ? Vertx.vertx(options()) : shared;
    context = VertxInternals.newEventLoopContext(vertx);
  }

  private static VertxOptions options() {
    return new VertxOptions()
        .setEventLoopPoolSize(1)
        .setWorkerPoolSize(1)
        .setInternalBlockingPoolSize(1)
        .setUseDaemonThread(true)
        // No code of the application runs on it, so a warning would only report a pause of the JVM.
        .setBlockedThreadCheckInterval(TimeUnit.DAYS.toMillis(1))
        .setFileSystemOptions(
            new FileSystemOptions()
                .setFileCachingEnabled(false)
                .setClassPathResolvingEnabled(false));
  }

  /** Throws on an event loop, which may be the very one that would have to end the wait. */
  public static void checkMayBlock() {
    if (Context.isOnEventLoopThread()) {
      throw new IllegalStateException(
          "blocking call on an event loop thread; use the asynchronous API instead");
    }
  }

  /**
   * Waits for the end of a {@code close()}, which must not throw. On an event loop, and after an
   * interrupt, which stays set, it returns at once and the closing goes on.
   */
  public static void awaitClosed(Future<?> closing) {
    try {
      if (!Context.isOnEventLoopThread()) {
        closing.get();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      System.getLogger(Loop.class.getName())
          .log(System.Logger.Level.DEBUG, "failed to close the event loop", e);
    }
  }

  /** Runs a task later, in order. Returns false if the loop has stopped. Any thread. */
  boolean execute(Runnable task) {
    try {
      context.runOnContext(nothing -> task.run());
      return true;
    } catch (RejectedExecutionException stopped) {
      return false;
    }
  }

  /** Runs a task at once if this is the loop, and otherwise later. */
  void run(Runnable task) {
    if (isCurrent()) {
      task.run();
    } else {
      execute(task);
    }
  }

  boolean isCurrent() {
    return Context.isOnEventLoopThread() && Vertx.currentContext() == context;
  }

  /** Runs a task after a delay, never earlier. Returns what cancels it. On the loop. */
  Runnable schedule(long delayNs, Runnable task) {
    long delayMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(delayNs + 999_999));
    long timer = vertx.setTimer(delayMs, id -> task.run());
    return () -> vertx.cancelTimer(timer);
  }

  /** Stops the loop if it is the client's own, and then runs a task. */
  void close(Runnable then) {
    if (owned) {
      vertx.close().onComplete(done -> then.run());
    } else {
      then.run();
    }
  }
}
