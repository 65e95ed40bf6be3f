package io.mooring.lease;

import java.util.concurrent.atomic.LongAdder;

/** Counts lease renewals and expiries while this member is the leader. Any thread may read it. */
public final class LeaseMeter {

  /** The number of renewals granted. */
  public final LongAdder renewed = new LongAdder();

  /** The number of leases that expired and have been revoked. */
  public final LongAdder expired = new LongAdder();

  /** The number of leases that were renewed while their expiry was deferred. */
  public final LongAdder renewedWhileDeferred = new LongAdder();

  /** The number of leases that missed their renewal while the guard is deferring expiry. */
  volatile int held;

  /** The number of due leases processed, which measures the lessor's workload. */
  final LongAdder checked = new LongAdder();

  LeaseMeter() {}

  /** Returns the number of leases whose expiry is being deferred, or soon will be. */
  public int held() {
    return held;
  }
}
