package io.mooring.eventloop;

import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A loop that runs its tasks on a Vert.x event-loop context. */
public final class VertxLoop implements Loop {

  private static final long MIN_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(1);

  private final VertxContext context;
  private final Consumer<Runnable> taskRunner;

  /**
   * Wraps an event loop context. If a task throws, Vert.x logs the exception and the loop
   * continues.
   */
  public VertxLoop(Context context) {
    this(context, Runnable::run);
  }

  /**
   * Wraps an event loop context so that an exception from a task stops the member, as on a {@link
   * ThreadLoop}. Such an exception is a bug, and if the loop continued, a periodic task such as
   * Raft's clock might never run again.
   *
   * @param name the loop's name, for the server log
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

  private VertxLoop(Context context, Consumer<Runnable> taskRunner) {
    this.context = new VertxContext(context);
    this.taskRunner = taskRunner;
  }

  /**
   * Returns the options to use for every Vert.x instance. They disable serving files from the class
   * path, for which Vert.x creates a temporary cache directory that a killed process would leave
   * behind.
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
    // Not context.execute, which runs the task inline when called on the event loop.
    context.context().runOnContext(ignored -> taskRunner.accept(task));
  }

  @Override
  public Timer timer(long delayNs, Runnable task) {
    Future<?> scheduled =
        context.schedule(Math.max(MIN_DELAY_NS, delayNs), () -> taskRunner.accept(task));
    return () -> scheduled.cancel(false);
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
