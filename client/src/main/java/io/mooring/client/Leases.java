package io.mooring.client;

import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.ClientSettings;
import io.mooring.client.internal.LeaseKeeper;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Manages leases that are not renewed automatically. For automatic renewal, use a {@link Session}.
 */
public final class Leases {

  private final Transport transport;
  private final LeaseKeeper keeper;

  Leases(Transport transport, LeaseKeeper keeper) {
    this.transport = transport;
    this.keeper = keeper;
  }

  /**
   * Grants a lease. If the call fails or is canceled, it may leave behind an unused lease, which
   * then expires.
   *
   * @param ttl the time to live, rounded up to whole seconds
   */
  public CompletableFuture<Lease> grant(Duration ttl) {
    return transport.start(caller ->
        keeper
            .grant(ClientSettings.seconds("the TTL", ttl), caller)
            .thenApply(it -> new Lease(it.id(), it.ttlSeconds(), it.ttlSeconds(), List.of())));
  }

  /**
   * Resets a lease to its full TTL. Fails with {@code NOT_FOUND} if the lease has expired or been
   * revoked.
   */
  public CompletableFuture<Lease> renew(long id) {
    return transport.call(
        LeaseKeeper.renewal(id)
            .map(renewed -> {
              if (renewed.getTTL() <= 0) {
                throw new MooringException(
                    MooringException.Reason.NOT_FOUND,
                    "lease " + Long.toHexString(id) + " does not exist");
              }
              return new Lease(id, renewed.getTTL(), renewed.getTTL(), List.of());
            }));
  }

  /** Revokes a lease and deletes its keys. Also succeeds if the lease no longer exists. */
  public CompletableFuture<Void> revoke(long id) {
    return transport.start(caller -> keeper.revoke(id, caller));
  }

  /** Looks up a lease. The result is empty if the lease has expired or been revoked. */
  public CompletableFuture<Optional<Lease>> get(long id) {
    return timeToLive(id, false);
  }

  /**
   * Looks up a lease and its attached keys. The result is empty if the lease has expired or been
   * revoked.
   */
  public CompletableFuture<Optional<Lease>> getWithKeys(long id) {
    return timeToLive(id, true);
  }

  /** Returns the IDs of all leases. */
  public CompletableFuture<List<Long>> list() {
    return transport.call(
        new Call<>(
            Rpc.LEASE_LEASES,
            LeaseLeasesRequest.getDefaultInstance(),
            all -> all.getLeasesList().stream().map(LeaseStatus::getID).toList()));
  }

  private CompletableFuture<Optional<Lease>> timeToLive(long id, boolean withKeys) {
    LeaseTimeToLiveRequest request =
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(withKeys).build();
    return transport.call(new Call<>(Rpc.LEASE_TIME_TO_LIVE, request, Leases::toLease));
  }

  private static Optional<Lease> toLease(LeaseTimeToLiveResponse found) {
    List<Bytes> keys = found.getKeysList().stream().map(Bytes::new).sorted().toList();
    return found.getTTL() < 0
        ? Optional.empty()
        : Optional.of(new Lease(found.getID(), found.getGrantedTTL(), found.getTTL(), keys));
  }
}
