package io.mooring.service.call;

import io.mooring.api.error.EtcdError;
import io.mooring.raft.Consensus;

/**
 * Ends a stream whose client requires a leader when there is none for a while: at the third check
 * in a row that finds no leader, as etcd does. The first election timeout without a leader does not
 * count, because a follower of etcd has not noticed the loss by then. On the stream's loop.
 */
public final class LeaderWatchdog {

  private static final int MAX_LEADERLESS_CHECKS = 3;

  private final CallContext context;
  private final ReplyStream replies;
  private final Consensus consensus;
  private final long intervalNs;
  private int leaderlessChecks;

  private LeaderWatchdog(
      CallContext context, ReplyStream replies, Consensus consensus, long intervalNs) {
    this.context = context;
    this.replies = replies;
    this.consensus = consensus;
    this.intervalNs = intervalNs;
  }

  /**
   * Starts the checks if the client requires a leader.
   *
   * @param intervalNs between two checks: an election timeout
   */
  public static void begin(
      CallContext context, ReplyStream replies, Consensus consensus, long intervalNs) {
    if (context.requireLeader()) {
      new LeaderWatchdog(context, replies, consensus, intervalNs).checkLater();
    }
  }

  private void checkLater() {
    context.loop().alignedTimer(intervalNs, this::check);
  }

  private void check() {
    if (replies.isClosed()) {
      return;
    }
    leaderlessChecks = consensus.leaderlessNs() >= intervalNs ? leaderlessChecks + 1 : 0;
    if (leaderlessChecks == MAX_LEADERLESS_CHECKS) {
      replies.fail(EtcdError.NO_LEADER);
    } else {
      checkLater();
    }
  }
}
