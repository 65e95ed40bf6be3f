package io.mooring.member.peers;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.RepairRequest;
import io.mooring.api.internalpb.RepairResponse;
import io.mooring.config.NodeConfig;
import io.mooring.damage.RepairSearch;
import io.mooring.eventloop.VertxLoop;
import io.mooring.member.datadir.Identity;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.DirectoryGuard;
import io.mooring.peer.JoiningMemberNetwork;
import io.mooring.peer.PeerAddresses;
import io.mooring.peer.PeerEvents;
import io.mooring.peer.PeerIdentity;
import io.mooring.peer.PeerNetwork;
import io.mooring.peer.SnapshotSink;
import io.mooring.raft.core.Message;
import io.vertx.core.Future;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The peer transport of a member that is marked as corrupt. It finds the other members by their
 * peer URLs, calls them and receives a snapshot, but carries no Raft messages. Runs on the peer
 * event loop.
 */
public final class RepairNetwork implements RepairSearch.RepairRpcs {

  private final VertxLoop loop;
  private final PeerIdentity self;
  private final JoiningMemberNetwork descriptions;
  private final PeerNetwork network;

  /** The URLs at which members may be found. Grows as they describe the cluster. */
  private final Set<String> peerUrls;

  /**
   * Creates the transport without opening any connections.
   *
   * @param directories sent to peers, so that a cluster with a different history sends nothing
   * @param peerUrls the other members' URLs, as far as they are known
   */
  public RepairNetwork(
      VertxLoop loop,
      NodeConfig config,
      TlsSupport tls,
      Identity identity,
      DirectoryIds directories,
      List<String> peerUrls) {
    this.loop = loop;
    this.peerUrls = new TreeSet<>(peerUrls);
    this.self =
        ClusterNetwork.identity(config, identity.clusterId(), identity.memberId(), tls, null);
    this.descriptions = new JoiningMemberNetwork(loop, tls, config.timing().electionTimeoutNs());
    NoOpListener noOpListener = new NoOpListener();
    this.network =
        new PeerNetwork(
            loop,
            loop,
            self,
            new DirectoryGuard(identity.memberId(), directories, noOpListener),
            ClusterNetwork.peerConfig(config),
            noOpListener,
            List.of());
    network.restrictToRepair();
  }

  /** Listens for snapshots. Thread-safe. */
  public Future<InternalListeners> listen(List<URI> urls, SnapshotSink sink) {
    network.setSnapshotSink(sink);
    return InternalListeners.start(loop, urls, self.tls(), network.endpoint());
  }

  @Override
  public Future<List<Long>> fetchMemberIds(long timeoutNs) {
    return descriptions
        .describeAll(peerUrls, timeoutNs, (url, cause) -> {})
        .map(this::adoptLatestMembers);
  }

  private List<Long> adoptLatestMembers(List<ClusterDescription> responses) {
    ClusterDescription newest =
        responses.stream()
            .filter(response -> response.getClusterId() == self.clusterId())
            .max(Comparator.comparingLong(ClusterDescription::getAppliedIndex))
            .orElse(ClusterDescription.getDefaultInstance());
    List<Member> others =
        newest.getMembersList().stream()
            .filter(member -> member.getID() != self.memberId())
            .toList();
    others.forEach(member -> peerUrls.addAll(member.getPeerURLsList()));
    network.update(new PeerAddresses(ClusterNetwork.urls(others), Set.of()));
    return others.stream().map(Member::getID).toList();
  }

  @Override
  public Future<RepairResponse> requestRepair(
      long memberId, RepairRequest request, long timeoutNs) {
    return network.call(loop, memberId, PeerMethods.REPAIR, request, timeoutNs);
  }

  /** Closes all outgoing connections. Thread-safe. */
  public Future<Void> close() {
    loop.execute(descriptions::close);
    return network.close();
  }

  /** A no-op listener, because a network in repair mode produces none of these events. */
  private static final class NoOpListener implements PeerEvents, DirectoryGuard.Listener {
    @Override
    public boolean onMessages(List<Message> messages, long bytes) {
      return false;
    }

    @Override
    public void onUnreachable(long memberId) {}

    @Override
    public void onSeemsDown(long memberId) {}

    @Override
    public void onRemoved() {}

    @Override
    public void onRejectedAsDuplicate(long reporterId) {}

    @Override
    public List<Long> voters() {
      return List.of();
    }

    @Override
    public void onBindingsChanged(DirectoryIds ids) {}

    @Override
    public void onDataLost(long reporterId) {}

    @Override
    public void onHistoryMismatch(List<Long> voterIds) {}
  }
}
