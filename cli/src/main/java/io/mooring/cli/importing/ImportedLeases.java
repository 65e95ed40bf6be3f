package io.mooring.cli.importing;

import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.base.StartupException;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.StreamingCall;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Mirrors the source's leases on the target. A lease must never expire on the target, because
 * expiry deletes keys, and only the source may decide when they are deleted. All leases are
 * therefore renewed, and each is revoked only once it is gone from the source and has no keys left.
 *
 * <p>Watches do not report leases, so a lease is fetched when a key first needs it, and the full
 * list is reconciled periodically.
 */
final class ImportedLeases {

  private static final long RENEWAL_CHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final long ROUND_TIMEOUT_SECONDS = 3;

  /**
   * The TTL for a lease that is already gone from the source while its keys are still being
   * replayed.
   */
  private static final long FALLBACK_TTL_SECONDS = 60;

  private final RemoteCluster source;
  private final RemoteCluster target;

  /** The next renewal time by lease ID. Renewals run on the threads of the target's client. */
  private final Map<Long, Long> renewAtNs = new ConcurrentHashMap<>();

  private volatile @Nullable Long expiredLeaseId;

  ImportedLeases(RemoteCluster source, RemoteCluster target) {
    this.source = source;
    this.target = target;
    scheduleRenewal();
  }

  /**
   * Starts renewing the target's existing leases. Called after each connection to the target.
   *
   * @throws StartupException if a lease has expired in the meantime
   */
  void resume() {
    checkNoneExpired();
    Set<Long> targetIds = listLeaseIds(target);
    for (long id : renewAtNs.keySet()) {
      if (!targetIds.contains(id)) {
        throw leaseExpiredError(id);
      }
    }
    targetIds.forEach(id -> renewAtNs.put(id, System.nanoTime()));
  }

  /** Schedules the next renewal round. The rounds stop when the target's client is closed. */
  private void scheduleRenewal() {
    target.transport().schedule(RENEWAL_CHECK_INTERVAL_NS, this::renew);
  }

  /** Sends all due renewals on one stream. Failed renewals are retried in the next round. */
  private void renew() {
    long nowNs = System.nanoTime();
    List<Long> due =
        renewAtNs.entrySet().stream()
            .filter(entry -> entry.getValue() - nowNs <= 0)
            .map(Map.Entry::getKey)
            .toList();
    if (due.isEmpty()) {
      scheduleRenewal();
      return;
    }
    Round round = new Round(due.size());
    var stream = target.transport().stream(Rpc.LEASE_KEEP_ALIVE, round);
    due.forEach(id -> stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
    var _ =
        round
            .completed
            .completeOnTimeout(false, ROUND_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .thenRun(() -> {
              stream.cancel();
              scheduleRenewal();
            });
  }

  /** Receives the responses for one renewal round, on the client's event loop. */
  private final class Round implements StreamingCall.Observer<LeaseKeepAliveResponse> {

    final CompletableFuture<Boolean> completed = new CompletableFuture<>();
    private int pending;

    Round(int renewals) {
      pending = renewals;
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse response) {
      onRenewed(response);
      if (--pending == 0) {
        completed.complete(true);
      }
    }

    @Override
    public void onEnd(@Nullable MooringException error) {
      completed.complete(false);
    }
  }

  private void onRenewed(LeaseKeepAliveResponse response) {
    long id = response.getID();
    if (response.getTTL() > 0) {
      // Renew three times per TTL, so that one late renewal does no harm.
      long nextNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(response.getTTL()) / 3;
      renewAtNs.computeIfPresent(id, (same, old) -> nextNs);
    } else if (renewAtNs.remove(id) != null) {
      expiredLeaseId = id;
    }
  }

  /**
   * Checks that no lease has expired on the target.
   *
   * @throws StartupException with the ID of the expired lease
   */
  void checkNoneExpired() {
    Long id = expiredLeaseId;
    if (id != null) {
      throw leaseExpiredError(id);
    }
  }

  private static StartupException leaseExpiredError(long id) {
    return new StartupException(
        String.format(
            Locale.ROOT,
            "lease %x expired on the target because it was not renewed in time. %s",
            id,
            ImportCommand.START_OVER));
  }

  /**
   * Ensures that the target has the lease of a key that is about to be written. 0 means no lease.
   */
  void ensureGranted(long id) {
    if (id != 0 && !renewAtNs.containsKey(id)) {
      long ttl = timeToLive(source, id, false).getGrantedTTL();
      LeaseGrantRequest grant =
          LeaseGrantRequest.newBuilder()
              .setID(id)
              .setTTL(ttl > 0 ? ttl : FALLBACK_TTL_SECONDS)
              .build();
      target.call(Rpc.LEASE_GRANT, grant);
      renewAtNs.put(id, System.nanoTime());
    }
  }

  /** Grants and revokes leases on the target to match the source. */
  void reconcile() {
    Set<Long> sourceIds = listLeaseIds(source);
    sourceIds.forEach(this::ensureGranted);
    for (long id : List.copyOf(renewAtNs.keySet())) {
      // Keep a lease that still has keys, because their deletions may not have been replayed yet.
      if (!sourceIds.contains(id) && timeToLive(target, id, true).getKeysCount() == 0) {
        renewAtNs.remove(id);
        target.await(target.client().leases().revoke(id));
      }
    }
  }

  private static Set<Long> listLeaseIds(RemoteCluster cluster) {
    return Set.copyOf(cluster.await(cluster.client().leases().list()));
  }

  private static LeaseTimeToLiveResponse timeToLive(
      RemoteCluster cluster, long id, boolean withKeys) {
    return cluster.call(
        Rpc.LEASE_TIME_TO_LIVE,
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(withKeys).build());
  }
}
