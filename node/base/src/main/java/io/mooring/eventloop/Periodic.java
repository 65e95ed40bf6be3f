package io.mooring.eventloop;

/** A task that runs on a loop once per period, from {@link #start} until {@link #stop}. */
public abstract class Periodic {

  private final Loop loop;
  private final long periodNs;
  private boolean stopped;

  /**
   * Creates a task that does nothing until it is started.
   *
   * @param periodNs see {@link Loop#alignedTimer}
   */
  protected Periodic(Loop loop, long periodNs) {
    this.loop = loop;
    this.periodNs = periodNs;
  }

  /** Returns an unstarted task that runs {@code action}, which must not throw. */
  public static Periodic of(Loop loop, long periodNs, Runnable action) {
    return new Periodic(loop, periodNs) {
      @Override
      protected void tick() {
        action.run();
      }
    };
  }

  /** Does the work of one period, on the loop. Must not throw. */
  protected abstract void tick();

  /** Starts the schedule with an immediate first run. Call once, from any thread. */
  public void start() {
    loop.execute(this::run);
  }

  /** Stops after the current run. Thread-safe. */
  public final void stop() {
    loop.execute(() -> stopped = true);
  }

  private void run() {
    if (!stopped) {
      tick();
      loop.alignedTimer(periodNs, this::run);
    }
  }
}
