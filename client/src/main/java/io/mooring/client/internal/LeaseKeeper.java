package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Grants, renews and revokes leases in ways that are safe to retry, and owns the leases of a
 * client's sessions. Public methods may be called on any thread, and their futures complete on the
 * event loop.
 */
public final class LeaseKeeper {

  /** A lazy holder, because seeding the generator is slow. */
  private static final class Ids {
    static final SecureRandom RANDOM = new SecureRandom();
  }

  public record Granted(long id, long ttlSeconds) {}

  final Transport transport;
  private final Set<SessionLease> sessionLeases = new HashSet<>();
  private final Set<CompletableFuture<?>> pendingRevokes =
      Collections.newSetFromMap(new IdentityHashMap<>());
  private @Nullable CompletableFuture<SessionLease> shared;

  public LeaseKeeper(Transport transport) {
    this.transport = transport;
    // A restore brings back keys that a session deleted, and drops keys that it put.
    transport.restoreDetector.addReplacementListener(
        () -> List.copyOf(sessionLeases).forEach(SessionLease::markLostNow));
    transport.addCloseHook(() -> {
      List.copyOf(sessionLeases).forEach(SessionLease::closeNow);
      return CompletableFuture.allOf(
          new ArrayList<>(pendingRevokes).toArray(CompletableFuture<?>[]::new));
    });
  }

  /**
   * Grants a lease. The client chooses the ID, so a retry cannot create a second lease.
   *
   * @param caller see {@link Call#onBehalfOf}
   */
  public CompletableFuture<Granted> grant(long ttlSeconds, @Nullable CompletableFuture<?> caller) {
    long id = Ids.RANDOM.nextLong(1, Long.MAX_VALUE);
    LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build();
    return onLoop(() -> {
      // Treat this as a read: a lease whose ID nobody learned has no visible effect, and simply
      // expires.
      var call =
          new Call<>(Rpc.LEASE_GRANT.as(Rpc.Kind.READ), request, it -> new Granted(id, it.getTTL()))
              .resendAfter(transport.settings.failoverTimeoutNs)
              .onBehalfOf(caller);
      return transport
          .callInternal(call)
          .exceptionallyCompose(error ->
              StatusException.is(error, EtcdError.LEASE_EXISTS)
                  ? transport
                      .callInternal(renewal(id).withDeadline(call.deadlineNs))
                      .thenApply(renewed -> grantedEarlier(id, renewed))
                  : CompletableFuture.failedFuture(error));
    });
  }

  private static Granted grantedEarlier(long id, LeaseKeepAliveResponse renewed) {
    if (renewed.getTTL() <= 0) {
      throw new MooringException(Reason.UNAVAILABLE, "the lease expired before it was confirmed");
    }
    return new Granted(id, renewed.getTTL());
  }

  /**
   * Returns a single renewal on its own stream, so that it is retried like any other call. A TTL of
   * 0 in the response means that the lease does not exist.
   */
  public static Call<?, ?, LeaseKeepAliveResponse> renewal(long id) {
    return Call.of(Rpc.LEASE_KEEP_ALIVE, LeaseKeepAliveRequest.newBuilder().setID(id).build());
  }

  /** Revokes a lease. Also succeeds if the lease does not exist. */
  public CompletableFuture<Void> revoke(long id, CompletableFuture<?> caller) {
    return onLoop(() -> revokeNow(id, caller));
  }

  @SuppressWarnings("CollectionUndefinedEquality") // the set compares by identity
  CompletableFuture<Void> revokeNow(long id, @Nullable CompletableFuture<?> caller) {
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
    CompletableFuture<Void> revoked =
        transport
            .callInternal(
                Call.withoutResult(Rpc.LEASE_REVOKE, request)
                    .resendAfter(transport.settings.failoverTimeoutNs)
                    .onBehalfOf(caller))
            .exceptionallyCompose(error ->
                StatusException.is(error, EtcdError.LEASE_NOT_FOUND)
                    ? CompletableFuture.completedFuture(null)
                    : CompletableFuture.failedFuture(error));
    pendingRevokes.add(revoked);
    var _ = revoked.whenComplete((nothing, error) -> pendingRevokes.remove(revoked));
    return revoked;
  }

  /** Grants a lease and renews it until it is lost or closed. */
  public CompletableFuture<SessionLease> open(long ttlSeconds) {
    long sentNs = System.nanoTime();
    return grant(ttlSeconds, null)
        .thenComposeAsync(granted -> startKeepAlive(granted, sentNs), transport.loop::run);
  }

  private CompletableFuture<SessionLease> startKeepAlive(Granted granted, long sentNs) {
    if (transport.isClosing()) {
      var _ = revokeNow(granted.id, null);
      return CompletableFuture.failedFuture(Transport.closedError());
    }
    long nowNs = System.nanoTime();
    if (nowNs - sentNs > SessionLease.renewalPeriodNs(granted.ttlSeconds)) {
      // The grant was slow, so renew first. Otherwise the session would start close to expiry.
      return transport
          .callInternal(renewal(granted.id))
          .thenCompose(renewed ->
              renewed.getTTL() > 0
                      && System.nanoTime() - nowNs
                          < 3 * SessionLease.renewalPeriodNs(granted.ttlSeconds)
                  ? CompletableFuture.completedFuture(adopt(granted, nowNs))
                  : CompletableFuture.failedFuture(
                      new MooringException(
                          Reason.UNAVAILABLE,
                          "the cluster's response time exceeds the lease TTL")));
    }
    return CompletableFuture.completedFuture(adopt(granted, sentNs));
  }

  private SessionLease adopt(Granted granted, long sentNs) {
    SessionLease lease = new SessionLease(this, granted.id, granted.ttlSeconds, sentNs);
    sessionLeases.add(lease);
    transport.stats.sessions.set(sessionLeases.size());
    lease.step();
    if (transport.isClosing()) {
      lease.closeNow();
    }
    return lease;
  }

  void forget(SessionLease lease) {
    sessionLeases.remove(lease);
    transport.stats.sessions.set(sessionLeases.size());
  }

  /** Returns the shared session's lease, opening a new one if it has ended. */
  public CompletableFuture<SessionLease> shared() {
    return onLoop(this::sharedNow);
  }

  CompletableFuture<SessionLease> sharedNow() {
    if (shared == null
        || shared.isCompletedExceptionally()
        || (shared.isDone() && shared.join().state().isFinal())) {
      shared = open(transport.settings.sessionTtlSeconds);
    }
    return shared;
  }

  private <T extends @Nullable Object> CompletableFuture<T> onLoop(
      Supplier<CompletableFuture<T>> step) {
    CompletableFuture<CompletableFuture<T>> stepResult = new CompletableFuture<>();
    if (!transport.tryAcquireCallPermit()) {
      return CompletableFuture.failedFuture(transport.overloadedError());
    }
    if (!transport.loop.execute(() -> stepResult.complete(step.get()))) {
      stepResult.completeExceptionally(Transport.closedError());
    }
    return stepResult
        .thenCompose(result -> result)
        .whenComplete((result, error) -> transport.releaseCallPermit());
  }
}
