package io.mooring.raft;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.raft.core.Raft;
import io.mooring.raft.core.Rejection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Leadership transfer requests that are waiting for the new leader. As in etcd, a request waits
 * until its own deadline even after the leader has abandoned the transfer, because a later attempt
 * may still make the target the leader. Confined to the Raft event loop.
 */
final class LeadershipTransfers {

  private static final int MAX_WAITING = 1_024;

  private final ReplyBatch replies;
  private final List<Waiting> waiting = new ArrayList<>();

  /** A request that succeeds when {@code memberId} becomes the leader. */
  private record Waiting(long memberId, long deadlineNs, Reply<@Nullable Void> reply) {}

  LeadershipTransfers(ReplyBatch replies) {
    this.replies = replies;
  }

  /**
   * Starts a transfer, or fails the request.
   *
   * @param core null while the member is replaying its log
   * @param deadlineNs on the Raft event loop's clock
   */
  void begin(@Nullable Raft core, long memberId, long deadlineNs, Reply<@Nullable Void> reply) {
    if (core == null) {
      replies.fail(reply, EtcdError.NO_LEADER.exception());
    } else if (waiting.size() == MAX_WAITING) {
      replies.fail(reply, EtcdError.TOO_MANY_REQUESTS.exception());
    } else {
      Rejection rejection = core.transferLeadership(memberId);
      if (rejection == null) {
        waiting.add(new Waiting(memberId, deadlineNs, reply));
      } else {
        WireError error =
            rejection == Rejection.NOT_VOTER ? EtcdError.BAD_TRANSFEREE : EtcdError.NOT_LEADER;
        replies.fail(reply, error.exception());
      }
    }
  }

  /** Completes the requests whose target is the new leader. */
  void onLeader(long leaderId) {
    completeIf(each -> each.memberId == leaderId, null);
  }

  /** Fails the requests whose deadline has passed. */
  void expire(long nowNs) {
    completeIf(each -> nowNs - each.deadlineNs >= 0, EtcdError.TRANSFER_TIMEOUT);
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Fails all requests because the member is stopping. */
  void stop() {
    completeIf(each -> true, EtcdError.STOPPED);
  }

  private void completeIf(Predicate<Waiting> filter, @Nullable WireError error) {
    waiting.removeIf(each -> {
      if (!filter.test(each)) {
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
