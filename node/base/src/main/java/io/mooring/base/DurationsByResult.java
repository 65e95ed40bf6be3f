package io.mooring.base;

/**
 * Durations of an operation, separately for successes and failures, in nanoseconds. The buckets are
 * etcd's, because Prometheus can only add up histograms with equal buckets. Any thread.
 */
public final class DurationsByResult {

  private final Histogram succeeded;
  private final Histogram failed;

  private DurationsByResult(long firstBoundNs, int bounds) {
    succeeded = Histogram.doubling(firstBoundNs, bounds);
    failed = Histogram.doubling(firstBoundNs, bounds);
  }

  /** Creates the buckets for steps inside the server: from 0.1 ms to 52 s. */
  public static DurationsByResult ofSteps() {
    return new DurationsByResult(100_000, 20);
  }

  /** Creates the buckets for whole requests: from 1 ms to 8 s. */
  public static DurationsByResult ofRequests() {
    return new DurationsByResult(1_000_000, 14);
  }

  /** Adds the duration of one operation. */
  public void record(boolean success, long tookNs) {
    (success ? succeeded : failed).record(tookNs);
  }

  /** Durations of successful operations. */
  public Histogram succeeded() {
    return succeeded;
  }

  /** Durations of failed operations. */
  public Histogram failed() {
    return failed;
  }
}
