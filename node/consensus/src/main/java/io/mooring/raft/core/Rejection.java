package io.mooring.raft.core;

/** The reason why the core rejected a request. A rejected request has no effect. */
public enum Rejection {
  /** No leader is known. Retry when there is one. */
  NO_LEADER(1),
  /** Only the leader can do this, and this member is not the leader. */
  NOT_LEADER(2),
  /** Leadership is being transferred. Retry with the next leader (R23). */
  IN_TRANSFER(3),
  /** The entry exceeds the maximum entry size. */
  TOO_LARGE(4),
  /**
   * Too many bytes are waiting to be committed or applied (R28), or too many reads are waiting for
   * confirmation.
   */
  FULL(5),
  /**
   * Another change has not been applied yet, or this leader has not yet committed an entry in its
   * term (R18).
   */
  CHANGE_PENDING(6),
  /** The change is not valid for the current configuration (R19). */
  CHANGE_INVALID(7),
  /** The member is not a voter. */
  NOT_VOTER(8),
  /** The log may be further ahead than the proposal's {@link LagLimit} allows. */
  STALE(9);

  private final int id;

  Rejection(int id) {
    this.id = id;
  }

  /** The ID used in messages between members. */
  public int id() {
    return id;
  }
}
