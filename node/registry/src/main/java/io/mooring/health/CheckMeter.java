package io.mooring.health;

import java.util.concurrent.atomic.LongAdder;

/** A member's health check metrics. One thread writes, and any thread may read. */
public final class CheckMeter {

  final LongAdder passed = new LongAdder();
  final LongAdder failed = new LongAdder();
  final LongAdder skipped = new LongAdder();
  final LongAdder overruled = new LongAdder();
  volatile long delayNs;
  volatile int held;

  public long passed() {
    return passed.sum();
  }

  public long failed() {
    return failed.sum();
  }

  /**
   * Returns the number of probes that were forbidden or could not be run, plus failures that no
   * other member could confirm.
   */
  public long skipped() {
    return skipped.sum();
  }

  /** Returns the number of probes that failed on this member but passed on another. */
  public long overruled() {
    return overruled.sum();
  }

  /**
   * Returns the number of checks that the expiry guard is currently keeping from becoming critical.
   */
  public int held() {
    return held;
  }

  /**
   * Returns how long the oldest due probe has been waiting; 0 unless this member runs the probes.
   */
  public long delayNs() {
    return delayNs;
  }
}
