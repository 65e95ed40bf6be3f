package io.mooring.member;

import io.mooring.config.NodeConfig;
import io.mooring.eventloop.Futures;
import io.mooring.eventloop.Loop;
import io.mooring.machine.cluster.MemberIds;
import io.mooring.membership.JoinService;
import io.mooring.membership.LeaderDecision;
import io.mooring.membership.Newcomer;
import io.mooring.membership.Promotion;

/** Connects the package {@code membership} with a member that has started. */
final class Newcomers {

  /** Election timeouts that the leader has for a promotion. */
  private static final int PROMOTE_TIMEOUTS = 2;

  private Newcomers() {}

  /** Returns the service with which the member answers newcomers, on the peer loop. */
  static JoinService service(MemberCore core) {
    NodeConfig config = core.config();
    return new JoinService(
        core.loops().peer(),
        core.info().memberId(),
        new LeaderDecision.Rules(
            core.info().clusterId(),
            config.cluster().auto(),
            Newcomer.tokenDigest(config.cluster().token()),
            config.rules().maxLearners()),
        core.raft(),
        core.raft().links(),
        core.network()::receivesSnapshot,
        config.timing().electionTimeoutNs());
  }

  /**
   * Waits until a member that has joined by itself votes. It serves no client before, so a rolling
   * update does not take it for a part of the majority.
   *
   * @throws io.mooring.api.error.EtcdException when the start is aborted
   */
  static void awaitVote(MemberCore core) {
    long memberId = core.info().memberId();
    Loop loop = core.loops().peer();
    DirectoryRecords records = core.storage().directories();
    if (core.config().cluster().auto()
        && MemberIds.isAutomatic(memberId)
        && !core.raft().view().members().voters().contains(memberId)) {
      long electionTimeoutNs = core.config().timing().electionTimeoutNs();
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
      Futures.awaitWithoutLimit(core.fatal().or(promotion.start()), "waiting for the promotion");
    }
    if (records.isJoining()) { // an operator has promoted it, or has taken it over
      Futures.await(core.fatal().or(records.endJoining(loop).otherwiseEmpty()), "storing");
    }
  }
}
