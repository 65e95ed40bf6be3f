package io.mooring.service.leader;

import io.mooring.eventloop.Loop;
import io.mooring.lease.LeaseDelegate;
import io.mooring.lease.LeaseExpiry;
import io.mooring.lease.Renewals;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import it.unimi.dsi.fastutil.longs.LongArrayList;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives the Lease service access to lease deadlines, which only the leader tracks. Requests are
 * served locally while this member is the leader, and are otherwise forwarded.
 *
 * <p>Clients renew each lease several times per TTL, which adds up to tens of thousands of renewals
 * per second in a large cluster. All renewals that arrive in one event loop iteration, on any
 * stream, are therefore batched into one message. The {@link io.mooring.lease} package comment
 * shows that message's path.
 *
 * <p>Each client event loop has its own instance, confined to that loop.
 */
public final class RenewalForwarder {

  /**
   * Maximum renewals per message. The leader processes a message in one step, while other work
   * waits.
   */
  private static final int MAX_RENEWALS_PER_MESSAGE = 1_000;

  /**
   * With this many messages outstanding, the leader is busy or down, so new renewals accumulate.
   */
  private static final int MAX_MESSAGES_IN_FLIGHT = 8;

  /**
   * The maximum time that accumulated renewals wait for an outstanding response, which may never
   * arrive if the leader has failed.
   */
  private static final long MAX_BATCH_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Loop loop;
  private final LeaderRouter leaderRouter;
  private final LeaseExpiry localExpiry;
  private final LeaseDelegate delegate;
  private LongArrayList pendingIds = new LongArrayList();
  private List<Promise<Long>> pendingPromises = new ArrayList<>();
  private int messagesInFlight;

  /**
   * The timer that sends {@link #pendingIds}; null if no renewals are pending, or if they will be
   * sent in this event loop iteration.
   */
  private Loop.@Nullable Timer batchTimer;

  /**
   * Creates the instance for one event loop. {@code localExpiry} tracks this member's own
   * deadlines.
   */
  public RenewalForwarder(
      Loop loop, LeaderRouter leaderRouter, LeaseExpiry localExpiry, LeaseDelegate delegate) {
    this.loop = loop;
    this.leaderRouter = leaderRouter;
    this.localExpiry = localExpiry;
    this.delegate = delegate;
  }

  /** See {@link LeaseDelegate#tryRenew}. */
  public long tryRenewLocally(long leaseId) {
    return delegate.tryRenew(leaseId);
  }

  /**
   * Renews a lease through the leader, which is linearizable.
   *
   * @return its TTL in seconds, or 0 if the lease does not exist or has expired
   */
  public Future<Long> renew(long leaseId) {
    Promise<Long> promise = loop.promise();
    pendingIds.add(leaseId);
    pendingPromises.add(promise);
    if (pendingIds.size() == MAX_RENEWALS_PER_MESSAGE) {
      sendRenewals();
    } else if (pendingIds.size() == 1) {
      if (messagesInFlight < MAX_MESSAGES_IN_FLIGHT || isLeader()) {
        loop.execute(this::sendRenewals);
      } else {
        batchTimer = loop.timer(MAX_BATCH_DELAY_NS, this::sendRenewals);
      }
    }
    return promise.future();
  }

  private void sendRenewals() {
    if (pendingIds.isEmpty()) {
      return;
    }
    if (batchTimer != null) {
      batchTimer.cancel();
      batchTimer = null;
    }
    messagesInFlight++;
    long term = leaderRouter.term();
    long requestedNs = delegate.nowNs();
    long[] ids = pendingIds.toLongArray();
    List<Promise<Long>> waiting = pendingPromises;
    pendingIds = new LongArrayList(ids.length);
    pendingPromises = new ArrayList<>(ids.length);
    leaderRouter
        .call(
            loop,
            Long.MAX_VALUE,
            () -> localExpiry.renewals().renew(loop, ids),
            (leader, leaderId, timeoutNs) -> leader.renew(loop, leaderId, term, ids, timeoutNs))
        .onComplete(done -> {
          messagesInFlight--;
          if (batchTimer != null) {
            sendRenewals();
          }
          for (int i = 0; i < ids.length; i++) {
            if (done.failed()) {
              waiting.get(i).fail(done.cause());
            } else {
              long ttlSeconds = done.result()[i];
              if (ttlSeconds > 0) {
                delegate.onRenewedByLeader(ids[i], ttlSeconds, requestedNs);
              }
              completeRenewal(ids[i], term, ttlSeconds, waiting.get(i));
            }
          }
        });
  }

  /**
   * Completes a renewal. A renewal that arrived after the lease's deadline waits until the lease is
   * revoked. If the leader changes first, the lease may survive, so the renewal is sent to the new
   * leader.
   */
  private void completeRenewal(long leaseId, long term, long ttlSeconds, Promise<Long> promise) {
    if (ttlSeconds == Renewals.EXPIRING) {
      localExpiry
          .awaitRevocation(loop, leaseId, term)
          .recover(
              cause -> LeaderRouter.isDemotion(cause) ? renew(leaseId) : Future.failedFuture(cause))
          .onComplete(promise);
    } else {
      promise.complete(ttlSeconds);
    }
  }

  /** Gets a lease's remaining time from the leader; see {@link Renewals#remainingNs}. */
  public Future<Long> remainingNs(long deadlineNs, long leaseId) {
    return leaderRouter
        .callUnlessDemoted(
            loop,
            deadlineNs,
            () -> localExpiry.renewals().remainingNs(loop, leaseId),
            (leader, leaderId, timeoutNs) -> leader.remainingNs(loop, leaderId, leaseId, timeoutNs))
        .map(remainingNs -> delegate.remainingNs(leaseId, remainingNs));
  }

  /** Returns the deadlines that this member tracks; see {@link LeaseExpiry#remainingTimes}. */
  public Future<long[]> localRemainingTimes() {
    return localExpiry.remainingTimes(loop);
  }

  /**
   * Returns whether this member is the leader. If so, its view contains every lease for which
   * {@link #remainingNs} returns a time.
   */
  public boolean isLeader() {
    return leaderRouter.isLeader();
  }

  public long electionTimeoutNs() {
    return localExpiry.electionTimeoutNs();
  }
}
