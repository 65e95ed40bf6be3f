package io.mooring.peer;

import io.mooring.base.Histogram;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/** Counters and times of the traffic with one other member, for metrics. Any thread. */
public final class PeerMeter {

  private static final long FIRST_ROUND_TRIP_BOUND_NS = 100_000;
  private static final int ROUND_TRIP_BOUNDS = 16;

  /** Bytes of Raft messages written to the stream. */
  public final LongAdder sentBytes = new LongAdder();

  /** Raft messages dropped because the stream was down or its outbox full. */
  public final LongAdder sentFailures = new LongAdder();

  /** Approximate bytes of the Raft messages received. */
  public final LongAdder receivedBytes = new LongAdder();

  /** Received messages that were dropped: malformed, for another member, or the inbox was full. */
  public final LongAdder receivedFailures = new LongAdder();

  /** Number of times that an open stream broke. */
  public final LongAdder disconnects = new LongAdder();

  /** Round trips of pings. */
  public final Histogram roundTripsNs =
      Histogram.doubling(FIRST_ROUND_TRIP_BOUND_NS, ROUND_TRIP_BOUNDS);

  /** Snapshots sent to the member. */
  public final SnapshotMeter snapshotsSent = new SnapshotMeter();

  /** Snapshots received from the member. */
  public final SnapshotMeter snapshotsReceived = new SnapshotMeter();

  private final BooleanSupplier active;

  PeerMeter(BooleanSupplier active) {
    this.active = active;
  }

  /** Whether messages travel to the member and back. */
  public boolean isActive() {
    return active.getAsBoolean();
  }

  /** Counters and times of whole snapshots in one direction. Any thread. */
  public static final class SnapshotMeter {

    private static final long FIRST_DURATION_BOUND_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int DURATION_BOUNDS = 10;

    private final AtomicInteger inFlight = new AtomicInteger();

    /** Transfers whose snapshot was installed. */
    public final LongAdder succeeded = new LongAdder();

    /** Transfers that were refused, broke off, or were canceled. */
    public final LongAdder failed = new LongAdder();

    /** Bytes of all transfers, failed ones included. */
    public final LongAdder bytes = new LongAdder();

    /** Durations of successful transfers, until the snapshot was installed. */
    public final Histogram durationsNs =
        Histogram.doubling(FIRST_DURATION_BOUND_NS, DURATION_BOUNDS);

    private volatile long bytesBeforeLatest;

    SnapshotMeter() {}

    /** Counts the start of a transfer; {@link #ended} follows. */
    void started() {
      bytesBeforeLatest = bytes.sum();
      inFlight.incrementAndGet();
    }

    /**
     * Counts the end of a transfer.
     *
     * @param installed whether the receiver has installed the snapshot
     */
    void ended(boolean installed, long tookNs) {
      inFlight.decrementAndGet();
      if (installed) {
        succeeded.increment();
        durationsNs.record(tookNs);
      } else {
        failed.increment();
      }
    }

    /** Transfers in progress. */
    public int inFlight() {
      return inFlight.get();
    }

    /** Bytes since the latest transfer began. */
    public long latestBytes() {
      long before = bytesBeforeLatest; // first, so that the difference is never negative
      return bytes.sum() - before;
    }
  }
}
