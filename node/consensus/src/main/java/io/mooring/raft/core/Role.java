package io.mooring.raft.core;

/**
 * The behaviour of a member in its term, with the state that only this behaviour needs. A role
 * reacts to messages and ticks; only {@link Raft} replaces it by another.
 */
public sealed interface Role permits Follower, Campaign, Leader {

  /** The roles. A learner is a follower without a vote. */
  enum Kind {
    /** Follows a leader, or waits for one. */
    FOLLOWER,
    /** Asks whether it would win an election, without entering a new term. */
    PRE_CANDIDATE,
    /** Asks for votes in a new term. */
    CANDIDATE,
    /** Orders the entries of its term. */
    LEADER
  }

  /** The name of this role. */
  Kind kind();

  /** The leader that this member knows; 0 for none. */
  long leaderId();

  /** One tick has passed. */
  void tick();

  /**
   * Takes a message of this member's own term, or an answer to a pre-vote. {@link Elections}
   * answers requests for votes.
   */
  void step(Message message);

  /** An append was persisted; hard state and log show how far the disk is. */
  default void persisted() {}

  /** Ends a turn: sends what was collected, so that one message covers the whole turn. */
  default void endTurn() {}

  /**
   * Whether this member received a message from its leader within the last election timeout, and
   * has no sign that the leader is down. It then ignores requests for votes, so that no other
   * member can depose that leader (R15).
   */
  default boolean hasLiveLeader() {
    return false;
  }
}
