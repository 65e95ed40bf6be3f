package io.mooring.raft.core;

/**
 * A member's behavior in its current term, along with the state that only this behavior needs. A
 * role reacts to messages and ticks. Only {@link Raft} switches roles.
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

  Kind kind();

  /** The leader's ID, or 0 if no leader is known. */
  long leaderId();

  /** Advances time by one tick. */
  void tick();

  /**
   * Handles a message from the current term, or a pre-vote response. Vote requests are handled by
   * {@link Elections} instead.
   */
  void step(Message message);

  /**
   * Called after an append has been persisted, and the durable hard state and log index have been
   * updated.
   */
  default void onPersisted() {}

  /**
   * Called at the end of a turn to send what has accumulated, so that one message covers the whole
   * turn.
   */
  default void endTurn() {}

  /**
   * Whether this member has heard from its leader within the last election timeout, and has no sign
   * that the leader is down. If so, it ignores vote requests, so that no other member can depose
   * that leader (R15).
   */
  default boolean hasLiveLeader() {
    return false;
  }
}
