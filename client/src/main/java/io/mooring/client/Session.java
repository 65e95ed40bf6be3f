package io.mooring.client;

import io.mooring.client.internal.KeptLease;
import io.mooring.client.internal.Loop;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A lease that the client renews, at a third of its TTL. Keys that are {@linkplain Put#withLease
 * put on it} are deleted when the session ends or the process dies.
 *
 * <p>A session is lost one TTL after its last acknowledged renewal was <em>sent</em>, which is no
 * later than the cluster could have ended it. A lost session never comes back, and the client
 * revokes its lease as soon as it can.
 */
public final class Session implements AutoCloseable {

  /** The state of a session. */
  public enum State {
    /** Renewals are being acknowledged. */
    ACTIVE,
    /** A renewal is overdue. The lease has not expired; next comes any other state. */
    SUSPENDED,
    /**
     * The lease may have expired, someone else has revoked it, or the store was restored. Final.
     */
    LOST,
    /** The application has closed the session or the client. Final. */
    CLOSED;

    /** Returns whether the state is {@link #LOST} or {@link #CLOSED}. */
    public boolean isFinal() {
      return this == LOST || this == CLOSED;
    }

    private static State of(KeptLease.State state) {
      return switch (state) {
        case ACTIVE -> ACTIVE;
        case SUSPENDED -> SUSPENDED;
        case LOST -> LOST;
        case CLOSED -> CLOSED;
      };
    }
  }

  /** A record, so that it is found again by the listener that it wraps. */
  private record LeaseListener(Consumer<State> listener) implements Consumer<KeptLease.State> {
    @Override
    public void accept(KeptLease.State state) {
      listener.accept(State.of(state));
    }
  }

  private final KeptLease lease;

  Session(KeptLease lease) {
    this.lease = lease;
  }

  /** Returns the id of the lease. */
  public long leaseId() {
    return lease.id();
  }

  /** Returns the TTL that the cluster granted, which may be above the requested one. */
  public Duration ttl() {
    return Duration.ofSeconds(lease.ttlSeconds());
  }

  /** Returns the state. It reads the clock, so it is right even just after a pause of the JVM. */
  public State state() {
    return State.of(lease.state());
  }

  /**
   * Calls a listener with the current state and then with each change, one call at a time. A
   * listener that lags skips to the newest state. What it throws is logged.
   */
  public void addListener(Consumer<State> listener) {
    lease.addListener(new LeaseListener(Objects.requireNonNull(listener, "listener")));
  }

  /** Removes a listener. At most one more call of it may be under way. */
  public void removeListener(Consumer<State> listener) {
    lease.removeListener(new LeaseListener(listener));
  }

  /** Returns a future for the final state. It never fails. */
  public CompletableFuture<State> ended() {
    return lease.ended().thenApply(State::of);
  }

  /**
   * Ends the session and revokes its lease, which deletes its keys. The future completes when that
   * is done, or after the client's timeout, in which case the lease expires. It never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return lease.close();
  }

  /** Waits for {@link #closeAsync}. On an event loop or when interrupted, it only begins it. */
  @Override
  public void close() {
    Loop.awaitClosed(closeAsync());
  }

  /** A call has found that the lease does not exist, before the next renewal would. */
  void markLost() {
    lease.markLost();
  }
}
