package io.mooring.raft.core;

import io.mooring.base.Check;

/**
 * The term and vote, which must be durable before this member sends a message that depends on them.
 * They form one value, so that a new term clears the old vote in the same write (R3).
 *
 * @param term the latest term that this member has seen
 * @param vote the candidate that this member voted for in that term, or 0 for none
 */
public record HardState(long term, long vote) {

  /** The state of a member that has not yet entered any term. */
  public static final HardState NONE = new HardState(0, 0);

  public HardState {
    Check.that(term >= 0, "negative term (R2)", term);
    Check.that(term > 0 || vote == 0, "vote without a term (R3)", vote);
  }

  /**
   * Whether a message that depends on {@code other} may be sent once this hard state is durable.
   */
  boolean covers(HardState other) {
    return term > other.term || term == other.term && (other.vote == 0 || other.vote == vote);
  }
}
