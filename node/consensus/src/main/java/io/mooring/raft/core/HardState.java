package io.mooring.raft.core;

import io.mooring.base.Check;

/**
 * Term and vote, which must be durable before this member sends a message that depends on them.
 * They are one value, so that a new term clears the old vote in the same write (R3).
 *
 * @param term newest term that this member knows
 * @param vote the member voted for in that term; 0 for none
 */
public record HardState(long term, long vote) {

  /** A member that has never taken part. */
  public static final HardState NONE = new HardState(0, 0);

  /** Validates the values. */
  public HardState {
    Check.that(term >= 0, "negative term (R2)", term);
    Check.that(term > 0 || vote == 0, "vote without a term (R3)", vote);
  }

  /** Whether a message that depends on another hard state may leave once this one is durable. */
  boolean covers(HardState other) {
    return term > other.term || term == other.term && (other.vote == 0 || other.vote == vote);
  }
}
