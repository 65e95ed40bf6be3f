package io.mooring.log;

import io.mooring.api.util.PromotedIds;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Check;
import java.util.function.LongSupplier;

/**
 * Raft log settings.
 *
 * @param clusterId stored in each segment and verified at startup
 * @param memberId stored in each segment and verified at startup
 * @param segmentBytes the size of a preallocated segment
 * @param firstSegmentBytes the size of the first segment, which is smaller because creating it
 *     delays the first startup
 * @param segmentIds a source of random IDs that clients cannot guess, so that no stored value can
 *     contain bytes that look like a valid record
 */
public record LogConfig(
    long clusterId,
    long memberId,
    long segmentBytes,
    long firstSegmentBytes,
    LongSupplier segmentIds) {

  private static final long MEBIBYTE = 1L << 20;

  /**
   * Small enough that scanning the last segment at startup takes no noticeable time, and large
   * enough that the log switches segments only every few seconds.
   */
  public static final long SEGMENT_BYTES = 16 * MEBIBYTE;

  public LogConfig {
    Check.that(firstSegmentBytes >= Segment.HEADER_BYTES, "firstSegmentBytes", firstSegmentBytes);
    Check.that(segmentBytes >= firstSegmentBytes, "segmentBytes", segmentBytes);
  }

  /** Returns settings with the production segment sizes. */
  public static LogConfig of(long clusterId, long memberId, LongSupplier segmentIds) {
    return new LogConfig(clusterId, memberId, SEGMENT_BYTES, MEBIBYTE, segmentIds);
  }

  /** Whether a segment is this member's. A promoted read replica continues its own log. */
  boolean owns(Segment segment) {
    long writerId = segment.memberId();
    return (segment.clusterId() == clusterId && writerId == memberId)
        || (ReplicaIds.isReplica(writerId)
            && PromotedIds.clusterId(segment.clusterId(), writerId) == clusterId
            && PromotedIds.memberId(writerId) == memberId);
  }

  /** Returns a copy with the given segment size, and the first segment capped at 1/16 of it. */
  public LogConfig withSegmentBytes(long bytes) {
    return new LogConfig(
        clusterId, memberId, bytes, Math.min(firstSegmentBytes, bytes / 16), segmentIds);
  }
}
