package io.mooring.health;

import io.mooring.eventloop.Loop;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Adds up the time in which a loop could not have seen an answer: it was busy, its process was
 * paused, or the machine was overloaded. A probe does not count that time against its instance.
 *
 * <p>It measures how late a timer fires, and has one only while it is in use. Confined to its loop.
 */
final class StallMeter {

  private static final long PERIOD_NS = TimeUnit.MILLISECONDS.toNanos(50);

  /** A timer on an idle loop is this late at most. */
  private static final long TOLERANCE_NS = TimeUnit.MILLISECONDS.toNanos(10);

  private final Loop loop;
  private Loop.@Nullable Timer timer;
  private int users;
  private long stalledNs;

  /** The time after this is a stall, until the timer fires. */
  private long lateAfterNs;

  StallMeter(Loop loop) {
    this.loop = loop;
  }

  /** Measures until {@link #release} has been called as often as this. */
  void acquire() {
    if (users++ == 0) {
      plan();
    }
  }

  void release() {
    if (--users == 0 && timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  /** Returns the sum so far, with a stall that is still going on. Only while it is acquired. */
  long stalledNs() {
    long nowNs = loop.nowNs();
    if (nowNs - lateAfterNs > 0) {
      stalledNs += nowNs - lateAfterNs;
      lateAfterNs = nowNs;
    }
    return stalledNs;
  }

  private void plan() {
    lateAfterNs = loop.nowNs() + PERIOD_NS + TOLERANCE_NS;
    timer =
        loop.timer(
            PERIOD_NS,
            () -> {
              var unused = stalledNs();
              plan();
            });
  }
}
