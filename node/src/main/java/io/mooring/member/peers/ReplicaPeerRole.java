package io.mooring.member.peers;

import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.util.ReplicaIds;
import io.mooring.base.Version;
import io.mooring.config.NodeConfig;
import io.mooring.machine.View;
import io.mooring.membership.ReplicaAdmission;
import io.mooring.peer.PeerNetwork;
import io.mooring.raft.Availability;
import io.mooring.raft.RaftDriver;
import java.net.URI;
import java.util.List;
import java.util.function.Supplier;

/**
 * A read replica describes itself in each ping. It is not connected to the other replicas, so it
 * knows and reaches them only through the leader.
 */
public final class ReplicaPeerRole implements PeerRole {

  private final NodeConfig config;
  private final long replicaId;
  private final long heapBytes;
  private final Supplier<View> appliedView;

  /** Whether the client ports have ever been open. */
  private volatile boolean hasServed;

  public ReplicaPeerRole(
      NodeConfig config, long replicaId, long heapBytes, Supplier<View> appliedView) {
    this.config = config;
    this.replicaId = replicaId;
    this.heapBytes = heapBytes;
    this.appliedView = appliedView;
  }

  @Override
  public ReplicaCredentials credentials() {
    return ReplicaAdmission.credentials(config.cluster().token(), heapBytes);
  }

  @Override
  public void addToPing(PeerFrame.Builder ping, RaftDriver raft) {
    hasServed |= !ping.getClientPortsClosed();
    ping.addReplicas(ownStatus(!ping.getClientPortsClosed(), raft));
  }

  @Override
  public List<ReplicaStatus> replicas(PeerNetwork network, RaftDriver raft) {
    PeerFrame ping = network.lastPing(raft.status().leaderId());
    return ping == null || ping.getReplicasCount() == 0
        ? List.of(ownStatus(hasServed, raft))
        : ping.getReplicasList();
  }

  @Override
  public long nextHop(long recipientId, RaftDriver raft) {
    return ReplicaIds.isReplica(recipientId) ? raft.status().leaderId() : recipientId;
  }

  private ReplicaStatus ownStatus(boolean serving, RaftDriver raft) {
    ReplicaStatus.State idle =
        hasServed ? ReplicaStatus.State.STOPPED : ReplicaStatus.State.STARTING;
    return ReplicaStatus.newBuilder()
        .setId(replicaId)
        .setName(config.name())
        .addAllClientUrls(config.urls().advertiseClient().stream().map(URI::toString).toList())
        .setVersion(Version.MOORING)
        .setState(serving ? ReplicaStatus.State.SERVING : idle)
        .setAppliedIndex(appliedView.get().appliedIndex())
        .setStaleNs(Availability.leaderlessForReadsNs(raft))
        .build();
  }
}
