package io.mooring.raft.core;

import io.mooring.base.Check;
import io.mooring.base.Limits;

/**
 * The bounds of a core (R28). "May exceed" means that a single larger entry passes when nothing
 * else is there, so that no valid entry blocks for ever.
 *
 * @param maxEntryBytes one proposal; a larger one is always refused
 * @param maxUncommittedBytes entries that wait to be committed; above it a leader refuses
 *     proposals. A single entry may exceed it
 * @param maxAppendBytes entries in one append to the log on disk; a single entry may exceed it
 * @param maxApplyingBytes entries handed out to apply and not applied; a single entry may exceed it
 * @param maxBacklogBytes entries committed and not applied; above it a leader refuses proposals,
 *     and a follower drops appends, so that its leader waits
 * @param retainedBytes applied entries kept for members that are behind; all in memory, unless they
 *     can be read from the disk
 * @param maxMessageBytes entries in one message; a single entry may exceed it
 * @param maxInflightBytes entries sent to one member and not acknowledged
 * @param maxInflightMessages the same, in messages
 * @param maxWaitingReads reads that wait for their confirmation at a leader
 */
public record RaftLimits(
    int maxEntryBytes,
    long maxUncommittedBytes,
    long maxAppendBytes,
    long maxApplyingBytes,
    long maxBacklogBytes,
    long retainedBytes,
    long maxMessageBytes,
    long maxInflightBytes,
    int maxInflightMessages,
    int maxWaitingReads) {

  private static final long MEBIBYTE = 1L << 20;

  /** The limits in production. */
  public static final RaftLimits DEFAULT =
      new RaftLimits(
          (int) (64 * MEBIBYTE),
          Limits.UNCOMMITTED_BYTES,
          4 * MEBIBYTE,
          16 * MEBIBYTE,
          192 * MEBIBYTE,
          64 * MEBIBYTE,
          MEBIBYTE,
          16 * MEBIBYTE,
          512,
          4_096);

  /**
   * A leader retains eight times as much while it sends a snapshot, until the member has caught up.
   * Otherwise the entries behind a slow snapshot could be gone before it is installed; the member
   * would need another snapshot, and never catch up.
   */
  private static final int SNAPSHOT_RETENTION_FACTOR = 8;

  /** Applied entries kept in memory while a snapshot is sent. */
  public long retainedDuringSnapshotBytes() {
    return retainedBytes * SNAPSHOT_RETENTION_FACTOR;
  }

  /**
   * Applied entries kept in memory if the disk has the rest. The garbage collector must copy them.
   */
  long retainedBesideDiskBytes() {
    return retainedBytes / 32;
  }

  /**
   * Reduces the limits for a small heap, so that a burst of large requests does not fill the memory
   * that the store needs. With 3 GiB or more nothing changes.
   */
  public RaftLimits within(long heapBytes) {
    long applying = Math.min(maxApplyingBytes, heapBytes / 32);
    return new RaftLimits(
        maxEntryBytes,
        Math.min(maxUncommittedBytes, heapBytes / Limits.UNCOMMITTED_BYTES_HEAP_PART),
        Math.min(maxAppendBytes, applying),
        applying,
        Math.min(maxBacklogBytes, heapBytes / 16),
        Math.min(retainedBytes, heapBytes / 4 / SNAPSHOT_RETENTION_FACTOR),
        maxMessageBytes,
        maxInflightBytes,
        maxInflightMessages,
        maxWaitingReads);
  }

  /** Validates the bounds. */
  public RaftLimits {
    Check.that(maxEntryBytes > 0, "maxEntryBytes", maxEntryBytes);
    Check.that(maxUncommittedBytes > 0, "maxUncommittedBytes", maxUncommittedBytes);
    Check.that(maxAppendBytes > 0, "maxAppendBytes", maxAppendBytes);
    Check.that(maxApplyingBytes > 0, "maxApplyingBytes", maxApplyingBytes);
    Check.that(retainedBytes >= 0, "retainedBytes", retainedBytes);
    Check.that(maxMessageBytes > 0, "maxMessageBytes", maxMessageBytes);
    Check.that(maxInflightBytes > 0, "maxInflightBytes", maxInflightBytes);
    Check.that(maxInflightMessages > 0, "maxInflightMessages", maxInflightMessages);
    Check.that(maxWaitingReads > 0, "maxWaitingReads", maxWaitingReads);
    Check.that(
        maxBacklogBytes >= maxApplyingBytes,
        "maxApplyingBytes exceeds maxBacklogBytes (R28)",
        maxApplyingBytes,
        maxBacklogBytes);
  }
}
