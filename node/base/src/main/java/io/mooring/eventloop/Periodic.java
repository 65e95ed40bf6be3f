package io.mooring.eventloop;

/** Runs a task on a loop once in each period, until it is stopped. */
public final class Periodic {

  private final Loop loop;
  private final long periodNs;
  private final Runnable task;
  private boolean stopped;

  /**
   * Creates a stopped instance; {@link #start} starts it.
   *
   * @param periodNs see {@link Loop#alignedTimer}
   * @param task task for the loop; must not throw
   */
  public Periodic(Loop loop, long periodNs, Runnable task) {
    this.loop = loop;
    this.periodNs = periodNs;
    this.task = task;
  }

  /** Runs the task for the first time at once. Any thread; to be called once. */
  public void start() {
    loop.execute(this::run);
  }

  /** Stops after the current run. Any thread. */
  public void stop() {
    loop.execute(() -> stopped = true);
  }

  private void run() {
    if (!stopped) {
      task.run();
      loop.alignedTimer(periodNs, this::run);
    }
  }
}
