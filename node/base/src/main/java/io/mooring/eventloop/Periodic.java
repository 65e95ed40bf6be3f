package io.mooring.eventloop;

/** Runs a task on a loop once per period, until stopped. */
public final class Periodic {

  private final Loop loop;
  private final long periodNs;
  private final Runnable task;
  private boolean stopped;

  /**
   * Creates an instance that does nothing until {@link #start} is called.
   *
   * @param periodNs see {@link Loop#alignedTimer}
   * @param task the task, which must not throw
   */
  public Periodic(Loop loop, long periodNs, Runnable task) {
    this.loop = loop;
    this.periodNs = periodNs;
    this.task = task;
  }

  /** Starts the schedule with an immediate first run. Call once, from any thread. */
  public void start() {
    loop.execute(this::run);
  }

  /** Stops after the current run. Thread-safe. */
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
