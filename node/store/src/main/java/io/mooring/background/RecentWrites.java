package io.mooring.background;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Tracks the bytes put and the peak size of live data over the last minute. Confined to one event
 * loop.
 */
final class RecentWrites {

  private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);
  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private static final class Interval {
    final long beganNs;
    final long putBytesBefore;
    long maxLiveBytes;

    Interval(long beganNs, long putBytesBefore) {
      this.beganNs = beganNs;
      this.putBytesBefore = putBytesBefore;
    }
  }

  private final ArrayDeque<Interval> intervals = new ArrayDeque<>();
  private long totalPutBytes;

  /**
   * Records the total bytes of all puts so far, and returns whether it has increased. Must be
   * called before any other method.
   */
  boolean sample(long nowNs, long putBytes) {
    boolean grown = !intervals.isEmpty() && putBytes > totalPutBytes;
    totalPutBytes = putBytes;
    if (intervals.isEmpty() || nowNs - intervals.getLast().beganNs >= INTERVAL_NS) {
      intervals.add(new Interval(nowNs, putBytes));
      intervals.removeIf(old -> nowNs - old.beganNs > WINDOW_NS);
    }
    return grown;
  }

  void recordLive(long bytes) {
    Interval newest = intervals.getLast();
    newest.maxLiveBytes = Math.max(newest.maxLiveBytes, bytes);
  }

  void resetPeakLiveBytes() {
    intervals.forEach(interval -> interval.maxLiveBytes = 0);
  }

  long putBytes() {
    return totalPutBytes - intervals.getFirst().putBytesBefore;
  }

  long peakLiveBytes() {
    return intervals.stream().mapToLong(interval -> interval.maxLiveBytes).max().orElse(0);
  }
}
