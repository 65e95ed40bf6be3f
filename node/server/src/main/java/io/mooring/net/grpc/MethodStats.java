package io.mooring.net.grpc;

import io.mooring.base.Histogram;
import io.vertx.grpc.common.GrpcStatus;
import java.util.concurrent.atomic.LongAdder;

/** Counts one RPC's calls and messages across all client event loops. Thread-safe. */
public final class MethodStats {

  /** The buckets of grpc-go's own histogram, from 5 ms to 10 s. */
  private static final long[] HANDLING_BOUNDS_NS = {
    5_000_000L,
    10_000_000L,
    25_000_000L,
    50_000_000L,
    100_000_000L,
    250_000_000L,
    500_000_000L,
    1_000_000_000L,
    2_500_000_000L,
    5_000_000_000L,
    10_000_000_000L
  };

  private static final GrpcStatus[] CODES = GrpcStatus.values();

  /** The number of calls started. */
  public final LongAdder started = new LongAdder();

  /** The number of messages received. */
  public final LongAdder received = new LongAdder();

  /** The number of messages sent. */
  public final LongAdder sent = new LongAdder();

  /** The number of messages that could not be decoded. Each one ended its call. */
  public final LongAdder receiveFailures = new LongAdder();

  /**
   * Call durations, from the request headers to the end of the call. Empty unless durations are
   * recorded.
   */
  public final Histogram handlingNs = Histogram.of(HANDLING_BOUNDS_NS);

  private final LongAdder[] handled = new LongAdder[CODES.length];

  MethodStats() {
    for (int i = 0; i < handled.length; i++) {
      handled[i] = new LongAdder();
    }
  }

  void recordHandled(GrpcStatus status) {
    handled[status.code].increment();
  }

  /** Returns the number of calls that ended with this status. */
  public long handled(GrpcStatus status) {
    return handled[status.code].sum();
  }
}
