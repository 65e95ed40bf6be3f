package io.mooring.base;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Rate-limits a recurring log message: allows the first one immediately, and then at most one per
 * interval. Thread-safe.
 */
public final class LogThrottle {

  private static final long NEVER = Long.MIN_VALUE;

  private final long intervalNs;
  private final AtomicLong lastLoggedNs = new AtomicLong(NEVER);

  public LogThrottle(long intervalNs) {
    this.intervalNs = intervalNs;
  }

  /**
   * Returns whether the caller should log now, and if so starts a new interval.
   *
   * @param nowNs the current time, from the same monotonic clock on every call
   */
  public boolean tryAcquire(long nowNs) {
    long lastNs = lastLoggedNs.get();
    boolean due = lastNs == NEVER || nowNs - lastNs >= intervalNs;
    return due && lastLoggedNs.compareAndSet(lastNs, nowNs);
  }

  /** Allows the next message immediately, for when there is something new to report. */
  public void reset() {
    lastLoggedNs.set(NEVER);
  }
}
