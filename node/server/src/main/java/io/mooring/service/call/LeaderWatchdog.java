package io.mooring.service.call;

import io.mooring.api.error.EtcdError;
import io.mooring.raft.Availability;
import io.mooring.raft.Consensus;
import java.util.function.LongSupplier;

/**
 * Ends a stream whose client requires a leader, once there has been none for a while. As in etcd,
 * the stream ends at the third consecutive check that finds no leader. The first election timeout
 * without a leader does not count, because an etcd follower would not have noticed the loss yet.
 * Runs on the stream's event loop.
 */
public final class LeaderWatchdog {

  private static final int MAX_LEADERLESS_CHECKS = 3;

  private final CallContext context;
  private final ReplyStream replies;
  private final LongSupplier leaderlessNs;
  private final long intervalNs;
  private int leaderlessChecks;

  private LeaderWatchdog(
      CallContext context, ReplyStream replies, LongSupplier leaderlessNs, long intervalNs) {
    this.context = context;
    this.replies = replies;
    this.leaderlessNs = leaderlessNs;
    this.intervalNs = intervalNs;
  }

  /**
   * Starts monitoring a stream that reports this member's state, if the client requires a leader. A
   * lagging member counts as leaderless, and fails the stream immediately.
   *
   * @param intervalNs the interval between checks; an election timeout
   */
  public static void begin(
      CallContext context, ReplyStream replies, Consensus consensus, long intervalNs) {
    if (context.requireLeader() && Availability.rejectsWatches(consensus)) {
      replies.fail(EtcdError.NO_LEADER);
      return;
    }
    LongSupplier leaderlessNs = () -> Availability.leaderlessForReadsNs(consensus);
    new LeaderWatchdog(context, replies, leaderlessNs, intervalNs).start();
  }

  /** Like {@link #begin}, but ignores lag, because the stream's responses come from the leader. */
  public static void beginForRenewals(
      CallContext context, ReplyStream replies, Consensus consensus, long intervalNs) {
    new LeaderWatchdog(context, replies, consensus::leaderlessNs, intervalNs).start();
  }

  private void start() {
    if (context.requireLeader()) {
      checkLater();
    }
  }

  private void checkLater() {
    context.loop().alignedTimer(intervalNs, this::check);
  }

  private void check() {
    if (replies.isClosed()) {
      return;
    }
    leaderlessChecks = leaderlessNs.getAsLong() >= intervalNs ? leaderlessChecks + 1 : 0;
    if (leaderlessChecks == MAX_LEADERLESS_CHECKS) {
      replies.fail(EtcdError.NO_LEADER);
    } else {
      checkLater();
    }
  }
}
