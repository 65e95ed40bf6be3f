package io.mooring.read;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.util.Threads;
import io.mooring.base.MemoryAccount;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A fixed number of threads for reads that may wait for the disk. While all are busy, additional
 * reads wait in a bounded queue. The threads are never interrupted.
 */
public final class ReaderThreads implements ReaderPool.Reporting, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ReaderThreads.class);
  private static final long CLOSE_TIMEOUT_SECONDS = 5;

  /** Heap used by one queued read, including its gRPC call. */
  static final int WAITING_READ_BYTES = 2048;

  /**
   * Reads are not charged to the memory account until the queue reaches this length, so ordinary
   * reads never touch the account.
   */
  static final int UNCHARGED_READS = 128;

  /** The maximum number of cold single-key reads that wait for the disk concurrently. */
  static final int COLD_THREADS = 16;

  private static final long COLD_IDLE_SECONDS = 30;

  private final MemoryAccount memory;
  private final ThreadPoolExecutor pool;

  /** Has threads only while the store is cold. */
  private final ThreadPoolExecutor coldPool;

  private volatile BiConsumer<MvccEngine, Throwable> failureHandler = (engine, cause) -> {};

  /**
   * Starts the threads.
   *
   * @param threadCount at least 1
   * @param memory accounts for queued tasks
   */
  public ReaderThreads(int threadCount, MemoryAccount memory) {
    this.memory = memory;
    pool = newPool("reader-", threadCount);
    pool.prestartAllCoreThreads();
    coldPool = newPool("cold-reader-", COLD_THREADS);
    coldPool.allowCoreThreadTimeOut(true);
  }

  private static ThreadPoolExecutor newPool(String name, int threadCount) {
    AtomicInteger next = new AtomicInteger();
    return new ThreadPoolExecutor(
        threadCount,
        threadCount,
        COLD_IDLE_SECONDS,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        task -> Threads.daemon(name + next.getAndIncrement(), task));
  }

  @Override
  public boolean offer(Runnable task) {
    return offer(pool, task);
  }

  @Override
  public boolean offerCold(Runnable task) {
    return offer(coldPool, task);
  }

  private boolean offer(ThreadPoolExecutor threads, Runnable task) {
    long bytes = threads.getQueue().size() < UNCHARGED_READS ? 0 : WAITING_READ_BYTES;
    if (bytes > 0 && !memory.tryAcquire(bytes)) {
      return false;
    }
    try {
      threads.execute(() -> {
        release(bytes);
        run(task);
      });
      return true;
    } catch (RejectedExecutionException closed) {
      release(bytes);
      return false;
    }
  }

  private void release(long bytes) {
    if (bytes > 0) {
      memory.release(bytes);
    }
  }

  @Override
  public void reportFailuresTo(BiConsumer<MvccEngine, Throwable> receiver) {
    failureHandler = receiver;
  }

  @Override
  public void reportFailure(MvccEngine engine, Throwable cause) {
    failureHandler.accept(engine, cause);
  }

  /** Returns the number of queued tasks, for metrics. */
  public int queuedCount() {
    return pool.getQueue().size() + coldPool.getQueue().size();
  }

  /** Stops accepting tasks, and waits up to 5 s for the accepted ones. */
  @Override
  public void close() {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_TIMEOUT_SECONDS);
    close(pool, deadlineNs);
    close(coldPool, deadlineNs);
  }

  private static void close(ThreadPoolExecutor threads, long deadlineNs) {
    threads.shutdown();
    try {
      if (!threads.awaitTermination(deadlineNs - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        LOG.warn(
            "{} reads are still running after {} s",
            threads.getActiveCount(),
            CLOSE_TIMEOUT_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Tasks report their own failures to the client. This catches bugs in that reporting, so that
   * they cannot kill a thread.
   */
  private static void run(Runnable task) {
    try {
      task.run();
    } catch (Throwable defect) {
      LOG.error("a read failed, and no response was sent to the client", defect);
    }
  }
}
