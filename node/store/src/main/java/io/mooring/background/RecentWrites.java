package io.mooring.background;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/** What was put into the store in the last minute, and the most live data that it had. One loop. */
final class RecentWrites {

  private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);
  private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private static final class Interval {
    final long beganNs;
    final long putBytesBefore;
    long mostLiveBytes;

    Interval(long beganNs, long putBytesBefore) {
      this.beganNs = beganNs;
      this.putBytesBefore = putBytesBefore;
    }
  }

  private final ArrayDeque<Interval> intervals = new ArrayDeque<>();
  private long totalPutBytes;

  /** Takes the bytes of all puts so far, and returns whether there were new ones. Comes first. */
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
    newest.mostLiveBytes = Math.max(newest.mostLiveBytes, bytes);
  }

  void forgetLive() {
    intervals.forEach(interval -> interval.mostLiveBytes = 0);
  }

  long putBytes() {
    return totalPutBytes - intervals.getFirst().putBytesBefore;
  }

  long mostLiveBytes() {
    return intervals.stream().mapToLong(interval -> interval.mostLiveBytes).max().orElse(0);
  }
}
