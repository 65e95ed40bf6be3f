package io.mooring.raft;

/**
 * Term, leader and log positions of this member, published after each turn of the raft loop.
 *
 * @param term current term
 * @param leaderId 0 while no leader is known
 * @param lastIndex last index of the log in memory
 * @param commitIndex last index known to be durable on a quorum
 * @param appliedIndex last index that the machine has applied
 * @param leaderChanges how often a leader appeared: another one, or the same after a time without
 */
public record RaftStatus(
    long term,
    long leaderId,
    long lastIndex,
    long commitIndex,
    long appliedIndex,
    long leaderChanges) {

  /** Updates the applied index; the entries up to it are in the log and committed, too. */
  RaftStatus with(long applied) {
    return new RaftStatus(
        term,
        leaderId,
        Math.max(lastIndex, applied),
        Math.max(commitIndex, applied),
        applied,
        leaderChanges);
  }
}
