package io.mooring.client.internal;

import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A serial executor for one listener. It runs calls in order and one at a time, and logs their
 * exceptions. It has no thread of its own. The queue is unbounded, so the caller must limit what it
 * submits. Thread-safe.
 */
public final class CallbackMailbox implements Executor {

  /** The mailbox yields the thread to other callbacks after this many tasks. */
  private static final int TASKS_PER_TURN = 64;

  private final Executor threads;
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicInteger unfinished = new AtomicInteger();

  CallbackMailbox(Executor threads) {
    this.threads = threads;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (unfinished.getAndIncrement() == 0) {
      threads.execute(this::drain);
    }
  }

  /** Returns a future that completes, in this mailbox, when all earlier tasks have run. */
  public CompletableFuture<Void> drained() {
    return CompletableFuture.runAsync(() -> {}, this);
  }

  private void drain() {
    for (int i = 0; i < TASKS_PER_TURN; i++) {
      CallbackPool.runSafely(Objects.requireNonNull(tasks.poll()));
      if (unfinished.decrementAndGet() == 0) {
        return;
      }
    }
    threads.execute(this::drain);
  }
}
