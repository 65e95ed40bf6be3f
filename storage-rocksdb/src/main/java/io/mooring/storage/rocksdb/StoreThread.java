package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * One of a store's background threads. It holds a reference to the database until its last task has
 * finished.
 */
final class StoreThread {

  private static final long POLL_MS = 1_000;
  private static final int CLOSE_WAIT_SECONDS = 30;

  private final RocksErrors errors;
  private final ScheduledThreadPoolExecutor executor;

  StoreThread(String name, RefCount users, RocksErrors errors) {
    if (!users.tryRetain()) {
      throw new IllegalStateException("the database was released before " + name + " started");
    }
    this.errors = errors;
    executor =
        new ScheduledThreadPoolExecutor(1, task -> new Thread(task, name)) {
          @Override
          protected void terminated() {
            users.releaseReference();
          }
        };
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /** Runs a task once per second. The task must not throw. */
  void scheduleEverySecond(Runnable task) {
    var _ = executor.scheduleWithFixedDelay(task, POLL_MS, POLL_MS, TimeUnit.MILLISECONDS);
  }

  /** Queues a task, which must not throw. Has no effect after {@link #close}. */
  void execute(Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      // The store is closing.
    }
  }

  /**
   * Runs a task, waits for it to finish, and rethrows any {@link EngineException} that it throws.
   */
  void runAndWait(Runnable task) {
    try {
      executor.submit(task).get();
    } catch (RejectedExecutionException | CancellationException e) {
      throw errors.closed();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(EngineException.Kind.IO, "interrupted while waiting", e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof EngineException fault ? fault : errors.unexpected(e);
    }
  }

  /** Stops the thread once the queued tasks have run. Waits a limited time. */
  void close() {
    executor.shutdown();
    try {
      executor.awaitTermination(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
