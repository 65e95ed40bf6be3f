package io.mooring.registry.dns;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;

/** The DNS server's metrics. Written by the DNS thread, and readable from any thread. */
public final class DnsMeter {

  final LongAdder malformed = new LongAdder();
  final LongAdder rateLimited = new LongAdder();
  final LongAdder overloaded = new LongAdder();

  /** The number of responses that were truncated because the records did not fit. */
  public final LongAdder truncated = new LongAdder();

  volatile int connections;
  volatile int collisions;

  private final AtomicLongArray responses = new AtomicLongArray(Rcode.values().length);

  DnsMeter() {}

  @SuppressWarnings("EnumOrdinal")
  void recordResponse(Rcode rcode) {
    responses.incrementAndGet(rcode.ordinal());
  }

  /** Reports the number of responses for each response code, such as {@code NXDOMAIN}. */
  @SuppressWarnings("EnumOrdinal")
  public void forEachRcode(ObjLongConsumer<String> action) {
    for (Rcode rcode : Rcode.values()) {
      action.accept(rcode.name(), responses.get(rcode.ordinal()));
    }
  }

  /** Reports the number of dropped messages for each reason. */
  public void forEachDropped(ObjLongConsumer<String> action) {
    action.accept("malformed", malformed.sum());
    action.accept("rate_limit", rateLimited.sum());
    action.accept("overload", overloaded.sum());
  }

  /** Returns the number of open TCP connections. */
  public int connections() {
    return connections;
  }

  /** Returns the number of labels that more than one service name maps to. */
  public int collisions() {
    return collisions;
  }
}
