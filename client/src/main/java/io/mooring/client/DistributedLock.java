package io.mooring.client;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A lock shared between processes, with one permit ({@link MooringClient#lock}) or several ({@link
 * MooringClient#semaphore}). Instances are immutable and own no resources.
 *
 * <p>The lock is fair: permits are granted in the order in which the cluster received the requests.
 * It is not reentrant and is not tied to a thread, so two acquisitions exclude each other even
 * within one client. A lock with one permit is also mutually exclusive with {@code etcdctl lock},
 * the Lock service and Go's {@code concurrency.Mutex} for the same name.
 *
 * <p>Each request is a key under {@code name/}, attached to the lease of a {@link Session}. Nothing
 * else may be stored under that prefix, not even another lock.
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
   * Returns a copy of this lock that uses the given session instead of the {@linkplain
   * MooringClient#session shared one}.
   */
  public DistributedLock withSession(Session session) {
    return new DistributedLock(client, name, permits, Objects.requireNonNull(session, "session"));
  }

  /**
   * Waits for a permit. If the session ends first, the future fails with {@code SESSION_LOST}.
   * Canceling the future, or completing it as {@code orTimeout} does, withdraws the request. The
   * blocking form is {@link BlockingClient#acquire}.
   */
  public CompletableFuture<Hold> acquire() {
    return new Claim(client, session, name, permits, "").await();
  }

  /**
   * Like {@link #acquire}, but waits for a limited time. The result is empty if no permit was
   * granted in time. Withdrawing the request may then delay the result by up to one second. However
   * short the wait, the client makes one attempt, which fails with {@code UNAVAILABLE} if it takes
   * longer than both the wait and the client's timeout.
   *
   * @param wait how long to wait; must not be negative
   */
  public CompletableFuture<Optional<Hold>> tryAcquire(Duration wait) {
    if (wait.isNegative()) {
      throw new IllegalArgumentException("the wait time must not be negative: " + wait);
    }
    return new Claim(client, session, name, permits, "").await(wait);
  }
}
