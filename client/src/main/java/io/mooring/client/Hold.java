package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.ClientLoop;
import java.util.concurrent.CompletableFuture;

/**
 * A permit of a {@link DistributedLock}, or the leadership of an {@link Election}. It lasts until
 * it is closed, its session ends, or its key is deleted.
 *
 * <p>A process can be paused between any check and its next step, and lose the hold in the
 * meantime. To be safe, write to the store through {@link #execute} or {@link #guard}, and pass the
 * {@link #token} to other systems.
 */
public final class Hold implements AutoCloseable {

  private final MooringClient client;
  private final Claim claim;
  private final String key;
  private final long token;

  Hold(MooringClient client, Claim claim, String key, long token) {
    this.client = client;
    this.claim = claim;
    this.key = key;
    this.token = token;
  }

  /**
   * Returns the fencing token, which is the create revision of {@link #key}. Each holder of a
   * single-permit lock, and each leader, has a greater token than its predecessor. A system that
   * rejects tokens lower than the highest it has seen is therefore safe from former holders.
   */
  public long token() {
    return token;
  }

  /** Returns the key that represents this hold. */
  public String key() {
    return key;
  }

  /**
   * Returns whether the hold is still valid, as far as this client knows. The result becomes false
   * no later than the earliest time at which the cluster could expire the session. If someone else
   * deletes the key or revokes the lease, the client finds out after a delay.
   */
  public boolean isHeld() {
    return claim.isHeld();
  }

  /** Returns a future that completes when the hold is lost or closed. The future never fails. */
  public CompletableFuture<Void> ended() {
    return claim.ended();
  }

  /** Returns a {@link Txn} condition that is true only while this hold is valid in the cluster. */
  public Compare guard() {
    return Compare.createRevision(key).isEqualTo(token);
  }

  /**
   * Executes an operation only if this hold is still valid in the cluster, in one atomic step.
   * Otherwise, the future fails with {@code NOT_HELD} and nothing is written. Other failures are
   * the same as for {@link MooringClient#execute}. The blocking form is {@link
   * BlockingClient#execute(Hold, Op)}.
   */
  public <R> CompletableFuture<R> execute(Op<R> op) {
    return client.executeAndMap(
        Txn.when(guard()).then(op),
        done -> {
          if (!done.succeeded()) {
            throw new MooringException(Reason.NOT_HELD, key + " is no longer held");
          }
          return done.result(op);
        });
  }

  /**
   * Releases the hold. The future completes when its key has been deleted, or after the client's
   * timeout, in which case the client keeps retrying for as long as the session lasts. The future
   * never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return claim.release();
  }

  /**
   * Calls {@link #closeAsync} and waits for it. Does not wait on an event loop or if the thread is
   * interrupted.
   */
  @Override
  public void close() {
    ClientLoop.awaitClosed(closeAsync());
  }

  @Override
  public String toString() {
    return key + " with token " + token;
  }
}
