package io.mooring.client.internal;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** What a client counts, its own calls for leases, logins and members included. */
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
