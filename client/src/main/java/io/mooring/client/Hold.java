package io.mooring.client;

import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.Loop;
import java.util.concurrent.CompletableFuture;

/**
 * A permit of a {@link DistributedLock}, or the leadership in an {@link Election}. It lasts until
 * it is closed, its session ends, or someone deletes its key.
 *
 * <p>A process can be paused between any check and its next step, and lose the hold meanwhile. So
 * write to the store through {@link #execute} or {@link #guard}, and give other systems the {@link
 * #token}.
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
   * Returns the fencing token: the create revision of {@link #key}. Each holder of a lock with one
   * permit, and each leader, has a greater token than the one before. A system that refuses tokens
   * below the greatest that it has seen is therefore safe from former holders.
   */
  public long token() {
    return token;
  }

  /** Returns the key that stands for this hold. */
  public String key() {
    return key;
  }

  /**
   * Returns whether the hold lasts, as far as this client knows. It is false no later than the
   * cluster could let the session expire; of a delete or revoke by others it learns with a delay.
   */
  public boolean isHeld() {
    return claim.isHeld();
  }

  /** Returns a future that completes when the hold is lost or closed. It never fails. */
  public CompletableFuture<Void> ended() {
    return claim.ended();
  }

  /** Returns a condition for a {@link Txn} that is true only while the cluster grants this hold. */
  public Compare guard() {
    return Compare.createRevision(key).isEqualTo(token);
  }

  /**
   * Executes an operation if the cluster still grants this hold, in one atomic step. Otherwise the
   * future fails with {@code NOT_HELD}, and nothing is written. Other failures are those of {@link
   * MooringClient#execute}. The blocking form is {@link BlockingClient#execute(Hold, Op)}.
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
   * Gives the hold up. The future completes when its key is deleted, or after the client's timeout,
   * in which case the client keeps trying for as long as the session lasts. It never fails.
   */
  public CompletableFuture<Void> closeAsync() {
    return claim.release();
  }

  /** Waits for {@link #closeAsync}. On an event loop or when interrupted, it only begins it. */
  @Override
  public void close() {
    Loop.awaitClosed(closeAsync());
  }

  @Override
  public String toString() {
    return key + " with token " + token;
  }
}
