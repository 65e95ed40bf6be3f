package io.mooring.base;

/**
 * Latency histograms for an operation, in nanoseconds: one for successes and one for failures. The
 * buckets match etcd's, because Prometheus can aggregate histograms only if their buckets are
 * equal. Thread-safe.
 */
public final class DurationsByResult {

  public final Histogram succeeded;
  public final Histogram failed;

  private DurationsByResult(long firstBoundNs, int bucketCount) {
    succeeded = Histogram.doubling(firstBoundNs, bucketCount);
    failed = Histogram.doubling(firstBoundNs, bucketCount);
  }

  /** Creates histograms for internal steps, with buckets from 0.1 ms to 52 s. */
  public static DurationsByResult ofSteps() {
    return new DurationsByResult(100_000, 20);
  }

  /** Creates histograms for whole requests, with buckets from 1 ms to 8 s. */
  public static DurationsByResult ofRequests() {
    return new DurationsByResult(1_000_000, 14);
  }

  public void record(boolean success, long durationNs) {
    (success ? succeeded : failed).record(durationNs);
  }
}
