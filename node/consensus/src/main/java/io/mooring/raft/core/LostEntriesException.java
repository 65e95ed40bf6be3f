package io.mooring.raft.core;

import io.mooring.base.CheckFailedException;

/**
 * Reports that a member lacks entries which it has acknowledged. Consensus relies on durable
 * storage, so this is what a disk that was set back to an older state looks like (F21).
 */
public final class LostEntriesException extends CheckFailedException {

  private static final long serialVersionUID = 1L;

  private final boolean own;

  private LostEntriesException(boolean own, String message) {
    super(message);
    this.own = own;
  }

  /** Checks a fact that fails if this member's log has lost entries. */
  static void checkOwnLog(boolean condition, String message, long first, long second) {
    if (!condition) {
      throw new LostEntriesException(true, message + ": " + first + ", " + second);
    }
  }

  /** Checks a fact that fails if the leader was elected by a member that had lost entries. */
  static void checkLeader(boolean condition, String message, long index) {
    if (!condition) {
      throw new LostEntriesException(false, message + ": " + index);
    }
  }

  /** Whether this member has lost the entries; otherwise it has them, and its leader does not. */
  public boolean isOwnLog() {
    return own;
  }
}
