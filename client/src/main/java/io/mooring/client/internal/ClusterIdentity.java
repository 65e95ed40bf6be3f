package io.mooring.client.internal;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.MemberListResponse;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * What a member list reveals about which cluster it belongs to.
 *
 * <p>A restore changes the cluster ID, and neither etcd nor Mooring records the previous one. It
 * does keep the members' URLs, which two running clusters cannot share. Member names prove nothing,
 * because unrelated clusters often use the same ones, and neither do keys, because the backup may
 * predate every key that the client has seen.
 *
 * @param id the cluster ID, or 0 if it is unknown
 * @param routableUrls the peer and client URLs that name a particular host
 * @param localUrls the loopback and wildcard URLs, which mean something different on each host
 */
record ClusterIdentity(long id, Set<Endpoint> routableUrls, Set<Endpoint> localUrls) {

  static final ClusterIdentity UNKNOWN = new ClusterIdentity(0, Set.of(), Set.of());

  static ClusterIdentity of(MemberListResponse list) {
    Set<Endpoint> routable = new HashSet<>();
    Set<Endpoint> local = new HashSet<>();
    for (Member member : list.getMembersList()) {
      for (List<String> urls : List.of(member.getPeerURLsList(), member.getClientURLsList())) {
        for (String url : urls) {
          Endpoint endpoint;
          try {
            endpoint = Endpoint.parse(url, false);
          } catch (IllegalArgumentException unusable) {
            continue;
          }
          InetAddress literal = endpoint.ipLiteral();
          boolean isWildcard = literal != null && literal.isAnyLocalAddress();
          (endpoint.isLocal() || isWildcard ? local : routable).add(endpoint);
        }
      }
    }
    return new ClusterIdentity(list.getHeader().getClusterId(), routable, local);
  }

  /**
   * Returns whether another cluster has taken this one's place, as a restore of it does.
   *
   * @param atSameEndpoint whether it responds at an endpoint that used to lead to this cluster
   */
  boolean isReplacedBy(ClusterIdentity other, boolean atSameEndpoint) {
    return routableUrls.isEmpty()
        ? atSameEndpoint && !Collections.disjoint(localUrls, other.localUrls)
        : !Collections.disjoint(routableUrls, other.routableUrls);
  }
}
