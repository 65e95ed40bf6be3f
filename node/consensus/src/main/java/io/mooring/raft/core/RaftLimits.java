package io.mooring.raft.core;

import io.mooring.base.Check;
import io.mooring.base.Limits;

/**
 * The Raft core's limits (R28). Where a single entry "may exceed" a limit, an oversized entry is
 * allowed through on its own, so that no valid entry is blocked forever.
 *
 * @param maxEntryBytes the size of one proposal; a larger one is always rejected
 * @param maxUncommittedBytes entries waiting to be committed, beyond which a leader rejects
 *     proposals; a single entry may exceed it
 * @param maxAppendBytes entries in one append to the on-disk log; a single entry may exceed it
 * @param maxApplyingBytes entries handed to the state machine but not yet applied; a single entry
 *     may exceed it
 * @param maxBacklogBytes entries committed but not yet applied, beyond which a leader rejects
 *     proposals and a follower drops appends to make its leader wait
 * @param retainedBytes applied entries retained for lagging members. The full amount is kept in
 *     memory only if entries cannot be read from disk
 * @param maxMessageBytes entries in one message; a single entry may exceed it
 * @param maxInflightBytes entries sent to one member but not yet acknowledged
 * @param maxInflightMessages appends sent to one member but not yet acknowledged
 * @param maxWaitingReads reads waiting for leadership confirmation on a leader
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

  /** The production limits. */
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
   * The factor by which a leader increases its retention from the start of a snapshot transfer
   * until the member has caught up. Otherwise the entries that follow a slow snapshot could be gone
   * before it is installed, so the member would need another snapshot and never catch up.
   */
  private static final int SNAPSHOT_RETENTION_FACTOR = 8;

  /**
   * Entries sent to one read replica but not yet acknowledged. Those read from disk stay on the
   * heap until they are sent, so this scales with the heap: all replicas together use 1/8 at most.
   */
  long maxInflightBytesPerReplica() {
    return Math.min(maxInflightBytes, Math.max(1, 4 * maxApplyingBytes / Limits.READ_REPLICAS));
  }

  /** Size of the applied entries kept in memory during a snapshot transfer. */
  public long retainedDuringSnapshotBytes() {
    return retainedBytes * SNAPSHOT_RETENTION_FACTOR;
  }

  /**
   * Size of the applied entries kept in memory if older ones can be read from disk. It is small
   * because the garbage collector has to copy them.
   */
  long retainedWithDiskReadsBytes() {
    return retainedBytes / 32;
  }

  /**
   * Scales the limits down for a small heap, so that a burst of large requests cannot use up the
   * memory that the store needs. With a heap of 3 GiB or more, nothing changes.
   */
  public RaftLimits forHeap(long heapBytes) {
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
