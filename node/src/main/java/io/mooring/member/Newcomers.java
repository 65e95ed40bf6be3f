package io.mooring.member;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.member.bootstrap.AutoBootstrap;
import io.mooring.member.bootstrap.PeerUrls;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.membership.ClusterAnnouncer;
import io.mooring.membership.JoinService;
import io.mooring.membership.LeaderDecision;
import io.mooring.membership.Newcomer;
import io.mooring.membership.Promotion;
import io.mooring.peer.NewcomerNetwork;
import io.vertx.core.Future;
import java.util.List;

/** Connects the package {@code membership} with a member that has started. */
final class Newcomers {

  /** Election timeouts that the leader has for a promotion. */
  private static final int PROMOTE_TIMEOUTS = 2;

  private Newcomers() {}

  /** Returns the service with which the member answers newcomers, on the peer loop. */
  static JoinService service(MemberCore core) {
    NodeConfig config = core.opened.config;
    return new JoinService(
        core.loops().peer(),
        core.opened.info.memberId(),
        new LeaderDecision.Rules(
            core.opened.info.clusterId(),
            config.cluster().auto(),
            Newcomer.tokenDigest(config.cluster().token()),
            config.rules().maxLearners()),
        core.raft(),
        core.raft().links(),
        core.network()::receivesSnapshot,
        (url, newcomerId, timeoutNs) -> probe(core, url, newcomerId, timeoutNs),
        config.timing().electionTimeoutNs());
  }

  /** Opens a new connection, since an open one may lead to an earlier address of the host. */
  private static Future<ClusterDescription> probe(
      MemberCore core, String url, long newcomerId, long timeoutNs) {
    DescribeCluster request = DescribeCluster.newBuilder().setNewcomerId(newcomerId).build();
    NewcomerNetwork network = network(core);
    return network.describe(url, request, timeoutNs).andThen(answered -> network.close());
  }

  /** Starts the {@link ClusterAnnouncer} of a member, and returns what stops it. Blocks. */
  static Runnable announce(MemberCore core) {
    NodeConfig config = core.opened.config;
    List<String> founderUrls =
        config.cluster().auto()
            ? AutoBootstrap.founders(config).values().stream().flatMap(List::stream).toList()
            : List.of();
    List<String> formerUrls =
        KnownClusterFile.FORMER_PEERS.read(config.dataDir()).getPeerUrlsList();
    KnownCluster self =
        KnownCluster.newBuilder()
            .setClusterId(core.opened.info.clusterId())
            .addAllPeerUrls(PeerUrls.texts(config.urls().advertisePeer()))
            .build();
    Loop loop = core.loops().peer();
    NewcomerNetwork network = network(core);
    ClusterAnnouncer announcer =
        new ClusterAnnouncer(
            loop,
            self,
            config.cluster().token(),
            () -> core.apply().view().members(),
            network::describe,
            config.timing().electionTimeoutNs());
    announcer.start(founderUrls, formerUrls);
    return () -> {
      announcer.stop();
      loop.execute(network::close);
    };
  }

  private static NewcomerNetwork network(MemberCore core) {
    return new NewcomerNetwork(
        core.loops().peer(),
        core.opened.tls.peers(),
        core.opened.config.timing().electionTimeoutNs());
  }

  /**
   * Waits until a member that has joined by itself votes. It serves no client before, so a rolling
   * update does not take it for a part of the majority.
   *
   * @throws io.mooring.api.error.EtcdException when the start is aborted
   */
  static void awaitVote(MemberCore core) {
    long memberId = core.opened.info.memberId();
    Loop loop = core.loops().peer();
    DirectoryRecords records = core.opened.storage.directories();
    if (core.opened.config.cluster().auto()
        && MemberIds.isAutomatic(memberId)
        && !core.raft().view().members().voters().contains(memberId)) {
      long electionTimeoutNs = core.opened.config.timing().electionTimeoutNs();
      long timeoutNs = PROMOTE_TIMEOUTS * electionTimeoutNs;
      Promotion promotion =
          new Promotion(
              loop,
              memberId,
              core.raft(),
              leaderId ->
                  records
                      .endJoining(loop)
                      .compose(stored -> core.network().promoteSelf(loop, leaderId, timeoutNs)),
              electionTimeoutNs);
      Futures.awaitWithoutLimit(core.opened.fatal.or(promotion.start()), "waiting for promotion");
    }
    if (records.isJoining()) { // an operator has promoted it, or has taken it over
      Futures.await(core.opened.fatal.or(records.endJoining(loop).otherwiseEmpty()), "storing");
    }
  }
}
