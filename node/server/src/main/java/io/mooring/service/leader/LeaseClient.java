package io.mooring.service.leader;

import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseExpiry;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives the Lease service access to the deadlines of leases, which only the leader keeps: those of
 * this member while it leads, those of another member otherwise.
 *
 * <p>Clients renew each lease several times during its TTL, tens of thousands of times per second
 * in a large cluster. All renewals that arrive in one turn of the client loop, on whatever streams,
 * therefore travel as one message. The {@link io.mooring.lease} package comment shows its path.
 *
 * <p>One for each client loop, and confined to it.
 */
public final class LeaseClient {

  /** Renewals in one message. The leader serves a message at once, while others wait. */
  private static final int MAX_RENEWALS = 1_000;

  /** With this many messages unanswered, the leader is busy or down, and renewals accumulate. */
  private static final int MAX_MESSAGES_IN_FLIGHT = 8;

  /** The longest that they then wait for a response, since their leader may have died. */
  private static final long GATHER_NS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Loop loop;
  private final LeaderRouter leaderRouter;
  private final LeaseExpiry local;
  private LongArrayList renewals = new LongArrayList();
  private List<Promise<Long>> renewing = new ArrayList<>();
  private int messagesInFlight;

  /** Sends the {@link #renewals}; null if there are none, or they leave in this turn. */
  private Loop.@Nullable Timer gathering;

  /** Creates the client of a loop; {@code local} has the deadlines of this member. */
  public LeaseClient(Loop loop, LeaderRouter leaderRouter, LeaseExpiry local) {
    this.loop = loop;
    this.leaderRouter = leaderRouter;
    this.local = local;
  }

  /**
   * Renews a lease.
   *
   * @return its TTL in seconds; 0 when the lease does not exist or has expired
   */
  public Future<Long> renew(long leaseId) {
    Promise<Long> promise = loop.promise();
    renewals.add(leaseId);
    renewing.add(promise);
    if (renewals.size() == MAX_RENEWALS) {
      sendRenewals();
    } else if (renewals.size() == 1) {
      if (messagesInFlight < MAX_MESSAGES_IN_FLIGHT || isLeader()) {
        loop.execute(this::sendRenewals);
      } else {
        gathering = loop.timer(GATHER_NS, this::sendRenewals);
      }
    }
    return promise.future();
  }

  private void sendRenewals() {
    if (renewals.isEmpty()) {
      return;
    }
    if (gathering != null) {
      gathering.cancel();
      gathering = null;
    }
    messagesInFlight++;
    long term = leaderRouter.term();
    long[] ids = renewals.toLongArray();
    List<Promise<Long>> waiting = renewing;
    renewals = new LongArrayList(ids.length);
    renewing = new ArrayList<>(ids.length);
    leaderRouter
        .call(
            loop,
            Long.MAX_VALUE,
            () -> local.renew(loop, ids),
            (leader, leaderId, timeoutNs) -> leader.renew(loop, leaderId, term, ids, timeoutNs))
        .onComplete(
            done -> {
              messagesInFlight--;
              if (gathering != null) {
                sendRenewals();
              }
              for (int i = 0; i < ids.length; i++) {
                if (done.failed()) {
                  waiting.get(i).fail(done.cause());
                } else {
                  renewed(ids[i], term, done.result()[i], waiting.get(i));
                }
              }
            });
  }

  /**
   * Completes a renewal. One that came after the deadline waits until the lease is revoked. If the
   * leader changes first, the lease may live on, and the next leader gets the renewal.
   */
  private void renewed(long leaseId, long term, long ttlSeconds, Promise<Long> promise) {
    if (ttlSeconds == LeaseExpiry.EXPIRING) {
      local
          .gone(loop, leaseId, term)
          .recover(
              cause -> LeaderRouter.isDemotion(cause) ? renew(leaseId) : Future.failedFuture(cause))
          .onComplete(promise);
    } else {
      promise.complete(ttlSeconds);
    }
  }

  /** Returns the remaining time of a lease from the leader; see {@link LeaseExpiry#remainingNs}. */
  public Future<Long> remainingNs(long deadlineNs, long leaseId) {
    return leaderRouter.callUnlessDemoted(
        loop,
        deadlineNs,
        () -> local.remainingNs(loop, leaseId),
        (leader, leaderId, timeoutNs) -> leader.remainingNs(loop, leaderId, leaseId, timeoutNs));
  }

  /** Returns the deadlines that this member keeps; see {@link LeaseExpiry#remaining}. */
  public Future<long[]> remainingHere() {
    return local.remaining(loop);
  }

  /**
   * Whether this member leads. Its view then contains every lease for which {@link #remainingNs}
   * returns a time.
   */
  public boolean isLeader() {
    return leaderRouter.isLeader();
  }

  public long electionTimeoutNs() {
    return local.electionTimeoutNs();
  }
}
