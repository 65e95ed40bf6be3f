package io.mooring.eventloop;

import io.vertx.core.Promise;

/**
 * Runs tasks one at a time, in submission order. It is implemented by Vert.x event loops, dedicated
 * threads and the test simulator. Tasks on an event loop must not block.
 */
public interface Loop {

  /** Runs a task on this loop, after the current task. Thread-safe. */
  void execute(Runnable task);

  /**
   * Runs a task on this loop after a delay.
   *
   * @param delayNs the delay, which must not be negative; rounded up to the loop's timer resolution
   */
  Timer timer(long delayNs, Runnable task);

  /**
   * Runs a task when the clock reaches the next multiple of a period. Aligned timers share a single
   * wakeup, which matters because waking the loop costs more than running a small task.
   *
   * @param periodNs the period, which must be positive
   */
  default Timer alignedTimer(long periodNs, Runnable task) {
    return timer(periodNs - Math.floorMod(nowNs(), periodNs), task);
  }

  /** Creates a promise whose listeners run on this loop, in the order they were added. */
  <T> Promise<T> promise();

  /** Returns whether the caller is running on this loop. */
  boolean isCurrent();

  /** Returns the time of this loop's monotonic clock; only differences are meaningful. */
  long nowNs();

  /** A scheduled task that can be canceled. */
  interface Timer {
    /** Cancels the task unless it has already started. Must be called on the loop. */
    void cancel();
  }
}
