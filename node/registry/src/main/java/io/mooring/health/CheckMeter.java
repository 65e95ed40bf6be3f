package io.mooring.health;

import java.util.concurrent.atomic.LongAdder;

/** What the health checks of a member have done. One thread writes, and any reads. */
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

  /** Probes that were not allowed or possible, and failures that no member could confirm. */
  public long skipped() {
    return skipped.sum();
  }

  /** Probes that have failed here, and passed on a second member. */
  public long overruled() {
    return overruled.sum();
  }

  /** Checks whose change to critical the expiry guard holds. */
  public int held() {
    return held;
  }

  /** For how long the oldest probe that is due has waited; 0 on a follower. */
  public long delayNs() {
    return delayNs;
  }
}
