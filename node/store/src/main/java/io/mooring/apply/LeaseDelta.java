package io.mooring.apply;

import java.util.List;

/**
 * The lease changes of one engine batch.
 *
 * @param changes in apply order; immutable and never empty
 * @param appliedIndex the log index up to which all lease changes have been reported
 */
public record LeaseDelta(List<Change> changes, long appliedIndex) {

  /** The kind of a change. */
  public enum Kind {
    /** The lease was granted. */
    GRANTED,
    /** The lease was revoked, and its keys were deleted. */
    REVOKED,
    /** The remaining TTL was replicated. */
    CHECKPOINTED,
    /** A key was attached to the lease. */
    KEY_ATTACHED
  }

  /**
   * A change to one lease.
   *
   * @param ttlSeconds the granted TTL for a grant, the remaining TTL for a checkpoint, and
   *     otherwise 0
   */
  public record Change(Kind kind, long leaseId, long ttlSeconds) {}
}
