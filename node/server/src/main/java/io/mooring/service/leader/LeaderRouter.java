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
 * Sends requests that only the leader can answer to the leader, which may be this member or another
 * one. A request is repeated while leadership moves or the leader cannot be reached.
 *
 * <p>As in etcd, a request that finds no leader within its time fails with "no leader", and one
 * that finds a leader but gets no answer fails with "request timed out". Any loop.
 */
public final class LeaderRouter {

  /** Between two attempts. */
  private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(50);

  private final Consensus consensus;
  private final LeaderClient otherMembers;
  private final long memberId;
  private final long electionTimeoutNs;

  /**
   * Creates the router of a member.
   *
   * @param otherMembers reaches the leader when it is another member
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
     * @param timeoutNs the attempt fails after this time
     */
    Future<T> send(LeaderClient client, long leaderId, long timeoutNs);
  }

  /** A request that waits for its answer. */
  private record Call<T>(
      Loop loop,
      long deadlineNs,
      Supplier<Future<T>> local,
      RemoteCall<T> remote,
      boolean failOnDemotion,
      Promise<T> promise) {}

  /** Whether a member leads, as far as this member knows. */
  public static boolean isLeader(Consensus consensus, long memberId) {
    return consensus.status().leaderId() == memberId;
  }

  /** Whether this member leads, as far as it knows. */
  public boolean isLeader() {
    return isLeader(consensus, memberId);
  }

  /** Returns the newest term that this member knows. */
  long term() {
    return consensus.status().term();
  }

  /**
   * Retries a request until it is answered or times out.
   *
   * @param loop the loop on which the future completes
   * @param deadlineNs the client's deadline, on that loop's clock
   * @param local answers while this member leads
   * @param remote sends the request to another member; may be called several times, so the request
   *     must be safe to repeat
   */
  public <T> Future<T> call(
      Loop loop, long deadlineNs, Supplier<Future<T>> local, RemoteCall<T> remote) {
    return call(loop, deadlineNs, local, remote, false);
  }

  /**
   * Does the same as {@link #call}, but fails with "leader changed" if this member leads and is
   * demoted before it has answered. etcd's LeaseTimeToLive behaves this way.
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
    // etcd's limit for a request to the leader: 5 s and two election timeouts.
    long latestNs = loop.nowNs() + TimeoutPolicy.requestTimeoutNs(electionTimeoutNs);
    Promise<T> promise = loop.promise();
    attempt(
        new Call<>(loop, Math.min(deadlineNs, latestNs), local, remote, failOnDemotion, promise));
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
      call.local.get().onComplete(answer -> complete(call, answer, call.failOnDemotion));
    } else {
      // A paused or unreachable leader must not use up all the time: another may be elected soon.
      long attemptNs = Math.min(remainingNs, 2 * electionTimeoutNs);
      call.remote
          .send(otherMembers, leaderId, attemptNs)
          .onComplete(answer -> complete(call, answer, false));
    }
  }

  private <T> void complete(Call<T> call, AsyncResult<T> answer, boolean failOnDemotion) {
    if (answer.succeeded()) {
      call.promise.complete(answer.result());
    } else if (isFinal(answer.cause()) || (failOnDemotion && isDemotion(answer.cause()))) {
      call.promise.fail(answer.cause());
    } else {
      retryLater(call);
    }
  }

  private <T> void retryLater(Call<T> call) {
    call.loop.timer(RETRY_DELAY_NS, () -> attempt(call));
  }

  /** Whether a request has failed because the member that had it does not lead any more. */
  static boolean isDemotion(Throwable cause) {
    return EtcdException.is(cause, EtcdError.LEADER_CHANGED);
  }

  /** Whether the leader has refused the request itself, so that another attempt cannot help. */
  private static boolean isFinal(Throwable cause) {
    if (!(cause instanceof EtcdException refusal)) {
      return false;
    }
    WireError error = refusal.error();
    return error != EtcdError.LEADER_CHANGED
        && error != EtcdError.NO_LEADER
        && error != EtcdError.NOT_LEADER;
  }
}
