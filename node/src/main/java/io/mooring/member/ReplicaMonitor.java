package io.mooring.member;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.eventloop.Periodic;
import io.mooring.member.bootstrap.LeaderSearch;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks for the leader while a read replica has none. Members never connect to a replica, so it
 * would otherwise not learn of a leader that is missing from its copy of the member table.
 *
 * <p>After a recovery or a restore, the members reject the replica's greeting, which keeps the two
 * histories apart (R38). After a rollback, the replica ignores a leader of an earlier term. This
 * task then stops the replica, so that its clients drop their watches and caches, and {@link
 * ReplicaStartup} discards the old data. Runs on the peer event loop.
 */
final class ReplicaMonitor extends Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMonitor.class);
  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final MemberCore core;
  private final OpenedMember opened;
  private final LeaderSearch search;
  private boolean searching;
  private String loggedProblem = "";

  ReplicaMonitor(MemberCore core) {
    super(core.loops().peer(), CHECK_INTERVAL_NS);
    this.core = core;
    this.opened = core.opened;
    this.search = OpenedMember.leaderSearch(opened.config, opened.host, opened.loops, opened.tls);
  }

  @Override
  protected void tick() {
    if (core.raft().leaderlessNs() < opened.config.timing().electionTimeoutNs()) {
      loggedProblem = "";
    } else if (!searching) {
      searching = true;
      List<String> knownUrls =
          core.raft().view().members().list().stream()
              .flatMap(member -> member.getPeerURLsList().stream())
              .toList();
      long term = core.raft().status().term();
      search.run(knownUrls).onSuccess(found -> onResult(found, term));
    }
  }

  private void onResult(LeaderSearch.Result found, long term) {
    searching = false;
    ClusterDescription leader = found.leader();
    if (found.supersedes(opened.info.clusterId(), opened.storage.directoryFileWriter().ids())
        || found.isRolledBackFrom(term)) {
      // The next startup must not serve this data, even if its search for the leader times out.
      DirectoryFileWriter writer = opened.storage.directoryFileWriter();
      writer.markRejectedAsCopy();
      stop();
      writer.flush(core.loops().peer()).onComplete(flushed -> exitAsObsolete());
    } else if (leader != null && found.problem().isEmpty()) {
      core.network().connectTo(leader.getMembersList());
    } else if (!found.problem().equals(loggedProblem)) {
      loggedProblem = found.problem();
      LOG.warn("this read replica is waiting for the leader: {}", loggedProblem);
    }
  }

  private void exitAsObsolete() {
    opened.fatal.fatal(
        "peers",
        new ExclusionHandler.ExcludedException(
            "the cluster was recovered, restored, rolled back or replaced, so this read replica's"
                + " data is obsolete; restart the replica to copy the new data"));
  }
}
