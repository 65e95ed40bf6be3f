package io.mooring.member;

import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.util.ReplicaIds;
import io.mooring.background.ClusterReporter;
import io.mooring.background.MembershipWarnings;
import io.mooring.catalogue.Catalogue;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.member.datadir.Identity;
import io.mooring.member.peers.PeerRole;
import io.mooring.member.peers.ReplicaPeerRole;
import io.mooring.metrics.RaftMetrics;
import io.mooring.metrics.ReadReplicaMetrics;
import io.mooring.net.http.ClientServer;
import io.mooring.peer.DirectoryGuard;
import io.mooring.registry.leader.TaskAssignment;
import io.vertx.core.Future;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.Function;

/**
 * A read replica. It is absent from the member table, listens for no peers, and takes no
 * cluster-wide job. Its data is only a copy; see {@link ReplicaStartup}.
 */
final class ReplicaRole implements ProcessRole {

  private final NodeConfig config;

  ReplicaRole(NodeConfig config) {
    this.config = config;
  }

  @Override
  public OpenedMember open(
      Host host,
      Loops loops,
      MemberTls tls,
      MemberFatalHandler fatal,
      Function<Enrollment, OpenedMember> opener) {
    return new ReplicaStartup(config, host, loops, tls).open(opener);
  }

  @Override
  public long chooseId(Identity stored) {
    return ReplicaIds.newId(new SecureRandom());
  }

  @Override
  public PeerRole peerRole(OpenedMember opened) {
    return new ReplicaPeerRole(
        config,
        opened.info.memberId(),
        opened.host.resources().heapBytes(),
        opened.restored.apply()::view);
  }

  /** Ignores conflicts, because only {@link ReplicaMonitor} can tell whose history is current. */
  @Override
  public DirectoryGuard.Listener guardListener(ExclusionHandler exclusion) {
    return new DirectoryGuard.Listener() {
      @Override
      public void onBindingsChanged(DirectoryIds ids) {
        exclusion.onBindingsChanged(ids);
      }

      @Override
      public void onDataLost(long reporterId) {}

      @Override
      public void onHistoryMismatch(List<Long> voterIds) {}
    };
  }

  /** Omits the failure tolerance, because a disconnection would look like a loss of quorum. */
  @Override
  public void registerMetrics(MemberCore core) {
    OpenedMember opened = core.opened;
    RaftMetrics.register(
        opened.metrics, opened.info.memberId(), core.raft(), core.raft().links(), () -> false);
    ReadReplicaMetrics.registerOnReplica(opened.metrics);
  }

  @Override
  public void startMonitors(MemberCore core, StartedComponents components) {
    ReplicaMonitor monitor = new ReplicaMonitor(core);
    monitor.start();
    components.add("stopping the search for a leader", monitor::stop);
    StateAgeKeeper.start(core, components);
  }

  @Override
  public TaskAssignment taskAssignment(MemberCore core) {
    return TaskAssignment.none(core.raft()::status);
  }

  /** No client depends on a new replica yet. */
  @Override
  public boolean warmsUpEarly(OpenedMember opened) {
    return isNew(opened);
  }

  @Override
  public boolean awaitMissingQuorum(MemberCore core) {
    boolean isComplete = !isNew(core.opened);
    return MissingQuorumDetector.await(core, view -> isComplete);
  }

  private static boolean isNew(OpenedMember opened) {
    return opened.storage.directoryFileWriter().isJoining();
  }

  /** Does nothing, because the members learn about a replica from its pings. */
  @Override
  public void announce(MemberCore core) {}

  /** Raises no warnings, because a replica's connections say nothing about the membership. */
  @Override
  public void startReporting(ClusterReporter reporter, MembershipWarnings warnings) {
    reporter.startReportingMembers("read replica");
  }

  /** Waits for the catalog, and for what was written during startup unless there is no leader. */
  @Override
  public void awaitCaughtUp(MemberCore core, Catalogue catalogue) {
    Loops loops = core.loops();
    Future<?> caughtUp =
        core.raft()
            .linearizable(loops.caller(), Long.MAX_VALUE)
            .transform(read ->
                config.catalogue().enabled()
                    ? catalogue.current(loops.caller()).mapEmpty()
                    : Future.succeededFuture());
    BlockingFutures.awaitWithoutTimeout(
        core.opened.fatal.failOnFatalError(caughtUp), "catching up");
  }

  /** Disconnects them gradually, except after a fatal error, when the data may be obsolete. */
  @Override
  public Future<?> releaseClients(OpenedMember opened, ClientServer clients) {
    return opened.fatal.failOnFatalError(clients.shedConnections()).otherwiseEmpty();
  }
}
