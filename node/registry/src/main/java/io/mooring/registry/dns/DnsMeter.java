package io.mooring.registry.dns;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjLongConsumer;

/** What the DNS server counts. Its thread writes, and any thread reads. */
public final class DnsMeter {

  final LongAdder malformed = new LongAdder();
  final LongAdder rateLimited = new LongAdder();
  final LongAdder overloaded = new LongAdder();
  final LongAdder truncated = new LongAdder();
  volatile int connections;
  volatile int collisions;

  private final AtomicLongArray responses = new AtomicLongArray(Rcode.values().length);

  DnsMeter() {}

  @SuppressWarnings("EnumOrdinal")
  void responded(Rcode rcode) {
    responses.incrementAndGet(rcode.ordinal());
  }

  /** Reports the responses by the names of their codes, such as {@code NXDOMAIN}. */
  @SuppressWarnings("EnumOrdinal")
  public void forEachRcode(ObjLongConsumer<String> action) {
    for (Rcode rcode : Rcode.values()) {
      action.accept(rcode.name(), responses.get(rcode.ordinal()));
    }
  }

  /** Reports the messages that got no answer, by reason. */
  public void forEachDropped(ObjLongConsumer<String> action) {
    action.accept("malformed", malformed.sum());
    action.accept("rate_limit", rateLimited.sum());
    action.accept("overload", overloaded.sum());
  }

  /** Responses that lack records for want of space. */
  public long truncated() {
    return truncated.sum();
  }

  /** Open TCP connections. */
  public int connections() {
    return connections;
  }

  /** Labels that the names of several services map to. */
  public int collisions() {
    return collisions;
  }
}
