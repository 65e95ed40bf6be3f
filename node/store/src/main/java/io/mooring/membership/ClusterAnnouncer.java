package io.mooring.membership;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.eventloop.Loop;
import io.mooring.machine.cluster.MemberTable;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Tells empty members at addresses that have left the cluster that the cluster still exists (R31).
 *
 * <p>Raft connects only to the members in its table. A recovery removes all others from it, and
 * founders may also have been removed one by one. Started on empty disks, they would ask only each
 * other, and found a second cluster. So a member goes on calling them, with a request that has no
 * effect on a member with data. Confined to one loop, except where a method says otherwise.
 */
public final class ClusterAnnouncer {

  /** Several calls arrive while the first founder listens, see {@link ClusterSearch}. */
  private static final int CALLS_PER_TIMEOUT = 2;

  /** A call to a peer URL. Its future completes on the loop, and fails after the timeout. */
  public interface Call {
    Future<ClusterDescription> describe(String url, DescribeCluster request, long timeoutNs);
  }

  private final Loop loop;
  private final KnownCluster self;
  private final String token;
  private final Supplier<MemberTable> members;
  private final Call call;
  private final long electionTimeoutNs;

  private volatile boolean stopped;

  /**
   * Prepares the calls of a member.
   *
   * @param self its cluster, and its own peer URLs
   * @param members the table that it has applied
   */
  public ClusterAnnouncer(
      Loop loop,
      KnownCluster self,
      String token,
      Supplier<MemberTable> members,
      Call call,
      long electionTimeoutNs) {
    this.loop = loop;
    this.self = self;
    this.token = token;
    this.members = members;
    this.call = call;
    this.electionTimeoutNs = electionTimeoutNs;
  }

  /**
   * Begins to call each of these peer URLs whenever no member has it. Any thread; once.
   *
   * @param founderUrls those of initial-cluster
   * @param formerUrls those of the members that a recovery of this one has removed
   */
  public void start(Collection<String> founderUrls, Collection<String> formerUrls) {
    Set<String> urls = new LinkedHashSet<>(founderUrls);
    urls.addAll(formerUrls);
    self.getPeerUrlsList().forEach(urls::remove);
    loop.execute(() -> urls.forEach(this::announce));
  }

  /** Begins no further call. Any thread. */
  public void stop() {
    stopped = true;
  }

  private void announce(String url) {
    if (stopped) {
      return;
    }
    MemberTable table = members.get();
    if (table.usesPeerUrl(List.of(url), 0)) {
      announceLater(url);
      return;
    }
    KnownCluster cluster = self.toBuilder().addAllPeerUrls(peerUrls(table.list())).build();
    call.describe(url, announcement(cluster, token), electionTimeoutNs)
        .onComplete(answered -> announceLater(url));
  }

  private void announceLater(String url) {
    loop.timer(electionTimeoutNs / CALLS_PER_TIMEOUT, () -> announce(url));
  }

  /** Returns a request that tells of a cluster, if one is known. */
  static DescribeCluster announcement(KnownCluster cluster, String token) {
    return cluster.getClusterId() == 0
        ? DescribeCluster.getDefaultInstance()
        : DescribeCluster.newBuilder()
            .setKnown(cluster)
            .setKnownDigest(Newcomer.knownDigest(cluster.getClusterId(), token))
            .build();
  }

  static List<String> peerUrls(List<Member> members) {
    return members.stream().flatMap(member -> member.getPeerURLsList().stream()).toList();
  }
}
