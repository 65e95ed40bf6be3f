package io.mooring.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A lock that processes share, with one permit ({@link MooringClient#lock}) or several ({@link
 * MooringClient#semaphore}). Immutable; it holds no resources.
 *
 * <p>It is fair: permits go out in the order in which the cluster received the requests. It is not
 * reentrant and belongs to no thread, so two acquisitions exclude each other within one client,
 * too. A lock with one permit also excludes {@code etcdctl lock}, the Lock service and Go's {@code
 * concurrency.Mutex} of the same name.
 *
 * <p>Each request is a key below {@code name/} on the lease of a {@link Session}. Nothing else may
 * be stored there, not even another lock.
 */
public final class DistributedLock {

  private final MooringClient client;
  private final String name;
  private final int permits;
  private final @Nullable Session session;

  DistributedLock(MooringClient client, String name, int permits, @Nullable Session session) {
    this.client = client;
    this.name = Claim.checkName(name);
    this.permits = (int) Op.checkPositive("the number of permits", permits);
    this.session = session;
  }

  /**
   * Returns this lock on another session than the {@linkplain MooringClient#session shared one}.
   */
  public DistributedLock withSession(Session session) {
    return new DistributedLock(client, name, permits, Objects.requireNonNull(session, "session"));
  }

  /**
   * Waits for a permit, for as long as the session lasts; then the future fails with {@code
   * SESSION_LOST}. Cancelling the future, or completing it as {@code orTimeout} does, withdraws the
   * request. The blocking form is {@link BlockingClient#acquire}.
   */
  public CompletableFuture<Hold> acquire() {
    return new Claim(client, session, name, permits, "").await();
  }

  /**
   * Waits for a permit like {@link #acquire}, but for a limited time. The result is empty if no
   * permit came in time, and may take up to a second longer, in which the request is withdrawn. It
   * asks the cluster once however short the time is, and fails with {@code UNAVAILABLE} if that
   * takes longer than both the wait and the client's timeout.
   *
   * @param wait zero or more
   */
  public CompletableFuture<Optional<Hold>> tryAcquire(Duration wait) {
    if (wait.isNegative()) {
      throw new IllegalArgumentException("the wait time must not be negative: " + wait);
    }
    return new Claim(client, session, name, permits, "").await(wait);
  }
}
