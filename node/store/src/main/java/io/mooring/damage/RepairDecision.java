package io.mooring.damage;

import io.mooring.log.SegmentLog;
import io.mooring.raft.core.EntryId;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a member marked as corrupt does at startup, and whether it can use a store that it
 * receives. All methods are pure functions.
 */
public final class RepairDecision {

  /** A second corruption within this period is treated as a failing disk. */
  public static final long RECURRENCE_WINDOW_MS = TimeUnit.DAYS.toMillis(1);

  private static final String REPLACE =
      "run mooring member remove and mooring member add, then start it with an empty data directory"
          + " and the flags that member add prints";

  private RepairDecision() {}

  /**
   * What a member marked as corrupt knows.
   *
   * @param alone whether it knows of no other member
   * @param mayJoin whether {@code initial-cluster-state} is "join" or "auto"
   * @param recurring whether it has already been repaired within the last {@link
   *     #RECURRENCE_WINDOW_MS}
   */
  public record Facts(Corruption.Kind kind, boolean alone, boolean mayJoin, boolean recurring) {}

  /** How a received store relates to this member's Raft log. */
  public enum Fit {
    /** The Raft log continues from the store's last entry. */
    KEEP_LOG,
    /**
     * The store covers every log entry that can still be committed, so the Raft log restarts after
     * it.
     */
    RESTART_LOG,
    /** A newer store is needed. */
    TOO_OLD,
    /** The store contradicts a committed entry. */
    OTHER_HISTORY
  }

  /**
   * Returns why the member must not repair itself and what the operator can do, or null if it may
   * repair itself.
   */
  public static @Nullable String reasonNotToRepair(Facts facts) {
    if (facts.kind == Corruption.Kind.CONTRADICTED) {
      return "It may have the last copy of acknowledged writes, so it will not repair itself. To"
          + " keep those writes and discard the cluster's newer ones, stop all members and"
          + " run mooring recover on this one. To discard them instead, empty its data"
          + " directory and replace the member";
    }
    if (facts.alone) {
      return "There is no other member to repair it from. Move its data directory elsewhere and"
          + " restore a backup with mooring snapshot restore. If you have already restored"
          + " the correct files, run"
          + (facts.kind == Corruption.Kind.STORE ? " mooring verify" : " mooring recover")
          + " to clear the corruption marker";
    }
    if (facts.recurring) {
      return "Corruption detected twice in 24 hours. Replace the disk, then the member. To allow"
          + " one more automatic repair instead, delete member/REPAIRED";
    }
    if (facts.kind == Corruption.Kind.LOG && !facts.mayJoin) {
      return "It cannot safely vote with this Raft log. To replace the member, " + REPLACE;
    }
    return null;
  }

  /** Returns the lowest applied index that a usable store can have. */
  public static long minIndex(Corruption.Kind kind, SegmentLog log) {
    return kind == Corruption.Kind.OUTVOTED ? log.commitIndex() : log.previous().index();
  }

  /**
   * Decides whether and how a received store can be used. No outcome discards an entry that this
   * member has acknowledged and that can still be committed.
   *
   * @param store the last entry applied to the store
   * @param log the Raft log, opened with that entry's index as its anchor
   */
  public static Fit fit(Corruption.Kind kind, EntryId store, SegmentLog log) {
    if (store.index() < minIndex(kind, log)) {
      return Fit.TOO_OLD;
    }
    boolean logContainsEntry = store.index() <= log.last().index() && store.equals(log.anchor());
    if (!logContainsEntry) {
      return store.index() <= log.commitIndex() ? Fit.OTHER_HISTORY : Fit.RESTART_LOG;
    }
    if (kind != Corruption.Kind.OUTVOTED) {
      return Fit.KEEP_LOG;
    }
    // After a disk rollback, entries can differ even though their terms match. The log that led to
    // the diverged state is therefore neither replayed nor sent to other members.
    return store.equals(log.last()) ? Fit.RESTART_LOG : Fit.TOO_OLD;
  }
}
