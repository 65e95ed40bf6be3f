package io.mooring.base;

import java.util.concurrent.atomic.AtomicLong;

/** Lets a recurring line into the log at once, and then at most once in an interval. Any thread. */
public final class LogThrottle {

  private static final long NEVER = Long.MIN_VALUE;

  private final long intervalNs;
  private final AtomicLong loggedNs = new AtomicLong(NEVER);

  public LogThrottle(long intervalNs) {
    this.intervalNs = intervalNs;
  }

  /**
   * Returns whether the caller should log its line now; if so, a new interval begins.
   *
   * @param nowNs the time of a monotonic clock, the same one in every call
   */
  public boolean tryAcquire(long nowNs) {
    long lastNs = loggedNs.get();
    boolean due = lastNs == NEVER || nowNs - lastNs >= intervalNs;
    return due && loggedNs.compareAndSet(lastNs, nowNs);
  }

  /** Lets the next line pass, because it has something new to say. */
  public void reset() {
    loggedNs.set(NEVER);
  }
}
