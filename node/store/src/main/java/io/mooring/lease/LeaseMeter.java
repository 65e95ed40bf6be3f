package io.mooring.lease;

import java.util.concurrent.atomic.LongAdder;

/** Counts renewals and expiries of leases while this member leads. Any thread may read it. */
public final class LeaseMeter {

  /** The number of renewals granted. */
  public final LongAdder renewed = new LongAdder();

  /** The number of leases that expired and have been revoked. */
  public final LongAdder expired = new LongAdder();

  /** The number of held leases that were renewed after all. */
  public final LongAdder saved = new LongAdder();

  /** Leases that have not been renewed in time, while their expiry is held. */
  volatile int held;

  /** Leases that were due: the work of the lease clock. */
  final LongAdder checked = new LongAdder();

  LeaseMeter() {}

  /** Returns the number of leases that are held now, or will be held soon. */
  public int held() {
    return held;
  }
}
