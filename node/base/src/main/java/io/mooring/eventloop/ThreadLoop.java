package io.mooring.eventloop;

import io.mooring.api.util.Threads;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A loop with a dedicated thread, whose tasks may block. The log and apply threads are examples.
 *
 * <p>The thread is not pooled and is never exposed to other code, because an interrupt would close
 * the file channel that it is using. If a task throws, the {@link FatalHandler} stops the member
 * and the loop runs no more tasks. The task queue is unbounded, so callers of {@link #execute} must
 * bound it, with a {@link Mailbox} or by keeping at most one task in flight.
 */
public final class ThreadLoop implements Loop, AutoCloseable {

  private final FatalHandler fatal;
  private final Thread thread;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<Runnable> pendingTasks = new ArrayDeque<>();
  private final PriorityQueue<Scheduled> timers = new PriorityQueue<>();
  private long timerSequence;
  private boolean closing;

  /** Starts the thread. */
  public ThreadLoop(String name, FatalHandler fatal) {
    this.fatal = fatal;
    this.thread = Threads.daemon(name, this::run);
    thread.start();
  }

  /** Runs a task on this loop, or drops it if the loop is closed. */
  @Override
  public void execute(Runnable task) {
    lock.lock();
    try {
      if (closing) {
        return;
      }
      pendingTasks.add(task);
      // If earlier tasks are queued, the thread has already been signaled.
      if (pendingTasks.size() == 1) {
        changed.signal();
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Timer timer(long delayNs, Runnable task) {
    lock.lock();
    try {
      Scheduled scheduled = new Scheduled(nowNs() + delayNs, timerSequence++, task);
      timers.add(scheduled);
      changed.signal();
      return () -> scheduled.canceled = true;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public <T> Promise<T> promise() {
    return new LoopPromise<>(this);
  }

  @Override
  public boolean isCurrent() {
    return Thread.currentThread() == thread;
  }

  @Override
  public long nowNs() {
    return System.nanoTime();
  }

  /**
   * Stops accepting tasks, runs those already queued, drops the timers, and stops the thread. Waits
   * for the thread to exit unless called from this loop. Must not be called on an event loop.
   */
  @Override
  public void close() {
    lock.lock();
    try {
      closing = true;
      changed.signal();
    } finally {
      lock.unlock();
    }
    if (isCurrent()) {
      return;
    }
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    List<Runnable> batch = new ArrayList<>();
    try {
      while (awaitBatch(batch)) {
        for (Runnable task : batch) {
          task.run();
        }
        batch.clear();
      }
    } catch (Throwable e) {
      lock.lock();
      try {
        closing = true;
        pendingTasks.clear();
      } finally {
        lock.unlock();
      }
      fatal.fatal(thread.getName(), e);
    }
  }

  /**
   * Waits for tasks and moves them into {@code batch}.
   *
   * @return false if the loop is closed and every task has run
   */
  private boolean awaitBatch(List<Runnable> batch) throws InterruptedException {
    lock.lock();
    try {
      while (true) {
        batch.addAll(pendingTasks);
        pendingTasks.clear();
        long waitNs = takeDue(batch);
        if (!batch.isEmpty()) {
          return true;
        }
        if (closing) {
          return false;
        }
        if (waitNs == Long.MAX_VALUE) {
          changed.await();
        } else {
          changed.awaitNanos(waitNs);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Moves the timers that are due into {@code batch}.
   *
   * @return the nanoseconds until the next timer, or {@link Long#MAX_VALUE} if there is none
   */
  private long takeDue(List<Runnable> batch) {
    long now = nowNs();
    for (Scheduled next = timers.peek(); next != null; next = timers.peek()) {
      if (!next.canceled && next.dueNs - now > 0) {
        return next.dueNs - now;
      }
      timers.remove();
      if (!closing) {
        batch.add(next);
      }
    }
    return Long.MAX_VALUE;
  }

  /** A timer task. It can be canceled until it runs, even if it is already due. */
  private static final class Scheduled implements Runnable, Comparable<Scheduled> {
    private final long dueNs;
    private final long sequence;
    private final Runnable task;
    private volatile boolean canceled;

    Scheduled(long dueNs, long sequence, Runnable task) {
      this.dueNs = dueNs;
      this.sequence = sequence;
      this.task = task;
    }

    @Override
    public void run() {
      if (!canceled) {
        task.run();
      }
    }

    @Override
    public int compareTo(Scheduled other) {
      long byTime = dueNs - other.dueNs;
      return byTime != 0 ? Long.signum(byTime) : Long.compare(sequence, other.sequence);
    }
  }
}
