package io.mooring.log;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Write latency and volume metrics for one {@link SegmentLog}. Readable from any thread. */
public final class LogMeter {

  final Histogram fsyncNs = Histogram.doubling(1_000_000, 14);
  final Histogram writeNs = Histogram.doubling(1_000_000, 14);
  final LongAdder writtenBytes = new LongAdder();
  volatile boolean diskFull;
  volatile int undeletedSegments;

  LogMeter() {}

  /** Time to fsync a group, in nanoseconds. */
  public Histogram fsyncNs() {
    return fsyncNs;
  }

  /** Time to write a group, excluding the fsync, in nanoseconds. */
  public Histogram writeNs() {
    return writeNs;
  }

  /** Whether the last attempt to preallocate a segment failed because the disk was full. */
  public boolean isDiskFull() {
    return diskFull;
  }

  /** Number of obsolete segments that are waiting to be deleted. */
  public int undeletedSegments() {
    return undeletedSegments;
  }

  /** Total size of all groups written. */
  public long writtenBytes() {
    return writtenBytes.sum();
  }
}
