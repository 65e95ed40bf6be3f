package io.mooring.member;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.PublishMember;
import io.mooring.background.ClusterReporter;
import io.mooring.background.MembershipWarnings;
import io.mooring.catalogue.Catalogue;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.machine.View;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.peers.PeerRole;
import io.mooring.metrics.MetricsRegistrar;
import io.mooring.metrics.RaftMetrics;
import io.mooring.metrics.ReadReplicaMetrics;
import io.mooring.net.http.ClientServer;
import io.mooring.peer.DirectoryGuard;
import io.mooring.raft.RaftDriver;
import io.mooring.registry.leader.TaskAssignment;
import io.vertx.core.Future;
import java.net.URI;
import java.util.function.Function;

/** A member: it is listed in the member table, and its data is repaired rather than discarded. */
final class MemberRole implements ProcessRole {

  private final NodeConfig config;

  MemberRole(NodeConfig config) {
    this.config = config;
  }

  /** Repairs any corruption that an earlier run marked or that opening finds. */
  @Override
  public OpenedMember open(
      Host host,
      Loops loops,
      MemberTls tls,
      MemberFatalHandler fatal,
      Function<Enrollment, OpenedMember> opener) {
    FormatFile stored = MemberFolder.format(config.dataDir());
    if (stored != null) {
      stored.checkRole(/* asReplica= */ false, config.dataDir().toAbsolutePath().normalize());
    }
    StartupRepair repair = new StartupRepair(config, host, loops, tls, fatal);
    while (true) {
      repair.run(); // throws on a second corruption, which ends this loop
      try {
        return opener.apply(new MemberEnrollment(config, host, loops, tls));
      } catch (RuntimeException e) {
        if (fatal.hasFailed() || !repair.isNeeded()) {
          throw e;
        }
      }
    }
  }

  @Override
  public long chooseId(Identity stored) {
    return stored.memberId();
  }

  @Override
  public PeerRole peerRole(OpenedMember opened) {
    return PeerRole.MEMBER;
  }

  @Override
  public DirectoryGuard.Listener guardListener(ExclusionHandler exclusion) {
    return exclusion;
  }

  @Override
  public void registerMetrics(MemberCore core) {
    MetricsRegistrar metrics = core.opened.metrics;
    long memberId = core.opened.info.memberId();
    RaftDriver raft = core.raft();
    RaftMetrics.register(metrics, memberId, raft, raft.links(), () -> isLearner(core));
    RaftMetrics.registerFailureTolerance(metrics, memberId, raft, raft.links());
    ReadReplicaMetrics.registerOnMember(metrics, core.network()::replicas);
  }

  /** A joining member is a learner even before it receives the member table that says so. */
  private static boolean isLearner(MemberCore core) {
    long memberId = core.opened.info.memberId();
    Member self = core.apply().view().members().get(memberId);
    if (self != null) {
      return self.getIsLearner();
    }
    return core.opened.storage.directoryFileWriter().isJoining()
        || core.opened.storage.bootstrap().members().stream()
            .anyMatch(member -> member.getID() == memberId && member.getIsLearner());
  }

  @Override
  public void startMonitors(MemberCore core, StartedComponents components) {
    if (!config.dialects().isEmpty()) { // nothing else reports a member's age
      StateAgeKeeper.start(core, components);
    }
  }

  @Override
  public TaskAssignment taskAssignment(MemberCore core) {
    return new TaskAssignment(core.opened.info.memberId(), core.raft()::status);
  }

  @Override
  public boolean warmsUpEarly(OpenedMember opened) {
    return false;
  }

  /**
   * Without a DNS or compatibility API listener, the client ports stay closed until there is a
   * quorum, as in etcd.
   */
  @Override
  public boolean awaitMissingQuorum(MemberCore core) {
    boolean hasRegistryListeners =
        config.catalogue().enabled()
            && (config.dns().listen() != null || !config.dialects().isEmpty());
    long memberId = core.opened.info.memberId();
    return hasRegistryListeners
        && MissingQuorumDetector.await(core, view -> hasPublished(view, memberId));
  }

  private static boolean hasPublished(View view, long memberId) {
    Member self = view.members().get(memberId);
    return self != null && self.getClientURLsCount() > 0;
  }

  /** Publishes this member's name and client URLs. */
  @Override
  public void announce(MemberCore core) {
    PublishMember attributes =
        PublishMember.newBuilder()
            .setId(core.opened.info.memberId())
            .setName(config.name())
            .addAllClientUrls(config.urls().advertiseClient().stream().map(URI::toString).toList())
            .build();
    Command command = Command.newBuilder().setPublishMember(attributes).build();
    Future<Void> published =
        AttributePublisher.propose(core.loops().caller(), core.raft(), command);
    BlockingFutures.awaitWithoutTimeout(
        core.opened.fatal.failOnFatalError(published), "publishing member attributes");
  }

  @Override
  public void startReporting(ClusterReporter reporter, MembershipWarnings warnings) {
    reporter.startReportingMembers("member");
    warnings.start();
  }

  @Override
  public void awaitCaughtUp(MemberCore core, Catalogue catalogue) {}

  @Override
  public Future<?> releaseClients(OpenedMember opened, ClientServer clients) {
    return Future.succeededFuture();
  }
}
