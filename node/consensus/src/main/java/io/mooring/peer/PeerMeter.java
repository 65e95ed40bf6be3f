package io.mooring.peer;

import io.mooring.base.Histogram;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/** Traffic metrics for one peer. Thread-safe. */
public final class PeerMeter {

  private static final long FIRST_ROUND_TRIP_BOUND_NS = 100_000;
  private static final int ROUND_TRIP_BUCKET_COUNT = 16;

  /** Bytes of Raft messages written to the stream. */
  public final LongAdder sentBytes = new LongAdder();

  /** Raft messages dropped because the stream was down or its outbox full. */
  public final LongAdder sendFailures = new LongAdder();

  /** Approximate size of the Raft messages received, in bytes. */
  public final LongAdder receivedBytes = new LongAdder();

  /**
   * Incoming messages dropped because they were malformed or misaddressed, or the inbox was full.
   */
  public final LongAdder receiveFailures = new LongAdder();

  /** Number of times that an open stream broke. */
  public final LongAdder disconnects = new LongAdder();

  /** Ping round-trip times. */
  public final Histogram roundTripsNs =
      Histogram.doubling(FIRST_ROUND_TRIP_BOUND_NS, ROUND_TRIP_BUCKET_COUNT);

  /** Raft snapshots sent to the member. */
  public final SnapshotMeter snapshotsSent = new SnapshotMeter();

  /** Raft snapshots received from the member. */
  public final SnapshotMeter snapshotsReceived = new SnapshotMeter();

  private final BooleanSupplier active;

  PeerMeter(BooleanSupplier active) {
    this.active = active;
  }

  /** Whether the streams in both directions are up. */
  public boolean isActive() {
    return active.getAsBoolean();
  }

  /** Metrics for Raft snapshot transfers in one direction. Thread-safe. */
  public static final class SnapshotMeter {

    private static final long FIRST_DURATION_BOUND_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int DURATION_BUCKET_COUNT = 10;

    private final AtomicInteger inFlight = new AtomicInteger();

    /** Transfers whose snapshot was installed. */
    public final LongAdder succeeded = new LongAdder();

    /** Transfers that were rejected, interrupted or canceled. */
    public final LongAdder failed = new LongAdder();

    /** Total bytes transferred, including failed transfers. */
    public final LongAdder bytes = new LongAdder();

    /** Durations of successful transfers, including installation. */
    public final Histogram durationsNs =
        Histogram.doubling(FIRST_DURATION_BOUND_NS, DURATION_BUCKET_COUNT);

    private volatile long bytesBeforeLatest;

    SnapshotMeter() {}

    /** Records the start of a transfer. Must be followed by {@link #recordEnd}. */
    void recordStart() {
      bytesBeforeLatest = bytes.sum();
      inFlight.incrementAndGet();
    }

    /**
     * Records the end of a transfer.
     *
     * @param installed whether the receiver installed the snapshot
     */
    void recordEnd(boolean installed, long durationNs) {
      inFlight.decrementAndGet();
      if (installed) {
        succeeded.increment();
        durationsNs.record(durationNs);
      } else {
        failed.increment();
      }
    }

    /** Transfers in progress. */
    public int inFlight() {
      return inFlight.get();
    }

    /** Bytes transferred since the latest transfer started. */
    public long latestBytes() {
      long before = bytesBeforeLatest; // read first, so that the difference is never negative
      return bytes.sum() - before;
    }
  }
}
