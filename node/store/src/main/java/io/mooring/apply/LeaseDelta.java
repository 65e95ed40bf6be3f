package io.mooring.apply;

import java.util.List;

/**
 * The lease changes of one engine batch.
 *
 * @param changes in the order in which they were applied; immutable, not empty
 * @param appliedIndex log index up to which all lease changes have been reported
 */
public record LeaseDelta(List<Change> changes, long appliedIndex) {

  /** Kinds of change. */
  public enum Kind {
    /** The lease was granted. */
    GRANTED,
    /** The lease was revoked, and its keys were deleted. */
    REVOKED,
    /** The remaining TTL was replicated. */
    CHECKPOINTED
  }

  /**
   * One change.
   *
   * @param ttlSeconds the granted TTL; for a checkpoint the remaining TTL; 0 for a revocation
   */
  public record Change(Kind kind, long leaseId, long ttlSeconds) {}
}
