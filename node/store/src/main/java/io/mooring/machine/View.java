package io.mooring.machine;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.RevisionGaps;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.LeaseTable;
import java.util.List;

/**
 * The state published after a batch. It is immutable, and shared by all readers. It contains no
 * keys, but identifies a revision, which can be read from any engine snapshot that is at least as
 * new. The small tables are persistent trees, so the cost of a view does not grow with their size.
 *
 * @param appliedIndex the log index of the last entry that it reflects
 * @param appliedTerm the term of that entry
 * @param revision the current main revision
 * @param compactRevision the lowest readable revision, or -1 if the store has never been compacted
 * @param gaps the revisions that restores and recoveries have skipped
 * @param engine the engine that holds the keys; replaced when a Raft snapshot is installed
 * @param leases all leases
 * @param alarms the active alarms
 * @param members the cluster's members
 * @param auth users, roles and permissions
 * @param checkpoints recent state hashes for members to compare, oldest first
 */
public record View(
    long appliedIndex,
    long appliedTerm,
    long revision,
    long compactRevision,
    RevisionGaps gaps,
    MvccEngine engine,
    LeaseTable leases,
    AlarmTable alarms,
    MemberTable members,
    AuthTable auth,
    List<StateHash.Checkpoint> checkpoints) {

  /** Returns a view of an engine's latest commit, with empty small tables. */
  public static View of(MvccEngine engine) {
    EngineState state = engine.state();
    return new View(
        state.appliedIndex(),
        state.appliedTerm(),
        state.revision(),
        state.compactRevision(),
        RevisionGaps.NONE,
        engine,
        LeaseTable.EMPTY,
        AlarmTable.EMPTY,
        MemberTable.EMPTY,
        AuthTable.DISABLED,
        List.of());
  }

  /**
   * Returns the latest state hash checkpoint, or {@link StateHash.Checkpoint#NONE} if there is
   * none.
   */
  public StateHash.Checkpoint hashCheckpoint() {
    return checkpoints.isEmpty() ? StateHash.Checkpoint.NONE : checkpoints.getLast();
  }

  /** Returns the voters and learners as of {@link #appliedIndex}. */
  public Membership membership() {
    return new Membership(members.voters(), members.learners());
  }

  /** Returns whether any member has ever been removed from the cluster. */
  public boolean hasRemovedMembers() {
    return members.hasRemoved();
  }
}
