package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.OrderedStore.Listener;
import io.mooring.api.storage.ordered.OrderedStore.Sizes;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Makes commits durable on its own thread, and reports up to which commit they are. Once a second
 * it also checks RocksDB's threads for errors and measures the store.
 */
final class Flusher {

  private static final long POLL_MS = 1_000;
  private static final int CLOSE_WAIT_SECONDS = 30;

  /**
   * What a compaction may write before it deletes its inputs: eight flushes and the first level. If
   * it finds no space, RocksDB accepts no more writes.
   */
  private static final long COMPACTION_BYTES = 768L << 20;

  private final RocksDB db;
  private final List<ColumnFamilyHandle> families;
  private final RocksSettings settings;
  private final RocksErrors errors;
  private final long flushBytes;
  private final ScheduledThreadPoolExecutor thread;

  private final AtomicReference<@Nullable EngineException> failure = new AtomicReference<>();
  private final AtomicBoolean wanted = new AtomicBoolean();
  private final AtomicLong unflushedBytes = new AtomicLong();
  private volatile Commit newest = new Commit(0, 0);
  private volatile Sizes sizes = new Sizes(0, 0, 0, 0);
  private @Nullable Listener listener;

  /** Owned by the flusher's thread. */
  private Commit durable = newest;

  /**
   * A commit's number and its sequence from the engine. Sequences may repeat, so the number
   * identifies the commit.
   */
  private record Commit(long number, long sequence) {}

  Flusher(
      RocksDB db,
      List<ColumnFamilyHandle> families,
      RocksSettings settings,
      RocksErrors errors,
      RefCount users,
      long flushBytes) {
    this.db = db;
    this.families = families;
    this.settings = settings;
    this.errors = errors;
    this.flushBytes = flushBytes;
    thread = threadThatUses(users);
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    measure();
  }

  /** The thread counts as a user of the database until its last task has returned. */
  private static ScheduledThreadPoolExecutor threadThatUses(RefCount users) {
    if (!users.tryEnter()) {
      throw new IllegalStateException("the database was released before its flusher started");
    }
    return new ScheduledThreadPoolExecutor(1, task -> new Thread(task, "rocksdb-flush")) {
      @Override
      protected void terminated() {
        users.leave();
      }
    };
  }

  void start(Listener listener) {
    this.listener = listener;
    var unused =
        thread.scheduleWithFixedDelay(guarded(this::poll), POLL_MS, POLL_MS, TimeUnit.MILLISECONDS);
  }

  /** The fault that stopped all writes, or null. */
  @Nullable EngineException failure() {
    return failure.get();
  }

  /** Called by the writer thread after each write. */
  void committed(long sequence, long bytes) {
    newest = new Commit(newest.number + 1, sequence);
    if (unflushedBytes.addAndGet(bytes) >= flushBytes) {
      startFlush();
    }
  }

  /** Requests a flush, unless one is already requested and has not started. */
  void startFlush() {
    if (wanted.compareAndSet(false, true)) {
      try {
        thread.execute(guarded(this::flush));
      } catch (RejectedExecutionException e) {
        // The store is closing, which also flushes.
      }
    }
  }

  /** Flushes and waits for the end of the flush. Throws the fault of the store if there is one. */
  void sync() {
    try {
      thread.submit(guarded(this::flush)).get();
    } catch (RejectedExecutionException | CancellationException e) {
      throw errors.closed();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(EngineException.Kind.IO, "interrupted while syncing", e);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    }
    @Nullable EngineException cause = failure.get();
    if (cause != null) {
      throw cause;
    }
  }

  /**
   * Makes a task report what it throws. The executor would keep that in a future which no code
   * reads, and would never repeat the task.
   */
  private Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        fail(errors.unexpected(e));
      }
    };
  }

  private void flush() {
    wanted.set(false);
    Commit target = newest;
    if (failure.get() != null || target.number == durable.number) {
      return;
    }
    unflushedBytes.set(0);
    try {
      db.flush(settings.flushOptions(), families);
      failOnBackgroundError();
    } catch (RocksDBException e) {
      fail(errors.of("cannot flush", e));
    }
    if (failure.get() == null) {
      durable = target;
      if (listener != null) {
        listener.durable(target.sequence);
      }
      measure();
    }
  }

  private void poll() {
    try {
      failOnBackgroundError();
    } catch (RocksDBException e) {
      fail(errors.of("cannot read the error count", e));
    }
    measure();
  }

  private void failOnBackgroundError() throws RocksDBException {
    long errorCount = db.getAggregatedLongProperty("rocksdb.background-errors");
    if (errorCount > 0) {
      fail(errors.inBackground(errorCount));
    }
  }

  private void fail(EngineException cause) {
    if (failure.compareAndSet(null, cause) && listener != null) {
      listener.failed(cause);
    }
  }

  private void measure() {
    try {
      long allocatedBytes = db.getAggregatedLongProperty("rocksdb.total-sst-files-size");
      sizes =
          new Sizes(
              allocatedBytes,
              db.getAggregatedLongProperty("rocksdb.live-sst-files-size"),
              Math.min(allocatedBytes, COMPACTION_BYTES),
              settings.cacheUsageBytes());
    } catch (RocksDBException e) {
      // Statistics only: keep the old values.
    }
  }

  Sizes sizes() {
    return sizes;
  }

  /** Stops the thread after an optional last flush. Waits a limited time. */
  void close(boolean flush) {
    if (flush) {
      startFlush();
    }
    thread.shutdown();
    try {
      thread.awaitTermination(CLOSE_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
