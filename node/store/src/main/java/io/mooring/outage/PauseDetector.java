package io.mooring.outage;

import io.mooring.eventloop.Loop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the time in which a loop could not have seen a heartbeat or an answer: it was busy, its
 * process was paused, or the machine was overloaded. It measures how late a periodic timer fires.
 *
 * <p>Each loop that keeps deadlines has one, since a loop can be held up alone. Confined to it.
 */
public final class PauseDetector {

  /** A timer on an idle loop is this late at most. */
  private static final long TOLERANCE_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Loop loop;
  private final long periodNs;
  private Loop.@Nullable Timer timer;
  private long pausedNs;

  /** The time after this is a pause, until the timer fires. */
  private long lateAfterNs;

  /** Creates a detector that may miss one period of each pause. */
  public PauseDetector(Loop loop, long periodNs) {
    this.loop = loop;
    this.periodNs = periodNs;
  }

  /** Measures until {@link #stop}, and runs a task in each period. */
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

  /** Returns the sum of all pauses so far, including one that has ended just now. */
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
