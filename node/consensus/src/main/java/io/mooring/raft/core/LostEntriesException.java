package io.mooring.raft.core;

import io.mooring.base.CheckFailedException;

/**
 * Thrown when a member is missing entries that it has acknowledged. Raft assumes durable storage,
 * so this indicates a disk that was rolled back to an older state (F21).
 */
public final class LostEntriesException extends CheckFailedException {

  private static final long serialVersionUID = 1L;

  private final boolean ownLog;

  private LostEntriesException(boolean ownLog, String message) {
    super(message);
    this.ownLog = ownLog;
  }

  /** Asserts a condition that fails if this member's log has lost entries. */
  static void checkOwnLog(boolean condition, String message, long first, long second) {
    if (!condition) {
      throw new LostEntriesException(true, message + ": " + first + ", " + second);
    }
  }

  /** Asserts a condition that fails if the leader was elected by a member that had lost entries. */
  static void checkLeader(boolean condition, String message, long index) {
    if (!condition) {
      throw new LostEntriesException(false, message + ": " + index);
    }
  }

  /** True if this member lost the entries; false if it has them and its leader does not. */
  public boolean isOwnLog() {
    return ownLog;
  }
}
