package io.mooring.machine;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.cluster.AlarmTable;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.machine.hash.StateHash;
import io.mooring.machine.lease.LeaseTable;
import java.util.List;

/**
 * The published state after a batch: immutable, and shared by all readers. It names a revision
 * instead of holding keys; any engine snapshot that is at least as new can read at that revision.
 * The small tables are persistent trees, so the cost of a view does not grow with them.
 *
 * @param appliedIndex log index of the last entry in it
 * @param appliedTerm term of that entry
 * @param revision current main revision
 * @param compactRevision lowest readable revision, or -1 if the store was never compacted
 * @param engine the engine that holds the keys; replaced when a snapshot is installed
 * @param leases all leases
 * @param alarms active alarms
 * @param members the cluster's members
 * @param auth users, roles and permissions
 * @param checkpoints recent hashes of the whole state, the oldest first, which members compare
 */
public record View(
    long appliedIndex,
    long appliedTerm,
    long revision,
    long compactRevision,
    MvccEngine engine,
    LeaseTable leases,
    AlarmTable alarms,
    MemberTable members,
    AuthTable auth,
    List<StateHash.Checkpoint> checkpoints) {

  /** Returns a view of an engine's newest commit, with empty small tables. */
  public static View of(MvccEngine engine) {
    EngineState state = engine.state();
    return new View(
        state.appliedIndex(),
        state.appliedTerm(),
        state.revision(),
        state.compactRevision(),
        engine,
        LeaseTable.EMPTY,
        AlarmTable.EMPTY,
        MemberTable.EMPTY,
        AuthTable.OFF,
        List.of());
  }

  /** Returns the newest checkpoint, or {@link StateHash.Checkpoint#NONE} if there is none. */
  public StateHash.Checkpoint hashCheckpoint() {
    return checkpoints.isEmpty()
        ? StateHash.Checkpoint.NONE
        : checkpoints.get(checkpoints.size() - 1);
  }

  /** Returns the members that take part in consensus after {@link #appliedIndex}. */
  public Membership membership() {
    return new Membership(members.voters(), members.learners());
  }

  /** Returns whether a member was ever removed from the cluster. */
  public boolean hasRemovedMembers() {
    return members.hasRemoved();
  }
}
