package io.mooring.member.peers;

import com.google.protobuf.StringValue;
import io.mooring.admission.ClusterCapacity;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.CompareRequest;
import io.mooring.api.internalpb.CompareResponse;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.MemberCapacity;
import io.mooring.api.internalpb.PasswordsRequest;
import io.mooring.api.internalpb.PasswordsResponse;
import io.mooring.api.internalpb.PeerFrame;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaVerdict;
import io.mooring.base.Check;
import io.mooring.base.HealthWarnings;
import io.mooring.base.Limits;
import io.mooring.base.MemberInfo;
import io.mooring.base.MemoryUse;
import io.mooring.base.Version;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.View;
import io.mooring.machine.cluster.MemberNames;
import io.mooring.machine.cluster.MemberTable;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.membership.ReplicaAdmission;
import io.mooring.net.http.VersionPage;
import io.mooring.net.tls.TlsSupport;
import io.mooring.outage.RegionTracker;
import io.mooring.peer.DirectoryGuard;
import io.mooring.peer.JoiningMemberNetwork;
import io.mooring.peer.PeerAddresses;
import io.mooring.peer.PeerConfig;
import io.mooring.peer.PeerEndpoint;
import io.mooring.peer.PeerEvents;
import io.mooring.peer.PeerIdentity;
import io.mooring.peer.PeerMethod;
import io.mooring.peer.PeerNetwork;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.InitialEntries;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftVerticle;
import io.mooring.raft.RegionView;
import io.mooring.raft.core.Message;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.leader.LeaderClient;
import io.mooring.store.Peers;
import io.vertx.core.Future;
import io.vertx.core.http.HttpServerRequest;
import java.net.URI;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Connects Raft to the other members. It carries messages and snapshots in both directions, and
 * keeps the links in sync with the member table. Raft messages leave through {@link #send(List)}
 * and arrive through {@link #onMessages(List, long)}.
 *
 * <p>Runs on the Raft event loop unless a method says otherwise.
 */
public final class ClusterNetwork implements RaftVerticle.Network, Peers, PeerEvents {

  /**
   * The largest entry that any member may send. A peer may allow larger requests than this member
   * does, for example during a rolling change of the setting, and replication cannot continue past
   * a rejected entry.
   */
  private static final int MAX_PEER_ENTRY_BYTES =
      NodeConfig.Limits.MAX_REQUEST_BYTES + Limits.MESSAGE_OVERHEAD_BYTES;

  /**
   * The member that this network belongs to.
   *
   * @param tls used for the peer URLs
   * @param bootstrapMembers the members from the settings or a cluster probe; empty if the member
   *     table is already populated
   * @param appliedView supplies the apply thread's latest view
   * @param removed called when a peer reports that this member was removed from the cluster
   * @param rejectedAsCopy see {@link PeerEvents#onRejectedAsDuplicate}
   */
  public record MemberContext(
      NodeConfig config,
      MemberInfo info,
      PeerRole role,
      TlsSupport tls,
      List<Member> bootstrapMembers,
      Supplier<View> appliedView,
      MemberNames names,
      ClusterCapacity capacity,
      DirectoryGuard directories,
      Runnable removed,
      LongConsumer rejectedAsCopy) {}

  private final MemberContext self;
  private final VertxLoop peerLoop;
  private final LeaderRequestHandler leaderRequests;
  private final PeerNetwork network;
  private final VersionPage version;

  /** The members that are being sent a snapshot, until they have loaded it. Thread-safe. */
  private final Set<Long> snapshotRecipients = ConcurrentHashMap.newKeySet();

  /** Set after construction, because the driver's constructor needs this network. */
  private @Nullable RaftDriver raft;

  /** The member table that the links reflect. Confined to the apply thread once that is running. */
  private @Nullable MemberTable linkedMembers;

  /**
   * Whether the transport has been told that this member has served. Confined like {@link
   * #linkedMembers}.
   */
  private boolean served;

  private volatile @Nullable InternalListeners listeners;
  private volatile LongSupplier passwordsVersion = () -> 0;
  private volatile @Nullable RegionTracker regions;

  /** Creates the network. Nothing is bound or connected until {@link #start}. */
  public ClusterNetwork(MemberContext self, VertxLoop raftLoop, VertxLoop peerLoop) {
    this.self = self;
    this.peerLoop = peerLoop;
    NodeConfig config = self.config();
    MemberInfo info = self.info();
    this.leaderRequests =
        new LeaderRequestHandler(peerLoop, info, self.appliedView(), this::replicaVerdict);
    this.version = new VersionPage(info);
    this.network =
        new PeerNetwork(
            raftLoop,
            peerLoop,
            identity(
                config, info.clusterId(), info.memberId(), self.tls(), self.role().credentials()),
            self.directories(),
            peerConfig(config),
            this,
            PeerMethods.ALL);
    leaderRequests.register(network);
  }

  @Override
  public void connect(RaftDriver driver, SnapshotSink snapshots) {
    raft = driver;
    network.setSnapshotSink(snapshots);
  }

  /** Uses the members from the settings or a cluster probe until the member table is populated. */
  @Override
  public Future<Void> start() {
    List<Member> bootstrapMembers = self.bootstrapMembers();
    if (bootstrapMembers.isEmpty()) {
      updateMembers(self.appliedView().get());
    } else {
      network.update(new PeerAddresses(urls(bootstrapMembers), Set.of()));
    }
    return InternalListeners.start(
            peerLoop, self.config().urls().listenPeer(), self.tls(), this::handle)
        .onSuccess(bound -> listeners = bound)
        .mapEmpty();
  }

  /** Runs on the peer event loop. */
  private void handle(HttpServerRequest request) {
    if (PeerEndpoint.serves(request)) {
      network.endpoint().handle(request);
    } else if (VersionPage.PATH.equals(request.path())) {
      version.handle(request);
    } else {
      InternalListeners.notFound(request);
    }
  }

  @Override
  public void updateMembers(View view) {
    MemberTable table = view.members();
    if (table != linkedMembers && !table.voters().isEmpty()) {
      linkedMembers = table;
      snapshotRecipients.removeIf(table::wasRemoved);
      network.update(new PeerAddresses(urls(table.list()), table.removed()));
    }
    if (!served && view.appliedIndex() > InitialEntries.FIRST_INDEX) {
      served = true;
      network.markServed();
    }
  }

  /** Connects to members that the member table may not list yet. Thread-safe. */
  public void connectTo(List<Member> members) {
    urls(members).forEach(network::addGuest);
  }

  /** Starts tracking regions from the pings. Thread-safe. */
  public void trackRegions(
      Clock clock, RaftDriver driver, RegionTracker.Storage storage, HealthWarnings warnings) {
    NodeConfig config = self.config();
    RegionTracker.Self process =
        new RegionTracker.Self(
            self.info().memberId(),
            config.name(),
            config.region(),
            peerConfig(config).pingIntervalNs());
    RegionTracker tracker =
        new RegionTracker(peerLoop, clock, process, driver, driver.links(), storage, warnings);
    regions = tracker;
    tracker.start();
  }

  @Override
  public RegionView regions() {
    RegionTracker tracker = regions;
    return tracker == null ? RegionView.NONE : tracker.view();
  }

  @Override
  public void onPing(long memberId, PeerFrame ping) {
    withRegions(tracker -> tracker.onPing(memberId, ping));
  }

  /** See {@link RegionTracker#stop}. Thread-safe. */
  public void stopTrackingRegions() {
    withRegions(RegionTracker::stop);
  }

  private void withRegions(Consumer<RegionTracker> action) {
    RegionTracker tracker = regions;
    if (tracker != null) {
      action.accept(tracker);
    }
  }

  @Override
  public Future<Void> close() {
    stopTrackingRegions();
    InternalListeners bound = listeners;
    return bound == null ? network.close() : bound.close().eventually(network::close);
  }

  // From Raft to other members.

  @Override
  public void send(List<Message> messages) {
    network.send(messages);
  }

  @Override
  public long connectedNs(long memberId) {
    return network.connectedForNs(memberId);
  }

  @Override
  public boolean servesClients(long memberId) {
    return network.servesClients(memberId);
  }

  @Override
  public void send(long memberId, long term, SnapshotSource source) {
    snapshotRecipients.add(memberId);
    network.sendSnapshot(
        memberId,
        term,
        source,
        () -> {
          snapshotRecipients.remove(memberId);
          raft().reportSnapshotSent(memberId);
        });
  }

  @Override
  public void cancelSends() {
    snapshotRecipients.clear();
    network.cancelSnapshots("this member is no longer the leader");
  }

  @Override
  public void addToPing(PeerFrame.Builder ping) {
    withRegions(tracker -> tracker.addToPing(ping));
    ping.setCapacity(self.capacity().ownCapacity())
        .setPasswordsVersion(passwordsVersion.getAsLong());
    self.role().addToPing(ping, raft());
    self.capacity().recordReplicaCount(otherServingReplicas());
  }

  private int otherServingReplicas() {
    return (int)
        replicas().stream()
            .filter(it -> it.getState() == ReplicaStatus.State.SERVING)
            .filter(it -> it.getId() != self.info().memberId())
            .count();
  }

  @Override
  public Set<Long> connectedReplicas() {
    return network.connectedReplicas();
  }

  @Override
  public List<ReplicaStatus> replicas() {
    return self.role().replicas(network, raft());
  }

  // From other members to Raft.

  @Override
  public void onCapacityReported(long memberId, MemberCapacity capacity) {
    self.capacity().recordReport(memberId, capacity);
  }

  /** Thread-safe. */
  @Override
  public @Nullable String checkReplica(
      ReplicaCredentials replica, @Nullable SSLSession tls, boolean isLocal) {
    return new ReplicaAdmission(
            self.config().cluster().token(),
            self.appliedView().get().auth().enabled()
                || self.config().tls().clients().trust().authorities() != null,
            MemoryUse.REVISION.heapBytesFor(self.capacity().maxRevisionHeapBytes()),
            network.acceptedReplicaCount())
        .check(replica, JoiningMemberNetwork.hasCertificate(tls), isLocal);
  }

  /** Runs on the peer event loop. */
  private ReplicaVerdict replicaVerdict(ReplicaCredentials replica, PeerMethod.Call call) {
    String rejection = checkReplica(replica, call.tls(), call.isLocal());
    ReplicaVerdict.Builder verdict = ReplicaVerdict.newBuilder();
    return (rejection == null
            ? verdict.setDirectories(network.directoryIds())
            : verdict.setRejection(rejection))
        .build();
  }

  @Override
  public ReplicaStatus onReplicaReported(ReplicaStatus status) {
    long lagEntries = self.appliedView().get().appliedIndex() - status.getAppliedIndex();
    return status.toBuilder().setLagEntries(Math.max(0, lagEntries)).build();
  }

  @Override
  public boolean onMessages(List<Message> messages, long bytes) {
    return raft().receive(messages, bytes);
  }

  /** Runs on the peer event loop. */
  @Override
  public Future<Boolean> receive(Loop caller, Message.InstallSnapshot snapshot) {
    return raft().receive(caller, snapshot);
  }

  @Override
  public void onUnreachable(long memberId) {
    raft().reportUnreachable(memberId);
  }

  @Override
  public void onSeemsDown(long memberId) {
    raft().reportSeemsDown(memberId);
  }

  @Override
  public void onRemoved() {
    self.removed().run();
  }

  @Override
  public void onRejectedAsDuplicate(long reporterId) {
    self.rejectedAsCopy().accept(reporterId);
  }

  @Override
  public List<Long> voters() {
    return self.appliedView().get().members().voters();
  }

  @Override
  public String name(long memberId) {
    return network.replicas().stream()
        .filter(replica -> replica.getId() == memberId)
        .map(replica ->
            "%s (read replica %s)".formatted(replica.getName(), Long.toHexString(memberId)))
        .findAny()
        .orElseGet(() -> self.names().of(memberId));
  }

  /** Returns the handler for peers' requests, some of which only the leader serves. */
  public LeaderRequestHandler leaderRequests() {
    return leaderRequests;
  }

  /** Returns a client for sending requests to a remote leader. Thread-safe. */
  public LeaderClient leaderClient() {
    return new RemoteLeaderClient(network);
  }

  /** See {@link RemoteLeaderClient#promoteSelf}. Thread-safe. */
  public Future<JoinResponse> promoteSelf(Loop caller, long leaderId, long timeoutNs) {
    return new RemoteLeaderClient(network).promoteSelf(caller, leaderId, timeoutNs);
  }

  /** Returns whether a member is receiving or loading a snapshot from this one. Thread-safe. */
  public boolean isReceivingSnapshot(long memberId) {
    return snapshotRecipients.contains(memberId);
  }

  /** Returns the transport, for example to serve and call the {@link PeerMethods}. */
  public PeerNetwork peers() {
    return network;
  }

  /** Sends a peer query for {@code PeerQueries}. Thread-safe. */
  public Future<String> query(Loop caller, long memberId, String query, long timeoutNs) {
    long via = self.role().nextHop(memberId, raft());
    return network
        .call(caller, via, PeerMethods.INQUIRE, StringValue.of(query), timeoutNs)
        .map(StringValue::getValue);
  }

  @Override
  public Future<CompareResponse> compare(long memberId, CompareRequest request, long timeoutNs) {
    return network.call(peerLoop, memberId, PeerMethods.COMPARE, request, timeoutNs);
  }

  /** Serves the password cache, and reports its version with each ping. Thread-safe. */
  public void servePasswords(CredentialCache cache) {
    network.serve(
        PeerMethods.PASSWORDS, (request, call) -> Future.succeededFuture(cache.page(request)));
    passwordsVersion = cache::version;
  }

  /** Fetches a page of a member's password cache. Completes on the peer event loop. */
  public Future<PasswordsResponse> fetchPasswords(
      long memberId, PasswordsRequest request, long timeoutNs) {
    return network.call(peerLoop, memberId, PeerMethods.PASSWORDS, request, timeoutNs);
  }

  /** Returns the password cache version from a member's latest ping, or 0. Thread-safe. */
  public long passwordsVersion(long memberId) {
    PeerFrame ping = network.lastPing(memberId);
    return ping == null ? 0 : ping.getPasswordsVersion();
  }

  /** See {@link PeerNetwork#sendForRepair}. */
  @Override
  public boolean sendForRepair(long memberId, SnapshotSource source) {
    return network.sendForRepair(memberId, source);
  }

  private RaftDriver raft() {
    return Check.present(raft, "the network is not connected to the Raft driver");
  }

  static PeerIdentity identity(
      NodeConfig config,
      long clusterId,
      long memberId,
      TlsSupport tls,
      @Nullable ReplicaCredentials replica) {
    long process = new SecureRandom().nextLong() | 1;
    return new PeerIdentity(
        clusterId, memberId, Version.MOORING, process, config.urls().advertisePeer(), tls, replica);
  }

  static PeerConfig peerConfig(NodeConfig config) {
    return PeerConfig.of(MAX_PEER_ENTRY_BYTES, config.timing().electionTimeoutNs());
  }

  static Map<Long, List<URI>> urls(List<Member> members) {
    Map<Long, List<URI>> urls = new HashMap<>();
    for (Member member : members) {
      List<URI> reachable = PeerAddresses.parseReachable(member.getPeerURLsList());
      if (!reachable.isEmpty()) {
        urls.put(member.getID(), reachable);
      }
    }
    return urls;
  }
}
