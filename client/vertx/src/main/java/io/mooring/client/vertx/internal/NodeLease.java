package io.mooring.client.vertx.internal;

import io.mooring.client.Lease;
import io.mooring.client.Leases;
import io.mooring.client.MooringException.Reason;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The lease for a Vert.x node's keys. It is renewed until the store reports that it is gone.
 * Confined to the cluster manager's {@link SerialExecutor}.
 *
 * <p>A session is not suitable here. It gives up its lease after one TTL without a response,
 * whereas a store that recovers from an outage resets every lease to its full TTL.
 */
final class NodeLease {
  private final Leases leases;
  private final Duration ttl;
  private final SerialExecutor executor;
  private final Runnable onGone;

  private @Nullable CompletableFuture<Lease> current;

  NodeLease(Leases leases, Duration ttl, SerialExecutor executor, Runnable onGone) {
    this.leases = leases;
    this.ttl = ttl;
    this.executor = executor;
    this.onGone = onGone;
  }

  /** Returns the lease, granting one if there is none. */
  CompletableFuture<Lease> get() {
    if (current == null || current.isCompletedExceptionally()) {
      CompletableFuture<Lease> granting = leases.grant(ttl);
      current = granting;
      var _ = granting.thenAccept(lease -> scheduleRenewal(granting, lease));
    }
    return current;
  }

  /**
   * Drops the current lease if a failed call shows that the lease is gone or the client is closed.
   */
  void onFailure(CompletableFuture<Lease> used, @Nullable Throwable failure) {
    if (isCurrent(used) && VertxFutures.isReason(failure, Reason.NOT_FOUND)) {
      current = null;
      onGone.run();
    } else if (VertxFutures.isReason(failure, Reason.CLOSED)) {
      current = null;
    }
  }

  /**
   * Revokes the lease, which deletes its keys. Never fails, because a lease that cannot be revoked
   * will expire.
   */
  CompletableFuture<Void> revoke() {
    CompletableFuture<Lease> last = current;
    current = null;
    return last == null
        ? CompletableFuture.completedFuture(null)
        : last.thenCompose(lease -> leases.revoke(lease.id())).exceptionally(failure -> null);
  }

  @SuppressWarnings("ReferenceEquality") // Each grant has its own future.
  private boolean isCurrent(CompletableFuture<Lease> lease) {
    return lease == current;
  }

  /** A renewal does not wait for the previous one, which may be stuck on a partitioned member. */
  private void scheduleRenewal(CompletableFuture<Lease> granted, Lease lease) {
    executor.schedule(
        lease.ttl().dividedBy(4),
        () -> {
          if (isCurrent(granted)) {
            scheduleRenewal(granted, lease);
            VertxFutures.relay(
                leases.renew(lease.id()),
                executor,
                (renewed, failure) -> onFailure(granted, failure));
          }
        });
  }
}
