package io.mooring.client.vertx.internal;

import io.mooring.api.util.Threads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs tasks one at a time and in order, on a thread that exits when idle. It needs no shutdown and
 * never rejects a task, which matters because Vert.x keeps calling a cluster manager after the node
 * has left the cluster.
 */
public final class SerialExecutor implements Executor {
  static final System.Logger LOG = System.getLogger("io.mooring.client.vertx");

  private final Executor thread;

  public SerialExecutor(String name) {
    thread =
        new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> Threads.daemon(name, task));
  }

  @Override
  public void execute(Runnable task) {
    thread.execute(() -> {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.log(Level.ERROR, "a cluster manager task failed", e);
      }
    });
  }

  void schedule(Duration delay, Runnable task) {
    CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS, this).execute(task);
  }
}
