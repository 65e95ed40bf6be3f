package io.mooring.log;

import io.mooring.base.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Duration and size of the writes of one {@link SegmentLog}. Any thread may read. */
public final class LogMeter {

  final Histogram fsyncNs = Histogram.doubling(1_000_000, 14);
  final Histogram writeNs = Histogram.doubling(1_000_000, 14);
  final LongAdder writtenBytes = new LongAdder();
  volatile boolean lacksSpace;
  volatile int undeletedSegments;

  LogMeter() {}

  /** Duration of the sync of a group, in nanoseconds. */
  public Histogram fsyncNs() {
    return fsyncNs;
  }

  /** Duration of the write of a group without its sync, in nanoseconds. */
  public Histogram writeNs() {
    return writeNs;
  }

  /** Whether the disk was too full to prepare the next segment when the log last tried. */
  public boolean lacksSpace() {
    return lacksSpace;
  }

  /** Segments that the log does not need any more and that are not deleted yet. */
  public int undeletedSegments() {
    return undeletedSegments;
  }

  /** Bytes written in all groups. */
  public long writtenBytes() {
    return writtenBytes.sum();
  }
}
