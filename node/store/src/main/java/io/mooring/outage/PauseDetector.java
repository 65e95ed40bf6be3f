package io.mooring.outage;

import io.mooring.eventloop.Loop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Accumulates the time during which a loop could not have seen a heartbeat or response, because it
 * was busy, its process was paused, or the machine was overloaded. It works by measuring how late a
 * periodic timer fires.
 *
 * <p>Each loop that tracks deadlines has its own detector, because one loop can stall while the
 * others run. Confined to that loop.
 */
public final class PauseDetector {

  /** The maximum delay of a timer on an idle loop. */
  private static final long TOLERANCE_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Loop loop;
  private final long periodNs;
  private Loop.@Nullable Timer timer;
  private long pausedNs;

  /** If the timer fires later than this, the delay counts as a pause. */
  private long lateAfterNs;

  /** Creates a detector. It may underestimate each pause by up to one period. */
  public PauseDetector(Loop loop, long periodNs) {
    this.loop = loop;
    this.periodNs = periodNs;
  }

  /** Measures until {@link #stop} is called, and runs a task once per period. */
  public void start(Runnable eachPeriod) {
    lateAfterNs = loop.nowNs() + periodNs + TOLERANCE_NS;
    timer =
        loop.alignedTimer(
            periodNs,
            () -> {
              measure();
              start(eachPeriod);
              eachPeriod.run();
            });
  }

  /** Cancels the timer, if there is one. */
  public void stop() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  /** Returns the total duration of all pauses so far, including one that has only just ended. */
  public long pausedNs() {
    measure();
    return pausedNs;
  }

  private void measure() {
    long nowNs = loop.nowNs();
    if (timer != null && nowNs - lateAfterNs > 0) {
      pausedNs += nowNs - lateAfterNs;
      lateAfterNs = nowNs;
    }
  }
}
