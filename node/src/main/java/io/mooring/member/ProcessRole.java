package io.mooring.member;

import io.mooring.background.ClusterReporter;
import io.mooring.background.MembershipWarnings;
import io.mooring.base.StartupException;
import io.mooring.catalogue.Catalogue;
import io.mooring.config.NodeConfig;
import io.mooring.member.datadir.Identity;
import io.mooring.member.peers.PeerRole;
import io.mooring.net.http.ClientServer;
import io.mooring.peer.DirectoryGuard;
import io.mooring.registry.leader.TaskAssignment;
import io.vertx.core.Future;
import java.util.function.Function;

/**
 * What differs between a member and a read replica. Startup chooses the role once, and the role
 * supplies each component with the collaborator or step that it needs, so that none has to ask.
 * Methods are listed in the order of {@link MemberStartup}, and may block unless they only build or
 * start something.
 */
sealed interface ProcessRole permits MemberRole, ReplicaRole {

  static ProcessRole of(NodeConfig config) {
    return config.cluster().isReadReplica() ? new ReplicaRole(config) : new MemberRole(config);
  }

  /**
   * Makes the data directory usable, and opens it.
   *
   * @param opener may be called again after it has failed
   * @throws StartupException if the directory belongs to the other role, or is unusable
   */
  OpenedMember open(
      Host host,
      Loops loops,
      MemberTls tls,
      MemberFatalHandler fatal,
      Function<Enrollment, OpenedMember> opener);

  /** Returns the ID under which this process runs. Call it once. */
  long chooseId(Identity stored);

  PeerRole peerRole(OpenedMember opened);

  DirectoryGuard.Listener guardListener(ExclusionHandler exclusion);

  /** Registers the metrics that depend on the role. */
  void registerMetrics(MemberCore core);

  /** Starts the tasks that must run before there is a leader. */
  void startMonitors(MemberCore core, StartedComponents components);

  TaskAssignment taskAssignment(MemberCore core);

  /** Whether to warm up while the data is still arriving, rather than just before serving. */
  boolean warmsUpEarly(OpenedMember opened);

  /** Returns true if the client ports must open without a leader, or false to wait for one. */
  boolean awaitMissingQuorum(MemberCore core);

  /** Tells the cluster about this process, once the Raft log has been replayed. */
  void announce(MemberCore core);

  /** Starts the reports about the membership that apply to this role. */
  void startReporting(ClusterReporter reporter, MembershipWarnings warnings);

  /** The last step before the client ports open, if there is a leader. */
  void awaitCaughtUp(MemberCore core, Catalogue catalogue);

  /** Starts the last step before the client ports close. */
  Future<?> releaseClients(OpenedMember opened, ClientServer clients);
}
