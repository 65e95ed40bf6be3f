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
 * The state from which a member starts. Its log is at least as far along as its engine, and {@link
 * RaftDriver#start} applies any entries that the engine is missing.
 *
 * @param log already validated by {@link #check}; the log thread owns it from now on
 * @param view the state that the engine has stored
 * @param joining the configuration that the cluster reported, if this member's own member table is
 *     still empty; otherwise null
 */
public record Recovery(LogWriter log, View view, @Nullable Configuration joining) {

  /**
   * Fails startup if the engine or the log was lost, replaced or restored without the other (S10,
   * R27). The log must contain the engine's last applied entry, with the same term, and everything
   * after it. Called before anything is written.
   *
   * @param log opened with the engine's applied index as its anchor
   * @throws LogException if the log has lost entries; the message gives both positions
   * @throws EngineException if the store is older than the start of the log
   */
  public static void check(SegmentLog log, EngineState engine) {
    EntryId last = log.last();
    EntryId applied = new EntryId(engine.appliedIndex(), engine.appliedTerm());
    if (log.commitIndex() > last.index()) {
      throw LogException.dataLoss(
          "Raft log lost entries: index "
              + log.commitIndex()
              + " was committed, but the log ends at "
              + last);
    }
    if (applied.index() > last.index()) {
      throw LogException.dataLoss(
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
      throw LogException.dataLoss(
          "the storage engine has applied "
              + applied
              + ", but the Raft log has "
              + log.anchor()
              + " at that index");
    }
  }
}
