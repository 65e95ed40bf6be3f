package io.mooring.damage;

import io.mooring.log.SegmentLog;
import io.mooring.raft.core.EntryId;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What a marked member does at its start, and with a store that it receives. Pure functions. */
public final class RepairDecision {

  /** A second damage within this time is taken for a failing disk. */
  public static final long PROBATION_MS = TimeUnit.DAYS.toMillis(1);

  private static final String REPLACE =
      "run mooring member remove and mooring member add, then start it with an empty data directory"
          + " and the flags that member add prints";

  private RepairDecision() {}

  /**
   * What a marked member knows.
   *
   * @param alone whether it knows of no other member
   * @param joins whether it runs with initial-cluster-state join or auto
   * @param recurring whether it has repaired another damage within {@link #PROBATION_MS}
   */
  public record Facts(Damage.Kind kind, boolean alone, boolean joins, boolean recurring) {}

  /** What becomes of the log when a store arrives. */
  public enum Fit {
    /** The log goes on from the store's last entry. */
    KEEP_LOG,
    /** The store has all of the log that can still be committed, so the log restarts after it. */
    RESTART_LOG,
    /** A newer store is needed. */
    TOO_OLD,
    /** The store contradicts a committed entry. */
    OTHER_HISTORY
  }

  /** Returns why the member may not repair itself, and what an operator can do; or null. */
  public static @Nullable String refusal(Facts facts) {
    if (facts.kind == Damage.Kind.CONTRADICTED) {
      return "It may have the last copy of acknowledged writes, so it will not repair itself. To"
          + " keep those writes and discard the cluster's newer ones, stop all members and"
          + " run mooring recover on this one. To discard them instead, empty its data"
          + " directory and replace the member";
    }
    if (facts.alone) {
      return "There is no other member to repair it from. Move its data directory elsewhere and"
          + " restore a backup with mooring snapshot restore. If you have already restored"
          + " the correct files, run"
          + (facts.kind == Damage.Kind.STORE ? " mooring verify" : " mooring recover")
          + " to clear the corruption marker";
    }
    if (facts.recurring) {
      return "Corruption detected twice in 24 hours. Replace the disk, then the member. To allow"
          + " one more automatic repair instead, delete member/REPAIRED";
    }
    if (facts.kind == Damage.Kind.LOG && !facts.joins) {
      return "It cannot safely vote with this Raft log. To replace the member, " + REPLACE;
    }
    return null;
  }

  /** Returns the index below which no store is of use. */
  public static long minIndex(Damage.Kind kind, SegmentLog log) {
    return kind == Damage.Kind.OUTVOTED ? log.commitIndex() : log.previous().index();
  }

  /**
   * Decides about a store. No outcome drops an entry that this member has acknowledged and that can
   * still be committed.
   *
   * @param store its last entry
   * @param log opened with that entry's index as its anchor
   */
  public static Fit fit(Damage.Kind kind, EntryId store, SegmentLog log) {
    if (store.index() < minIndex(kind, log)) {
      return Fit.TOO_OLD;
    }
    boolean held = store.index() <= log.last().index() && store.equals(log.anchor());
    if (!held) {
      return store.index() <= log.commitIndex() ? Fit.OTHER_HISTORY : Fit.RESTART_LOG;
    }
    if (kind != Damage.Kind.OUTVOTED) {
      return Fit.KEEP_LOG;
    }
    // After a disk was set back, entries can differ although their terms agree. So the log that has
    // led to the outvoted state is neither replayed nor sent to others.
    return store.equals(log.last()) ? Fit.RESTART_LOG : Fit.TOO_OLD;
  }
}
