package io.mooring.log;

import io.mooring.base.Check;
import java.util.function.LongSupplier;

/**
 * Settings of a log.
 *
 * @param clusterId stored in each file and compared at start
 * @param memberId stored in each file and compared at start
 * @param segmentBytes size of a prepared segment
 * @param firstSegmentBytes size of the first one, which delays the first start
 * @param segmentIds random numbers that clients cannot guess, so that no value can contain bytes
 *     that look like a valid record
 */
public record LogConfig(
    long clusterId,
    long memberId,
    long segmentBytes,
    long firstSegmentBytes,
    LongSupplier segmentIds) {

  private static final long MEBIBYTE = 1L << 20;

  /**
   * Small enough that a start, which reads the last segment from its beginning, takes no noticeable
   * time; large enough that the log switches segments only every few seconds.
   */
  public static final long SEGMENT_BYTES = 16 * MEBIBYTE;

  /** Validates the sizes. */
  public LogConfig {
    Check.that(firstSegmentBytes >= Segment.HEADER_BYTES, "firstSegmentBytes", firstSegmentBytes);
    Check.that(segmentBytes >= firstSegmentBytes, "segmentBytes", segmentBytes);
  }

  /** The production sizes. */
  public static LogConfig of(long clusterId, long memberId, LongSupplier segmentIds) {
    return new LogConfig(clusterId, memberId, SEGMENT_BYTES, MEBIBYTE, segmentIds);
  }

  /** Returns these settings with other segments; the first one takes at most a sixteenth. */
  public LogConfig withSegmentBytes(long bytes) {
    return new LogConfig(
        clusterId, memberId, bytes, Math.min(firstSegmentBytes, bytes / 16), segmentIds);
  }
}
