package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Requests to transfer leadership that wait for the new leader, on the raft loop. As in etcd, a
 * request waits until its own deadline even after the leader has given up, because a later attempt
 * may still make that member the leader.
 */
final class LeadershipTransfers {

  private static final int MAX_WAITING = 1_024;

  private final ReplyBatch replies;
  private final List<Waiting> waiting = new ArrayList<>();

  /** A request that succeeds when a member leads. */
  private record Waiting(long memberId, long deadlineNs, Reply<@Nullable Void> reply) {}

  LeadershipTransfers(ReplyBatch replies) {
    this.replies = replies;
  }

  /**
   * Begins a transfer, or refuses it.
   *
   * @param core null while the member replays its log
   * @param deadlineNs on the raft loop's clock
   */
  void begin(@Nullable Raft core, long memberId, long deadlineNs, Reply<@Nullable Void> reply) {
    if (core == null) {
      replies.fail(reply, EtcdError.NO_LEADER.exception());
    } else if (waiting.size() == MAX_WAITING) {
      replies.fail(reply, EtcdError.TOO_MANY_REQUESTS.exception());
    } else {
      Refusal refusal = core.transferLeadership(memberId);
      if (refusal == null) {
        waiting.add(new Waiting(memberId, deadlineNs, reply));
      } else {
        WireError error =
            refusal == Refusal.NOT_VOTER ? EtcdError.BAD_TRANSFEREE : EtcdError.NOT_LEADER;
        replies.fail(reply, error.exception());
      }
    }
  }

  /** Answers the requests that wanted this leader. */
  void leaderIs(long leaderId) {
    end(each -> each.memberId == leaderId, null);
  }

  /** Fails the requests whose deadline has passed. */
  void expire(long nowNs) {
    end(each -> nowNs - each.deadlineNs >= 0, EtcdError.TRANSFER_TIMEOUT);
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Fails all requests: the member stops. */
  void stop() {
    end(each -> true, EtcdError.STOPPED);
  }

  private void end(Predicate<Waiting> which, @Nullable WireError error) {
    waiting.removeIf(
        each -> {
          if (!which.test(each)) {
            return false;
          }
          if (error == null) {
            replies.succeed(each.reply, null);
          } else {
            replies.fail(each.reply, error.exception());
          }
          return true;
        });
  }
}
