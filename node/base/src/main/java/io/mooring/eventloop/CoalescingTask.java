package io.mooring.eventloop;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A task that runs once no matter how often it is scheduled before it starts. As soon as it starts,
 * it can be scheduled again, even by itself, so no request is lost. Scheduling allocates nothing in
 * this class, and is safe from any thread that may call the executor.
 */
public final class CoalescingTask {

  private final AtomicBoolean scheduled = new AtomicBoolean();
  private final Executor executor;
  private final Runnable run;

  /** Creates a task whose executor decides where and when it runs. */
  public CoalescingTask(Executor executor, Runnable task) {
    this.executor = executor;
    this.run =
        () -> {
          scheduled.set(false);
          task.run();
        };
  }

  /** Creates a task that runs in a later iteration of the loop. */
  public static CoalescingTask soon(Loop loop, Runnable task) {
    return new CoalescingTask(loop::execute, task);
  }

  /** Creates a task that runs on the loop after a delay, measured from the first request. */
  public static CoalescingTask after(Loop loop, long delayNs, Runnable task) {
    return new CoalescingTask(run -> loop.timer(delayNs, run), task);
  }

  /** Schedules the task, unless it is scheduled already. */
  public void schedule() {
    if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
      executor.execute(run);
    }
  }

  /** Returns whether the task is scheduled and has not started yet. */
  public boolean isScheduled() {
    return scheduled.get();
  }
}
