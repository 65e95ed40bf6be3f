package io.mooring.replica;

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

/** The network between a replica and the other members. */
public interface Peers extends RaftTransport, SnapshotService.Carrier, StateComparison.Calls {

  /** Names the receivers of what other members send. Called once, before Raft starts. */
  void connect(RaftDriver messages, SnapshotSink snapshots);

  /** Adapts the links to the members of a view. Called on the apply thread after each commit. */
  void follow(View view);

  /** Sends the store to a damaged member, and returns whether it is on its way. Peer loop. */
  boolean sendForRepair(long memberId, SnapshotSource source);

  /** Returns what Raft sends and loads snapshots with. A simulated network adds delays here. */
  default SnapshotTransport transport(SnapshotService snapshots) {
    return snapshots;
  }

  /** Returns the links that show whether a member which has asked for a repair runs again. */
  default MemberLinks links(RaftDriver raft) {
    return raft.links();
  }

  /** Returns the members of a view, with the URLs at which they have clients. */
  default List<Member> members(View view) {
    return view.members().list();
  }
}
