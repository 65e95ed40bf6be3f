package io.mooring.raft;

import io.mooring.raft.core.Raft;
import org.jspecify.annotations.Nullable;

/**
 * Decides which entries the log on disk may forget: those that the engine would still have after a
 * crash (R25, S11). The log holds some of them for other members: a number in any case, and while
 * this member leads also what another one lacks, so that it can catch up from the log. The log
 * itself bounds both in bytes.
 */
final class Truncation {

  /** Truncates the log. */
  interface Log {
    /**
     * Deletes entries.
     *
     * @param index first index that this member needs
     * @param heldIndex first index that other members may need; not above the other one
     */
    void truncateBefore(long index, long heldIndex);
  }

  private final Log log;
  private final long retainedEntries;
  private long lastIndex;
  private long lastHeldIndex;

  Truncation(Log log, long retainedEntries) {
    this.log = log;
    this.retainedEntries = retainedEntries;
  }

  /**
   * Truncates as far as possible now. Nothing is truncated while a snapshot is installed, because
   * engine and core differ then. The engine may also be ahead of the core without a snapshot: the
   * apply thread continues while this loop is busy. Entries that the core does not yet know to be
   * applied stay.
   *
   * @param fallbackIndex last index that the engine would have after a crash
   */
  void run(@Nullable Raft core, long fallbackIndex) {
    if (core == null || core.isInstalling()) {
      return;
    }
    // The last entry that the engine has stays: a start compares log and engine there.
    long index = Math.min(fallbackIndex, core.appliedIndex());
    long heldIndex = Math.min(index + 1 - retainedEntries, core.firstLackingIndex());
    if (index > lastIndex || index == lastIndex && heldIndex > lastHeldIndex) {
      lastIndex = index;
      lastHeldIndex = heldIndex;
      log.truncateBefore(index, heldIndex);
    }
  }
}
