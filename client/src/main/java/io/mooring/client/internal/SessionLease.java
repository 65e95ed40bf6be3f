package io.mooring.client.internal;

import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Renews a session's lease and tracks its state. The cluster counts the TTL from when a renewal
 * arrives, and this class counts it from before the renewal was sent, so the client always gives up
 * the lease first. Public methods may be called on any thread, and the others only on the event
 * loop.
 */
public final class SessionLease {

  /** The session states, which are documented in {@code Session.State}. */
  public enum State {
    ACTIVE,
    SUSPENDED,
    LOST,
    CLOSED;

    boolean isFinal() {
      return this == LOST || this == CLOSED;
    }
  }

  /** Report the session as lost 1/50 of the TTL early, to allow for late timers and clock drift. */
  private static final int MARGIN_DIVISOR = 50;

  private static final int MAX_PENDING_STATES = 16;

  private final LeaseKeeper keeper;
  private final Transport transport;
  private final long id;
  private final long ttlSeconds;
  private final long renewalPeriodNs;
  private final long responseTimeoutNs;
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private final CompletableFuture<State> ended = new CompletableFuture<>();
  private final CompletableFuture<Void> revoked = new CompletableFuture<>();

  /** Guards the state and the renewal time, so that no thread sees a lost session recover. */
  private final Lock lock = new ReentrantLock();

  private State state = State.ACTIVE;

  /** When the last acknowledged renewal was sent. */
  private long lastRenewalSentNs;

  private Runnable cancelTimer = () -> {};
  private @Nullable Call<?, ?, ?> renewal;
  private long nextRetryNs;
  private int failures;
  private boolean finished;
  private volatile boolean revokesWhenLost = true;

  SessionLease(LeaseKeeper keeper, long id, long ttlSeconds, long sentNs) {
    this.keeper = keeper;
    this.transport = keeper.transport;
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    lastRenewalSentNs = sentNs;
    nextRetryNs = sentNs;
    renewalPeriodNs = renewalPeriodNs(ttlSeconds);
    responseTimeoutNs = Math.min(transport.settings.failoverTimeoutNs, renewalPeriodNs / 2);
  }

  static long renewalPeriodNs(long ttlSeconds) {
    return TimeUnit.SECONDS.toNanos(ttlSeconds) / 3;
  }

  public long id() {
    return id;
  }

  public long ttlSeconds() {
    return ttlSeconds;
  }

