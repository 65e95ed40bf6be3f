package io.mooring.eventloop;

import io.vertx.core.Promise;

/**
 * Runs tasks one at a time, in the order of their arrival. There are three implementations: event
 * loops of Vert.x, plain threads, and the simulator of the tests. Tasks on an event loop must not
 * block.
 */
public interface Loop {

  /** Runs a task on this loop, after the current one. Any thread. */
  void execute(Runnable task);

  /**
   * Runs a task on this loop after a delay.
   *
   * @param delayNs delay, 0 or more; rounded up to the resolution of the loop
   */
  Timer timer(long delayNs, Runnable task);

  /**
   * Runs a task when the clock reaches the next multiple of a period. Such timers share one wake-up
   * of the loop, which costs more than a small task.
   *
   * @param periodNs positive
   */
  default Timer alignedTimer(long periodNs, Runnable task) {
    return timer(periodNs - Math.floorMod(nowNs(), periodNs), task);
  }

  /** Creates a promise whose future calls its listeners on this loop, in their order. */
  <T> Promise<T> promise();

  /** Returns whether the caller runs on this loop. */
  boolean isCurrent();

  /** Returns the time of this loop's monotonic clock; only differences are meaningful. */
  long nowNs();

  /** A scheduled task that can be canceled. */
  interface Timer {
    /** Cancels the task, unless it has started. To be called on the loop. */
    void cancel();
  }
}
