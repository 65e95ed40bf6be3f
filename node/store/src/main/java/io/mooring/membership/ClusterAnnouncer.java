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
 * Tells empty members at the cluster's former addresses that the cluster still exists (R31).
 *
 * <p>Raft connects only to the members in its table. A recovery removes all other members from the
 * table, and the initial members may also have been removed one by one. If those removed members
 * were started on empty disks, they would contact only each other and bootstrap a second cluster. A
 * member therefore keeps calling them, with a request that has no effect on a member with data.
 * Confined to one loop, unless a method says otherwise.
 */
public final class ClusterAnnouncer {

  /**
   * The number of calls per election timeout, chosen so that several arrive while the first initial
   * member is listening for an existing cluster. See {@link ClusterSearch}.
   */
  private static final int CALLS_PER_TIMEOUT = 2;

  /** Calls a peer URL. The future completes on the loop, and fails after the timeout. */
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
   * Creates a member's announcer.
   *
   * @param self the member's cluster and its own peer URLs
   * @param members supplies the member's applied member table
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
   * Starts calling each of these peer URLs, skipping any that currently belongs to a member. Call
   * once, from any thread.
   *
   * @param initialMemberUrls the peer URLs in initial-cluster
   * @param formerUrls the peer URLs of the members that were removed when this member was recovered
   */
  public void start(Collection<String> initialMemberUrls, Collection<String> formerUrls) {
    Set<String> urls = new LinkedHashSet<>(initialMemberUrls);
    urls.addAll(formerUrls);
    self.getPeerUrlsList().forEach(urls::remove);
    loop.execute(() -> urls.forEach(this::announce));
  }

  /** Stops making new calls. Any thread. */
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
        .onComplete(responded -> announceLater(url));
  }

  private void announceLater(String url) {
    loop.timer(electionTimeoutNs / CALLS_PER_TIMEOUT, () -> announce(url));
  }

  /** Returns a request that announces the cluster, or an empty request if no cluster is known. */
  static DescribeCluster announcement(KnownCluster cluster, String token) {
    return cluster.getClusterId() == 0
        ? DescribeCluster.getDefaultInstance()
        : DescribeCluster.newBuilder()
            .setKnown(cluster)
            .setKnownDigest(JoiningMember.announcementDigest(cluster.getClusterId(), token))
            .build();
  }

  static List<String> peerUrls(List<Member> members) {
    return members.stream().flatMap(member -> member.getPeerURLsList().stream()).toList();
  }
}
