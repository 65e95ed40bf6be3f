package io.mooring.member.bootstrap;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.ReplicaCredentials;
import io.mooring.api.util.PromotedIds;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.VertxLoop;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.DirectoryGuard;
import io.mooring.peer.JoiningMemberNetwork;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leader for a read replica. It asks the members in {@code initial-cluster}, and then any
 * others that those know. Only a leader's description counts, because a member that was left behind
 * by a recovery or a restore describes a cluster that no longer exists. Members of a cluster that a
 * {@linkplain PromotedIds promotion} has replaced are ignored, even if they have a leader again.
 */
public final class LeaderSearch {
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private final VertxLoop loop;
  private final TlsSupport tls;
  private final DescribeCluster request;
  private final List<String> initialUrls;

  /** The data directory's cluster, and all that have responded. Confined to the event loop. */
  private final Set<Long> knownClusterIds = new HashSet<>();

  /**
   * The outcome of one search.
   *
   * @param leader null if no leader that supports read replicas has responded
   * @param problem why there is no leader, or why it rejects the replica; empty if it accepts it
   */
  public record Result(@Nullable ClusterDescription leader, String problem) {
    /** Whether a leader accepts the replica, but has a different history from its data (R38). */
    public boolean supersedes(long clusterId, DirectoryIds directories) {
      return leader != null
          && problem.isEmpty()
          && (leader.getClusterId() != clusterId
              || !DirectoryGuard.isSameHistory(
                  directories, leader.getReplicaVerdict().getDirectories()));
    }

    /**
     * Whether a quorum follows a leader of an earlier term, which proves that its disks were rolled
     * back (R38).
     *
     * @param term the replica's term before the search began
     */
    public boolean isRolledBackFrom(long term) {
      long confirmedTerm = leader == null ? 0 : leader.getReplicaVerdict().getConfirmedTerm();
      return confirmedTerm != 0 && confirmedTerm < term;
    }
  }

  public LeaderSearch(
      NodeConfig config, VertxLoop loop, TlsSupport tls, ReplicaCredentials credentials) {
    this.loop = loop;
    this.tls = tls;
    this.request = DescribeCluster.newBuilder().setReplica(credentials).build();
    this.initialUrls =
        AutoBootstrap.initialMembers(config).values().stream().flatMap(List::stream).toList();
    FormatFile stored = MemberFolder.format(config.dataDir());
    if (stored != null) {
      knownClusterIds.add(stored.identity().clusterId());
    }
  }

  /**
   * Searches once, which takes a few seconds at most. Thread-safe.
   *
   * @param knownUrls peer URLs to try in addition to the configured ones
   * @return completes on the event loop, and never fails
   */
  public Future<Result> run(Collection<String> knownUrls) {
    Set<String> urls = new TreeSet<>(initialUrls);
    urls.addAll(knownUrls);
    Promise<Result> result = loop.promise();
    loop.execute(() -> {
      JoiningMemberNetwork network = new JoiningMemberNetwork(loop, tls, TIMEOUT_NS);
      Map<String, String> failures = new TreeMap<>();
      describe(network, urls, failures)
          .compose(first -> askOtherMembers(network, first, urls, failures))
          .map(descriptions -> conclude(descriptions, failures))
          .andThen(done -> network.close())
          .onComplete(result);
    });
    return result.future();
  }

  private Future<List<ClusterDescription>> describe(
      JoiningMemberNetwork network, Set<String> urls, Map<String, String> failures) {
    return network
        .describeAll(
            urls,
            request,
            TIMEOUT_NS,
            (url, cause) -> failures.put(url, ConnectFailure.reason(cause)))
        .map(descriptions -> withoutReplaced(descriptions, failures));
  }

  private List<ClusterDescription> withoutReplaced(
      List<ClusterDescription> descriptions, Map<String, String> failures) {
    descriptions.forEach(it -> knownClusterIds.add(it.getClusterId()));
    List<ClusterDescription> current = new ArrayList<>();
    for (ClusterDescription description : descriptions) {
      long clusterId = description.getClusterId();
      if (knownClusterIds.stream().anyMatch(known -> PromotedIds.replaces(known, clusterId))) {
        failures.put(
            "cluster " + Long.toHexString(clusterId),
            "replaced by a promoted read replica; remove its members from initial-cluster");
      } else {
        current.add(description);
      }
    }
    return current;
  }

  private Future<List<ClusterDescription>> askOtherMembers(
      JoiningMemberNetwork network,
      List<ClusterDescription> first,
      Set<String> asked,
      Map<String, String> failures) {
    Set<String> others = new TreeSet<>();
    first.forEach(it -> it.getMembersList().forEach(each -> others.addAll(each.getPeerURLsList())));
    others.removeAll(asked);
    return others.isEmpty() || first.stream().anyMatch(ClusterDescription::getIsLeader)
        ? Future.succeededFuture(first)
        : describe(network, others, failures).map(second -> second.isEmpty() ? first : second);
  }

  private static Result conclude(
      List<ClusterDescription> descriptions, Map<String, String> failures) {
    ClusterDescription leader =
        descriptions.stream()
            .filter(ClusterDescription::getIsLeader)
            .max(Comparator.comparingLong(ClusterDescription::getAppliedIndex))
            .orElse(null);
    if (leader == null) {
      String summary = descriptions.isEmpty() ? "no member responds" : "no leader responds";
      return new Result(null, failures.isEmpty() ? summary : summary + ": " + failures);
    }
    return leader.hasReplicaVerdict()
        ? new Result(leader, leader.getReplicaVerdict().getRejection())
        : new Result(null, "the leader's release does not support read replicas; upgrade it");
  }
}
