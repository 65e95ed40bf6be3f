package io.mooring.eventloop;

import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A loop that runs its tasks on a Vert.x event-loop context. */
public final class VertxLoop implements Loop {

  private final VertxContext context;
  private final Vertx vertx;
  private final Consumer<Runnable> run;

  /**
   * Wraps an event-loop context. When a task throws, Vert.x logs the exception and the loop
   * continues.
   */
  public VertxLoop(Context context) {
    this(context, Runnable::run);
  }

  /**
   * Wraps an event-loop context on which a task that throws ends the member, as on a {@link
   * ThreadLoop}. Such a task is a defect; if the loop continued, a periodic task such as Raft's
   * clock might never run again.
   *
   * @param name name of the loop, for the log
   */
  public VertxLoop(Context context, String name, FatalHandler fatal) {
    this(
        context,
        task -> {
          try {
            task.run();
          } catch (Throwable e) {
            fatal.fatal(name, e);
          }
        });
  }

  private VertxLoop(Context context, Consumer<Runnable> run) {
    this.context = new VertxContext(context);
    this.vertx = context.owner();
    this.run = run;
  }

  /**
   * Returns the options for every instance of Vert.x. They turn off serving files from the class
   * path, for which Vert.x creates a cache folder in the temporary directory; a killed process
   * leaves that folder behind.
   */
  public static VertxOptions options() {
    return new VertxOptions()
        .setFileSystemOptions(
            new FileSystemOptions()
                .setFileCachingEnabled(false)
                .setClassPathResolvingEnabled(false));
  }

  /** Returns the wrapped context, to bind servers and clients to it. */
  public Context context() {
    return context.context();
  }

  @Override
  public void execute(Runnable task) {
    // On the loop itself, context.execute would run the task immediately, inside its caller.
    context.context().runOnContext(ignored -> run.accept(task));
  }

  @Override
  public Timer timer(long delayNs, Runnable task) {
    long delayMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(delayNs + 999_999));
    boolean[] canceled = new boolean[1];
    long[] id = {-1};
    Runnable arm =
        () -> {
          if (!canceled[0]) {
            id[0] = context.setTimer(delayMs, ignored -> run.accept(task));
          }
        };
    if (isCurrent()) {
      arm.run();
    } else {
      context.execute(arm);
    }
    return () -> {
      canceled[0] = true;
      if (id[0] >= 0) {
        vertx.cancelTimer(id[0]);
      }
    };
  }

  @Override
  public <T> Promise<T> promise() {
    return new LoopPromise<>(this, context.promise());
  }

  @Override
  public boolean isCurrent() {
    return context.inThread();
  }

  @Override
  public long nowNs() {
    return System.nanoTime();
  }
}
