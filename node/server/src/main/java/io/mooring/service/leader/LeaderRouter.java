package io.mooring.service.leader;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.base.TimeoutPolicy;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Consensus;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Routes leader-only requests to the leader, which may be this member or another. A request is
 * retried while leadership is changing or the leader is unreachable.
 *
 * <p>As in etcd, a request that times out fails with "no leader" if there is no leader, and with
 * "request timed out" if the leader does not respond. May be used from any event loop.
 */
public final class LeaderRouter {

  private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Consensus consensus;
  private final LeaderClient otherMembers;
  private final long memberId;
  private final long electionTimeoutNs;

  /**
   * Creates a member's router.
   *
   * @param otherMembers reaches the leader if it is another member
   */
  public LeaderRouter(
      Consensus consensus, LeaderClient otherMembers, long memberId, long electionTimeoutNs) {
    this.consensus = consensus;
    this.otherMembers = otherMembers;
    this.memberId = memberId;
    this.electionTimeoutNs = electionTimeoutNs;
  }

  /** One attempt to call another member. */
  @FunctionalInterface
  public interface RemoteCall<T> {
    /**
     * Sends the request once.
     *
     * @param timeoutNs the timeout for this attempt
     */
    Future<T> send(LeaderClient client, long leaderId, long timeoutNs);
  }

  /** A request in progress. */
  private record Call<T>(
      Loop loop,
      long deadlineNs,
      Supplier<Future<T>> local,
      RemoteCall<T> remote,
      boolean failOnDemotion,
      Promise<T> promise) {}

  /** Returns whether the given member is the leader, as far as this member knows. */
  public static boolean isLeader(Consensus consensus, long memberId) {
    return consensus.status().leaderId() == memberId;
  }

  /** Returns whether this member is the leader, as far as it knows. */
  public boolean isLeader() {
    return isLeader(consensus, memberId);
  }

  /** Returns the latest term that this member knows. */
  long term() {
    return consensus.status().term();
  }

  /**
   * Retries a request until it gets a response or times out.
   *
   * @param loop the event loop on which the future completes
   * @param deadlineNs the client's deadline, on that loop's clock
   * @param local serves the request if this member is the leader
   * @param remote sends the request to another member; may be called several times, so the request
   *     must be safe to retry
   */
  public <T> Future<T> call(
      Loop loop, long deadlineNs, Supplier<Future<T>> local, RemoteCall<T> remote) {
    return call(loop, deadlineNs, local, remote, false);
  }

  /**
   * Like {@link #call}, but fails with "leader changed" if this member is the leader and steps down
   * before responding. etcd's LeaseTimeToLive behaves this way.
   */
  <T> Future<T> callUnlessDemoted(
      Loop loop, long deadlineNs, Supplier<Future<T>> local, RemoteCall<T> remote) {
    return call(loop, deadlineNs, local, remote, true);
  }

  private <T> Future<T> call(
      Loop loop,
      long deadlineNs,
      Supplier<Future<T>> local,
      RemoteCall<T> remote,
      boolean failOnDemotion) {
    // etcd's timeout for a request to the leader: 5 s plus two election timeouts.
    long maxDeadlineNs = loop.nowNs() + TimeoutPolicy.requestTimeoutNs(electionTimeoutNs);
    Promise<T> promise = loop.promise();
    attempt(
        new Call<>(
            loop, Math.min(deadlineNs, maxDeadlineNs), local, remote, failOnDemotion, promise));
    return promise.future();
  }

  private <T> void attempt(Call<T> call) {
    long leaderId = consensus.status().leaderId();
    long remainingNs = call.deadlineNs - call.loop.nowNs();
    if (remainingNs <= 0) {
      EtcdError timeout = leaderId == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT;
      call.promise.fail(timeout.exception());
    } else if (leaderId == 0) {
      retryLater(call);
    } else if (leaderId == memberId) {
      call.local.get().onComplete(response -> complete(call, response, call.failOnDemotion));
    } else {
      // A paused or unreachable leader must not use up the whole deadline, because another may be
      // elected soon.
      long attemptTimeoutNs = Math.min(remainingNs, 2 * electionTimeoutNs);
      call.remote
          .send(otherMembers, leaderId, attemptTimeoutNs)
          .onComplete(response -> complete(call, response, false));
    }
  }

  private <T> void complete(Call<T> call, AsyncResult<T> response, boolean failOnDemotion) {
    if (response.succeeded()) {
      call.promise.complete(response.result());
    } else if (isPermanentFailure(response.cause())
        || (failOnDemotion && isDemotion(response.cause()))) {
      call.promise.fail(response.cause());
    } else {
      retryLater(call);
    }
  }

  private <T> void retryLater(Call<T> call) {
    call.loop.timer(RETRY_DELAY_NS, () -> attempt(call));
  }

  /** Returns whether a request failed because the member serving it lost leadership. */
  static boolean isDemotion(Throwable cause) {
    return EtcdException.is(cause, EtcdError.LEADER_CHANGED);
  }

  /** Returns whether the leader rejected the request itself, so that a retry cannot help. */
  private static boolean isPermanentFailure(Throwable cause) {
    if (!(cause instanceof EtcdException rejection)) {
      return false;
    }
    WireError error = rejection.error();
    return error != EtcdError.LEADER_CHANGED
        && error != EtcdError.NO_LEADER
        && error != EtcdError.NOT_LEADER;
  }
}
