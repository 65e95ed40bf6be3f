package io.mooring.member.bootstrap;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.JoiningMemberNetwork;
import io.vertx.core.Promise;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Determines on a member's first startup whether its cluster is already running. */
public interface ClusterProbe {

  /**
   * Asks other members to describe their cluster. Blocks for a bounded time.
   *
   * @param peerUrls the other members' peer URLs; not empty
   * @return the description from the member with the highest applied index, or null if none
   *     responds. It comes from the network and is not validated
   */
  @Nullable RunningCluster query(List<URI> peerUrls);

  /**
   * A cluster, as described by one of its members.
   *
   * @param clusterId unsigned
   * @param members all members, including learners
   */
  record RunningCluster(long clusterId, List<Member> members) {}

  /** Returns a probe that queries all members concurrently, with a timeout of 2 s. */
  static ClusterProbe overPeerUrls(VertxLoop caller, TlsSupport tls) {
    long timeoutNs = TimeUnit.SECONDS.toNanos(2);
    return peerUrls -> {
      Promise<List<ClusterDescription>> descriptions = caller.promise();
      caller.execute(() -> {
        JoiningMemberNetwork network = new JoiningMemberNetwork(caller, tls, timeoutNs);
        network
            .describeAll(
                peerUrls.stream().map(URI::toString).toList(), timeoutNs, ClusterProbe::logFailure)
            .andThen(done -> network.close())
            .onComplete(descriptions);
      });
      return BlockingFutures.await(descriptions.future(), "querying members").stream()
          .filter(each -> each.getMembersCount() > 0)
          .max(Comparator.comparingLong(ClusterDescription::getAppliedIndex))
          .map(newest -> new RunningCluster(newest.getClusterId(), newest.getMembersList()))
          .orElse(null);
    };
  }

  private static void logFailure(String url, Throwable cause) {
    LoggerFactory.getLogger(ClusterProbe.class)
        .info("{} did not describe its cluster: {}", url, ConnectFailure.reason(cause));
  }
}
