package io.mooring.eventloop;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time source for a member's leases, expiry deferrals, health checks, tokens and history. The
 * test kit can advance it, so it may jump forward.
 *
 * <p>Timers, elections, request timeouts and pause detection use {@link Loop#nowNs} instead, so a
 * jump does not affect them and is not mistaken for a pause. Thread-safe.
 */
public final class Clock {

  /** The process clock, which never jumps. */
  public static final Clock SYSTEM = new Clock(System::nanoTime, () -> 0);

  private final LongSupplier realNs;
  private final LongSupplier offsetNs;

  /**
   * Creates a clock that runs ahead of real time.
   *
   * @param realNs the time source of the member's loops
   * @param offsetNs how far ahead the clock is; must never decrease
   */
  public Clock(LongSupplier realNs, LongSupplier offsetNs) {
    this.realNs = realNs;
    this.offsetNs = offsetNs;
  }

  /** Returns a clock that follows a loop's time, such as a simulated loop's. */
  public static Clock of(Loop loop) {
    return new Clock(loop::nowNs, () -> 0);
  }

  /** Returns the monotonic time; only differences are meaningful. */
  public long nowNs() {
    return realNs.getAsLong() + offsetNs();
  }

  /** Returns the Unix time in milliseconds, for timestamps that are stored or displayed. */
  public long unixMs() {
    return Instant.now().toEpochMilli() + TimeUnit.NANOSECONDS.toMillis(offsetNs());
  }

  /** Returns the sum of all jumps. */
  public long offsetNs() {
    return offsetNs.getAsLong();
  }
}
