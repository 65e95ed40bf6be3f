package io.mooring.health;

import java.util.concurrent.atomic.LongAdder;

/** A member's health check metrics. One thread writes, and any thread may read. */
public final class CheckMeter {

  public final LongAdder passed = new LongAdder();
  public final LongAdder failed = new LongAdder();

  /**
   * The number of probes that were forbidden or could not be run, plus failures that no other
   * member could confirm.
   */
  public final LongAdder skipped = new LongAdder();

  /** The number of probes that failed on this member but passed on another. */
  public final LongAdder overruled = new LongAdder();

  volatile long delayNs;
  volatile int deferredChecks;

  /**
   * Returns the number of checks that the expiry guard is currently keeping from becoming critical.
   */
  public int deferredChecks() {
    return deferredChecks;
  }

  /**
   * Returns how long the oldest due probe has been waiting; 0 unless this member runs the probes.
   */
  public long delayNs() {
    return delayNs;
  }
}
