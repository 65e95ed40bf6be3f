package io.mooring.raft.core;

/** Why the core refused a request. A refused request has had no effect. */
public enum Refusal {
  /** No leader is known; try again when there is one. */
  NO_LEADER(1),
  /** Another member leads, and only the leader can do this. */
  NOT_LEADER(2),
  /** Leadership is being transferred; try again with the next leader (R23). */
  IN_TRANSFER(3),
  /** The entry exceeds the limit for a single one. */
  TOO_LARGE(4),
  /** Too many bytes wait to be committed or applied (R28). */
  FULL(5),
  /** Another change is not applied yet, or this leader has not committed in its term (R18). */
  CHANGE_PENDING(6),
  /** The change does not fit the configuration in force (R19). */
  CHANGE_INVALID(7),
  /** The member is not a voter. */
  NOT_VOTER(8),
  /** The log may be further ahead than the proposal's {@link LagLimit} allows. */
  STALE(9);

  private final int id;

  Refusal(int id) {
    this.id = id;
  }

  /** The number in messages between members. */
  public int id() {
    return id;
  }
}
