package io.mooring.raft;

import io.mooring.raft.core.Raft;
import org.jspecify.annotations.Nullable;

/**
 * Decides which entries may be deleted from the on-disk log: those that the engine would still have
 * after a crash (R25, S11). Some of them are retained for other members. A fixed number are always
 * retained, and a leader also retains whatever another member is missing, so that the member can
 * catch up from the log. The log itself applies a byte limit to both.
 */
final class LogTruncation {

  /** Truncates the log. */
  interface Log {
    /**
     * Deletes old entries.
     *
     * @param index the first index that this member needs
     * @param retainIndex the first index that other members may need; not above {@code index}
     */
    void truncateBefore(long index, long retainIndex);
  }

  private final Log log;
  private final long retainedEntries;
  private long lastIndex;
  private long lastRetainIndex;

  LogTruncation(Log log, long retainedEntries) {
    this.log = log;
    this.retainedEntries = retainedEntries;
  }

  /**
   * Truncates the log as far as currently possible. Nothing is truncated while a snapshot is being
   * installed, because the engine and the core disagree during that time. The engine can also be
   * ahead of the core without a snapshot, since the apply thread continues while the Raft event
   * loop is busy, so entries are kept until the core knows that they are applied.
   *
   * @param fallbackIndex the last index that the engine would have after a crash
   */
  void run(@Nullable Raft core, long fallbackIndex) {
    if (core == null || core.isInstalling()) {
      return;
    }
    // Keep the engine's last entry, because startup compares the log and the engine at that index.
    long index = Math.min(fallbackIndex, core.appliedIndex());
    long retainIndex = Math.min(index + 1 - retainedEntries, core.firstMissingIndex());
    if (index > lastIndex || index == lastIndex && retainIndex > lastRetainIndex) {
      lastIndex = index;
      lastRetainIndex = retainIndex;
      log.truncateBefore(index, retainIndex);
    }
  }
}
