package io.mooring.eventloop;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time by which a member's leases, holds, health checks, tokens and history age. The test kit
 * can set it ahead, so it may jump forward.
 *
 * <p>Timers, elections, the timeouts of requests and the detection of pauses use {@link Loop#nowNs}
 * instead. So a jump disturbs none of them, and is no pause. Any thread.
 */
public final class Clock {

  /** The clock of the process, which never jumps. */
  public static final Clock SYSTEM = new Clock(System::nanoTime, () -> 0);

  private final LongSupplier realNs;
  private final LongSupplier offsetNs;

  /**
   * Creates a clock that is ahead of another.
   *
   * @param realNs the time of the member's loops
   * @param offsetNs by how much; it must never decrease
   */
  public Clock(LongSupplier realNs, LongSupplier offsetNs) {
    this.realNs = realNs;
    this.offsetNs = offsetNs;
  }

  /** Returns a clock that agrees with a loop, such as a simulated one. */
  public static Clock of(Loop loop) {
    return new Clock(loop::nowNs, () -> 0);
  }

  /** Returns the monotonic time; only differences are meaningful. */
  public long nowNs() {
    return realNs.getAsLong() + offsetNs();
  }

  /** Returns the milliseconds since 1970, for times that are stored or shown. */
  public long unixMs() {
    return Instant.now().toEpochMilli() + TimeUnit.NANOSECONDS.toMillis(offsetNs());
  }

  /** Returns the sum of all jumps. */
  public long offsetNs() {
    return offsetNs.getAsLong();
  }
}
