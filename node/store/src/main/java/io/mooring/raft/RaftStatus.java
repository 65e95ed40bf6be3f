package io.mooring.raft;

/**
 * This member's term, leader and log positions, published after each turn of the Raft event loop.
 *
 * @param term the current term
 * @param leaderId 0 while no leader is known
 * @param lastIndex the last index in the in-memory log
 * @param commitIndex the last index known to be durable on a quorum
 * @param appliedIndex the last index that the state machine has applied
 * @param leaderChanges how many times this member has seen a new leader, or the same one after a
 *     period without a leader
 */
public record RaftStatus(
    long term,
    long leaderId,
    long lastIndex,
    long commitIndex,
    long appliedIndex,
    long leaderChanges) {

  /**
   * Returns a copy with the given applied index. The last index and commit index are raised to
   * match, because applied entries are also in the log and committed.
   */
  RaftStatus withAppliedIndex(long applied) {
    return new RaftStatus(
        term,
        leaderId,
        Math.max(lastIndex, applied),
        Math.max(commitIndex, applied),
        applied,
        leaderChanges);
  }
}
