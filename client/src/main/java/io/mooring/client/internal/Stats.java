package io.mooring.client.internal;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * A client's counters. They include its internal calls for leases, authentication and the member
 * list.
 */
public final class Stats {
  public final LongAdder calls = new LongAdder();
  public final LongAdder callNanos = new LongAdder();
  public final LongAdder failures = new LongAdder();
  public final LongAdder retries = new LongAdder();
  public final LongAdder connections = new LongAdder();
  public final LongAdder watchEvents = new LongAdder();
  public final LongAdder sessionsLost = new LongAdder();
  public final AtomicInteger pendingCalls = new AtomicInteger();
  public final AtomicInteger watches = new AtomicInteger();
  public final AtomicInteger sessions = new AtomicInteger();

  Stats() {}
}
