package io.mooring.member;

import io.mooring.apply.ApplyDriver;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.VertxLoop;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.peers.ClusterNetwork;
import io.mooring.member.peers.PeerMethods;
import io.mooring.metrics.ApplyMetrics;
import io.mooring.metrics.LeaseMetrics;
import io.mooring.metrics.MemoryMetrics;
import io.mooring.metrics.MetricsRegistrar;
import io.mooring.metrics.PeerMetrics;
import io.mooring.metrics.QuotaMetrics;
import io.mooring.metrics.RegionMetrics;
import io.mooring.metrics.ServerMetrics;
import io.mooring.metrics.SnapshotMetrics;
import io.mooring.metrics.StoreMetrics;
import io.mooring.peer.DirectoryGuard;
import io.mooring.peer.PeerNetwork;
import io.mooring.raft.RaftDriver;
import io.mooring.raft.RaftVerticle;
import io.mooring.store.ReplicatedStore;
import io.vertx.core.Future;
import java.util.List;

/**
 * The second startup stage, which is a member without its client services: the {@link
 * ReplicatedStore}, connected to the real peer network. It is constructed on the Raft event loop.
 * {@link #start} and {@link #close} are called by the thread that starts and stops the member.
 */
public final class MemberCore implements RaftVerticle.Components {

  final OpenedMember opened;
  final ExclusionHandler exclusion;

  private final VertxLoop raftLoop;
  private final ClusterNetwork network;
  private final ReplicatedStore store;

  MemberCore(OpenedMember opened, VertxLoop raftLoop, VertxLoop linkLoop) {
    this.opened = opened;
    this.raftLoop = raftLoop;
    long memberId = opened.info.memberId();
    exclusion = new ExclusionHandler(opened, () -> raft().status().lastIndex());
    network =
        new ClusterNetwork(
            new ClusterNetwork.MemberContext(
                opened.config,
                opened.info,
                opened.role.peerRole(opened),
                opened.tls.peers(),
                opened.storage.bootstrap().members(),
                opened.restored.apply()::view,
                opened.names,
                opened.restored.capacity(),
                new DirectoryGuard(
                    memberId,
                    opened.storage.directoryFileWriter().ids(),
                    opened.role.guardListener(exclusion)),
                exclusion::onRemoved,
                exclusion::onRejectedAsDuplicate),
            linkLoop,
            opened.loops.peer());
    store = opened.restored.buildStore(raftLoop, network);
    opened.host.hooks().onNetworkBuilt(network);
  }

  /**
   * Starts the components that run alongside Raft. From now on this member can help repair a
   * corrupt peer, even without a leader.
   */
  void start() {
    network.trackRegions(opened.clock, raft(), new RegionFile(opened), opened.warnings);
    Bootstrap bootstrap = opened.storage.bootstrap();
    store.start(bootstrap.bootstrapEntry() == null ? List.of() : bootstrap.members());
    opened.storage.dropEngineReference();
    opened.storage.verifier().startScrubber(store.scrubber());
    PeerNetwork peers = network.peers();
    peers.serve(
        PeerMethods.COMPARE,
        (request, call) -> Future.succeededFuture(store.comparison().respond(request)));
    peers.serve(
        PeerMethods.REPAIR, (request, call) -> store.repairs().respond(request, call.deadlineNs()));
    registerMetrics(opened.metrics);
  }

  private void registerMetrics(MetricsRegistrar metrics) {
    MemberStorage storage = opened.storage;
    MemberTls tls = opened.tls;
    long memberId = opened.info.memberId();
    ServerMetrics.register(metrics, opened.info, opened.loops.acceptor());
    ServerMetrics.registerHealthWarnings(metrics, opened.warnings);
    ServerMetrics.registerCertificates(metrics, tls.clients()::expiry, tls.peers()::expiry);
    StoreMetrics.register(
        metrics,
        apply()::view,
        storage.log().meter(),
        storage.engineEvents().writesNs(),
        storage.pins());
    StoreMetrics.registerDisk(metrics, store.disk());
    QuotaMetrics.register(metrics, store.admission().quotas());
    MemoryMetrics.register(metrics, opened.ledger);
    MemoryMetrics.registerShares(metrics, opened.shares);
    ApplyMetrics.register(metrics, apply());
    LeaseMetrics.registerApplied(metrics, apply());
    opened.role.registerMetrics(this);
    PeerMetrics.register(metrics, memberId, apply()::view, network.peers().meters());
    SnapshotMetrics.register(metrics, store.snapshots().meter());
    RegionMetrics.register(metrics, network::regions);
  }

  /** Aborts a startup in progress and speeds up shutdown. Thread-safe. */
  public void abort() {
    network.stopTrackingRegions();
    opened.abort();
  }

  /** Stops the store, and closes its engines and Raft log. */
  void close(CloseSequence closing, Runnable undeployRaft) {
    store.cancelMaintenance();
    opened.loops.verify().close();
    closing
        .then("stopping Raft", undeployRaft)
        // Only after Raft has stopped, when every linearizable read has been completed.
        .then("closing the readers", opened.readers::close);
    if (!opened.fatal.hasFailed()) {
      for (ReplicatedStore.StopStep step : store.closingSteps(opened.loops.caller())) {
        closing.then(step.action(), () -> await(step));
      }
    }
    if (opened.fatal.hasFailed()) { // possibly during the steps above
      // Close the engines and the Raft log on this thread, because their own threads may have
      // failed.
      closing
          .then("stopping the Raft log and storage engine threads", opened.loops::closeWriters)
          .then("closing the engines", store.snapshots()::abandon)
          .then("closing the Raft log", () -> opened.storage.log().close(false));
    }
  }

  private void await(ReplicatedStore.StopStep step) {
    Future<?> done = opened.fatal.failOnFatalError(step.begin().get());
    if (step.mayTakeLong()) {
      BlockingFutures.awaitWithoutTimeout(done, step.action());
    } else {
      BlockingFutures.await(done, step.action());
    }
  }

  public ReplicatedStore store() {
    return store;
  }

  public Loops loops() {
    return opened.loops;
  }

  @Override
  public RaftDriver raft() {
    return store.raft();
  }

  @Override
  public ApplyDriver apply() {
    return store.apply();
  }

  @Override
  public ClusterNetwork network() {
    return network;
  }

  @Override
  public VertxLoop raftLoop() {
    return raftLoop;
  }
}
