package io.mooring.member;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.eventloop.Loop;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.bootstrap.PeerUrls;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.membership.ClusterAnnouncer;
import io.mooring.membership.JoinService;
import io.mooring.membership.LeaderDecision;
import io.mooring.membership.LearnerPromotion;
import io.mooring.peer.JoiningMemberNetwork;
import io.vertx.core.Future;
import java.util.List;

/** Wires the {@code membership} package into a member that has started. */
final class MembershipWiring {

  /** The timeout for a promotion request to the leader, in election timeouts. */
  private static final int PROMOTE_ELECTION_TIMEOUTS = 2;

  private MembershipWiring() {}

  /** Returns the service that responds to joining members, on the peer event loop. */
  static JoinService joinService(MemberCore core) {
    NodeConfig config = core.opened.config;
    return new JoinService(
        core.loops().peer(),
        core.opened.info.memberId(),
        new LeaderDecision.LeaderSettings(
            core.opened.info.clusterId(),
            config.cluster().joinsAutomatically(),
            config.cluster().token(),
            config.rules().maxLearners()),
        core.raft(),
        core.raft().links(),
        core.network()::isReceivingSnapshot,
        (url, joiningMemberId, timeoutNs) -> probe(core, url, joiningMemberId, timeoutNs),
        config.timing().electionTimeoutNs());
  }

  /** Uses a new connection, because an existing one may lead to the host's previous address. */
  private static Future<ClusterDescription> probe(
      MemberCore core, String url, long joiningMemberId, long timeoutNs) {
    DescribeCluster request =
        DescribeCluster.newBuilder().setJoiningMemberId(joiningMemberId).build();
    JoiningMemberNetwork network = newNetwork(core);
    return network.describe(url, request, timeoutNs).andThen(responded -> network.close());
  }

  /** Starts a member's {@link ClusterAnnouncer}, and returns a task that stops it. Blocks. */
  static Runnable startAnnouncer(MemberCore core) {
    NodeConfig config = core.opened.config;
    List<String> initialMemberUrls =
        config.cluster().joinsAutomatically()
            ? AutoBootstrap.initialMembers(config).values().stream().flatMap(List::stream).toList()
            : List.of();
    List<String> formerUrls =
        KnownClusterFile.FORMER_PEERS.read(config.dataDir()).getPeerUrlsList();
    KnownCluster self =
        KnownCluster.newBuilder()
            .setClusterId(core.opened.info.clusterId())
            .addAllPeerUrls(PeerUrls.sortedStrings(config.urls().advertisePeer()))
            .build();
    Loop loop = core.loops().peer();
    JoiningMemberNetwork network = newNetwork(core);
    ClusterAnnouncer announcer =
        new ClusterAnnouncer(
            loop,
            self,
            config.cluster().token(),
            () -> core.apply().view().members(),
            network::describe,
            config.timing().electionTimeoutNs());
    announcer.start(initialMemberUrls, formerUrls);
    return () -> {
      announcer.stop();
      loop.execute(network::close);
    };
  }

  private static JoiningMemberNetwork newNetwork(MemberCore core) {
    return new JoiningMemberNetwork(
        core.loops().peer(),
        core.opened.tls.peers(),
        core.opened.config.timing().electionTimeoutNs());
  }

  /**
   * Waits until an automatically joined member becomes a voter. It serves no clients until then, so
   * a rolling update doesn't count it toward the quorum.
   *
   * @throws io.mooring.api.error.EtcdException if startup is aborted
   */
  static void awaitPromotion(MemberCore core) {
    long memberId = core.opened.info.memberId();
    Loop loop = core.loops().peer();
    DirectoryFileWriter directoryFileWriter = core.opened.storage.directoryFileWriter();
    if (core.opened.config.cluster().joinsAutomatically()
        && MemberIds.isAutomatic(memberId)
        && !core.raft().view().members().voters().contains(memberId)) {
      long electionTimeoutNs = core.opened.config.timing().electionTimeoutNs();
      long timeoutNs = PROMOTE_ELECTION_TIMEOUTS * electionTimeoutNs;
      LearnerPromotion promotion =
          new LearnerPromotion(
              loop,
              memberId,
              core.raft(),
              leaderId ->
                  directoryFileWriter
                      .endJoining(loop)
                      .compose(stored -> core.network().promoteSelf(loop, leaderId, timeoutNs)),
              electionTimeoutNs);
      BlockingFutures.awaitWithoutTimeout(
          core.opened.fatal.failOnFatalError(promotion.start()), "waiting for promotion");
    }
    // An operator may have promoted the member, or switched it to manual membership. A read replica
    // has now caught up.
    if (directoryFileWriter.isJoining()) {
      BlockingFutures.await(
          core.opened.fatal.failOnFatalError(directoryFileWriter.endJoining(loop).otherwiseEmpty()),
          "storing");
    }
  }
}