  /** Returns the state according to the clock, even if the timers have not fired yet. */
  public State state() {
    lock.lock();
    try {
      long nowNs = System.nanoTime();
      if (nowNs - lossDeadlineNs() >= 0) {
        transitionTo(State.LOST);
      } else if (nowNs - overdueAtNs() >= 0) {
        transitionTo(State.SUSPENDED);
      }
      return state;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the time until the cluster may expire the lease, unless it is renewed first. */
  long remainingNs() {
    lock.lock();
    try {
      return lastRenewalSentNs + 3 * renewalPeriodNs - System.nanoTime();
    } finally {
      lock.unlock();
    }
  }

  private long overdueAtNs() {
    return lastRenewalSentNs + renewalPeriodNs + responseTimeoutNs;
  }

  private long lossDeadlineNs() {
    return lastRenewalSentNs + 3 * renewalPeriodNs - 3 * renewalPeriodNs / MARGIN_DIVISOR;
  }

  private void transitionTo(State to) {
    lock.lock();
    try {
      if (state != to && !state.isFinal()) {
        state = to;
        listeners.forEach(listener -> listener.offer(to));
      }
    } finally {
      lock.unlock();
    }
  }

  public void addListener(Consumer<State> consumer) {
    lock.lock();
    try {
      State current = state();
      Listener listener = new Listener(consumer);
      listeners.add(listener);
      listener.offer(current);
    } finally {
      lock.unlock();
    }
  }

  public void removeListener(Consumer<State> consumer) {
    listeners.removeIf(listener -> listener.consumer.equals(consumer));
  }

  public CompletableFuture<State> ended() {
    return transport.publish(ended);
  }

  /**
   * Ends the session. The future completes when the first attempt to revoke the lease has finished.
   */
  public CompletableFuture<Void> close() {
    state();
    transitionTo(State.CLOSED);
    if (!transport.loop.execute(this::step)) {
      revoked.complete(null);
    }
    return transport.publish(revoked);
  }

  /** Records that the cluster reported the lease as missing. */
  public void markLost() {
    transitionTo(State.LOST);
    transport.loop.execute(this::step);
  }

  /**
   * If the lease is lost, lets it expire instead of revoking it. This is for an owner that moves
   * its keys to a new lease.
   */
  public SessionLease disableRevokeOnLoss() {
    revokesWhenLost = false;
    return this;
  }

  void closeNow() {
    state();
    transitionTo(State.CLOSED);
    step();
  }

  /** Marks the lease as lost, because it no longer exists or a restore has changed its keys. */
  void markLostNow() {
    transitionTo(State.LOST);
    step();
  }

  /** Renews the lease or ends the session if either is due, and schedules the next check. */
  void step() {
    cancelTimer.run();
    State current = state();
    if (current.isFinal()) {
      finish(current);
      return;
    }
    long nowNs = System.nanoTime();
    long renewInNs = Math.max(lastRenewalSentNs + renewalPeriodNs - nowNs, nextRetryNs - nowNs);
    long delayNs = (current == State.ACTIVE ? overdueAtNs() : lossDeadlineNs()) - nowNs;
    if (renewal == null && renewInNs > 0) {
      delayNs = Math.min(delayNs, renewInNs);
    }
    cancelTimer = transport.loop.schedule(delayNs, this::step);
    if (renewal == null && renewInNs <= 0) {
      renew();
    }
  }

  private void renew() {
    var request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
    var call =
        Call.of(Rpc.LEASE_KEEP_ALIVE, request)
            .withDeadline(lossDeadlineNs())
            .resendAfter(responseTimeoutNs);
    call.maxBackoffNs = responseTimeoutNs / 2;
    renewal = call;
    var _ =
        transport
            .callInternal(call)
            .whenComplete((response, error) -> {
              renewal = null;
              if (error != null) {
                nextRetryNs =
                    System.nanoTime() + Math.min(responseTimeoutNs, Backoff.delayNs(++failures));
              } else if (response.getTTL() <= 0) {
                transitionTo(State.LOST);
              } else {
                onRenewed(call.successfulAttemptStartNs);
              }
              step();
            });
  }

  private void onRenewed(long sentNs) {
    failures = 0;
    lock.lock();
    try {
      if (!state().isFinal()) {
        lastRenewalSentNs = sentNs;
        if (System.nanoTime() - overdueAtNs() < 0) {
          transitionTo(State.ACTIVE);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  private void finish(State finalState) {
    if (finished) {
      return;
    }
    finished = true;
    keeper.forget(this);
    if (renewal != null) {
      renewal.fail(Transport.closedError());
    }
    if (finalState == State.LOST) {
      transport.stats.sessionsLost.increment();
    }
    ended.complete(finalState);
    if (finalState == State.CLOSED || revokesWhenLost) {
      revoke(0);
    } else {
      revoked.complete(null);
    }
  }

  /**
   * Revokes the lease and retries until the cluster responds. A new leader resets every lease to
   * its full TTL, so a lost lease can outlive an outage.
   */
  private void revoke(int failedAttempts) {
    var _ =
        keeper
            .revokeNow(id, null)
            .whenComplete((nothing, error) -> {
              revoked.complete(null);
              if (error != null && AttemptFailure.isNoResponse(error) && !transport.isClosing()) {
                transport.loop.schedule(
                    Backoff.delayNs(failedAttempts + 1), () -> revoke(failedAttempts + 1));
              }
            });
  }

  private final class Listener {
    final Consumer<State> consumer;
    final CallbackMailbox mailbox = transport.newMailbox();
    final ArrayDeque<State> pending = new ArrayDeque<>(2);

    Listener(Consumer<State> consumer) {
      this.consumer = consumer;
    }

    /** The caller must hold the lock. */
    void offer(State next) {
      if (pending.size() == MAX_PENDING_STATES) {
        pending.remove();
        pending.add(next);
      } else {
        pending.add(next);
        mailbox.execute(this::deliverNext);
      }
    }

    private void deliverNext() {
      State next;
      lock.lock();
      try {
        next = pending.remove();
      } finally {
        lock.unlock();
      }
      if (listeners.contains(this)) {
        consumer.accept(next);
      }
    }
  }
}
