package io.mooring.store;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.damage.StateComparison;
import io.mooring.machine.View;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftTransport;
import io.mooring.raft.SnapshotTransport;
import io.mooring.snapshot.SnapshotService;
import java.util.List;

/** The network between a store and the other members. */
public interface Peers
    extends RaftTransport, SnapshotService.RaftConnector, StateComparison.CompareRpcs {

  /**
   * Sets the receivers for messages and snapshots from other members. Called once, before Raft
   * starts.
   */
  void connect(RaftDriver messages, SnapshotSink snapshots);

  /**
   * Updates the peer connections to match a view's members. Called on the apply thread after each
   * commit.
   */
  void updateMembers(View view);

  /**
   * Sends the store to a corrupt member, and returns whether the transfer is under way. Called on
   * the peer event loop.
   */
  boolean sendForRepair(long memberId, SnapshotSource source);

  /**
   * Returns the transport that Raft uses to send and load snapshots. A simulated network adds
   * delays here.
   */
  default SnapshotTransport transport(SnapshotService snapshots) {
    return snapshots;
  }

  /** Returns the links used to tell whether a member that requested a repair is running again. */
  default MemberLinks links(RaftDriver raft) {
    return raft.links();
  }

  /** Returns a view's members, including their client URLs. */
  default List<Member> members(View view) {
    return view.members().list();
  }
}
