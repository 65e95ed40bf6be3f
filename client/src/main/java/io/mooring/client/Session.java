package io.mooring.client;

import io.mooring.client.internal.ClientLoop;
import io.mooring.client.internal.SessionLease;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A lease that the client renews automatically, three times per TTL. Keys that are {@linkplain
 * Put#withLease attached to it} are deleted when the session ends or the process dies.
 *
 * <p>A session is considered lost one TTL after its last acknowledged renewal was <em>sent</em>,
 * which is no later than the earliest time at which the cluster could expire it. A lost session
 * never recovers, and the client revokes its lease as soon as it can.
 */
public final class Session implements AutoCloseable {

  /** The state of a session. */
  public enum State {
    /** Renewals are being acknowledged. */
    ACTIVE,
    /** A renewal is overdue, but the lease has not expired. Any other state may follow. */
    SUSPENDED,
    /**
     * The lease may have expired, someone else has revoked it, or the store was restored. This
     * state is final.
     */
    LOST,
    /** The application has closed the session or the client. This state is final. */
    CLOSED;

    /** Returns whether the state is {@link #LOST} or {@link #CLOSED}. */
    public boolean isFinal() {
      return this == LOST || this == CLOSED;
    }

    private static State of(SessionLease.State state) {
      return switch (state) {
        case ACTIVE -> ACTIVE;
        case SUSPENDED -> SUSPENDED;
        case LOST -> LOST;
        case CLOSED -> CLOSED;
      };
    }
  }

  /**
   * A record, so that two wrappers of the same listener are equal and the listener can be removed.
   */
  private record LeaseListener(Consumer<State> listener) implements Consumer<SessionLease.State> {
    @Override
    public void accept(SessionLease.State state) {
      listener.accept(State.of(state));
    }
  }

  private final SessionLease lease;

  Session(SessionLease lease) {
    this.lease = lease;
  }

  /** Returns the lease ID. */
  public long leaseId() {
    return lease.id();
  }

  /** Returns the TTL that the cluster granted, which may be longer than the requested one. */
  public Duration ttl() {
    return Duration.ofSeconds(lease.ttlSeconds());
  }

  /**
   * Returns the current state. This checks the clock, so it is accurate even immediately after a
   * JVM pause.
   */
  public State state() {
    return State.of(lease.state());
  }

  /**
   * Calls a listener with the current state and then with each change, one call at a time. A
   * listener that falls behind skips to the latest state. Exceptions from the listener are logged.
   */
  public void addListener(Consumer<State> listener) {
    lease.addListener(new LeaseListener(Objects.requireNonNull(listener, "listener")));
  }

  /** Removes a listener. At most one more call to it may still be in progress. */
  public void removeListener(Consumer<State> listener) {
    lease.removeListener(new LeaseListener(listener));
  }

  /** Returns a future that completes with the final state. The future never fails. */
  public CompletableFuture<State> ended() {
    return lease.ended().thenApply(State::of);
  }

  /**
   * Ends the session and revokes its lease, which deletes its keys. The future completes when that
   * is done, or after the client's timeout, in which case the lease expires instead. The future
   * never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return lease.close();
  }

  /**
   * Calls {@link #closeAsync} and waits for it. Does not wait on an event loop or if the thread is
   * interrupted.
   */
  @Override
  public void close() {
    ClientLoop.awaitClosed(closeAsync());
  }

  /** Marks the session as lost, because a call found its lease missing before any renewal did. */
  void markLost() {
    lease.markLost();
  }
}
