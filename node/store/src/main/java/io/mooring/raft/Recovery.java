package io.mooring.raft;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.log.LogException;
import io.mooring.log.LogWriter;
import io.mooring.log.SegmentLog;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.EntryId;
import org.jspecify.annotations.Nullable;

/**
 * What a member knows when it starts. Its log has every entry that its engine has applied, and
 * possibly more, which {@link RaftDriver#start} applies.
 *
 * @param log checked by {@link #check}; from now on the log thread owns it
 * @param view the state that the engine has stored
 * @param joining the cluster's configuration as its members reported it, for a member whose own
 *     member table is still empty; otherwise null
 */
public record Recovery(LogWriter log, View view, @Nullable Configuration joining) {

  /**
   * Refuses a start with an engine or a log that was lost, replaced or restored alone (S10, R27).
   * The log must hold the entry that the engine applied last, in the same term, and everything
   * after it. Called before anything is written.
   *
   * @param log opened with the engine's applied index as its anchor
   * @throws LogException if the log has lost entries, naming both positions
   * @throws EngineException if the store is older than the beginning of the log
   */
  public static void check(SegmentLog log, EngineState engine) {
    EntryId last = log.last();
    EntryId applied = new EntryId(engine.appliedIndex(), engine.appliedTerm());
    if (log.commitIndex() > last.index()) {
      throw LogException.damaged(
          "Raft log lost entries: index "
              + log.commitIndex()
              + " was committed, but the log ends at "
              + last);
    }
    if (applied.index() > last.index()) {
      throw LogException.damaged(
          "Raft log lost entries: the storage engine has applied "
              + applied
              + ", but the log ends at "
              + last);
    }
    if (applied.index() < log.previous().index()) {
      throw new EngineException(
          EngineException.Kind.CORRUPT,
          "the storage engine has applied only "
              + applied
              + ", but the Raft log starts after "
              + log.previous(),
          null);
    }
    if (!applied.equals(log.anchor())) {
      throw LogException.damaged(
          "the storage engine has applied "
              + applied
              + ", but the Raft log has "
              + log.anchor()
              + " at that index");
    }
  }
}
