package io.mooring.member.peers;

import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.peer.PeerNetwork;
import io.mooring.raft.RaftDriver;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a member and a read replica do differently on the {@link ClusterNetwork}. Thread-safe. */
public interface PeerRole {

  /** A member is connected to every process, and knows the replicas from their pings. */
  PeerRole MEMBER =
      new PeerRole() {
        @Override
        public @Nullable ReplicaCredentials credentials() {
          return null;
        }

        @Override
        public void addToPing(PeerFrame.Builder ping, RaftDriver raft) {}

        @Override
        public List<ReplicaStatus> replicas(PeerNetwork network, RaftDriver raft) {
          return network.replicas();
        }

        @Override
        public long nextHop(long recipientId, RaftDriver raft) {
          return recipientId;
        }
      };

  /** Returns what this process must present to be admitted, if anything. */
  @Nullable ReplicaCredentials credentials();

  /** Completes an outgoing ping. Runs on the Raft event loop. */
  void addToPing(PeerFrame.Builder ping, RaftDriver raft);

  /** Returns the cluster's read replicas, as far as this process knows. */
  List<ReplicaStatus> replicas(PeerNetwork network, RaftDriver raft);

  /** Returns the peer through which a query reaches its recipient. */
  long nextHop(long recipientId, RaftDriver raft);
}
