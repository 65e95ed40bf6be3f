package io.mooring.client;

import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.LeaseKeeper;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Settings;
import io.mooring.client.internal.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The calls for leases that nobody renews in the background; for that there is {@link Session}. */
public final class Leases {

  private final Transport transport;
  private final LeaseKeeper keeper;

  Leases(Transport transport, LeaseKeeper keeper) {
    this.transport = transport;
    this.keeper = keeper;
  }

  /**
   * Grants a lease. If that fails or is cancelled, an unused one may be left to expire.
   *
   * @param ttl rounded up to whole seconds
   */
  public CompletableFuture<Lease> grant(Duration ttl) {
    return transport.start(
        caller ->
            keeper
                .grant(Settings.seconds("the TTL", ttl), caller)
                .thenApply(it -> new Lease(it.id(), it.ttlSeconds(), it.ttlSeconds(), List.of())));
  }

  /** Gives a lease its whole TTL again. Fails with {@code NOT_FOUND} if it has ended. */
  public CompletableFuture<Lease> renew(long id) {
    return transport.call(
        LeaseKeeper.renewal(id)
            .map(
                renewed -> {
                  if (renewed.getTTL() <= 0) {
                    throw new MooringException(
                        MooringException.Reason.NOT_FOUND,
                        "lease " + Long.toHexString(id) + " does not exist");
                  }
                  return new Lease(id, renewed.getTTL(), renewed.getTTL(), List.of());
                }));
  }

  /** Ends a lease and deletes its keys. It is no error if the lease has ended already. */
  public CompletableFuture<Void> revoke(long id) {
    return transport.start(caller -> keeper.revoke(id, caller));
  }

  /** Looks a lease up; empty if it has ended. */
  public CompletableFuture<Optional<Lease>> get(long id) {
    return timeToLive(id, false);
  }

  /** Looks a lease up, with its keys; empty if it has ended. */
  public CompletableFuture<Optional<Lease>> getWithKeys(long id) {
    return timeToLive(id, true);
  }

  /** Returns the ids of all leases. */
  public CompletableFuture<List<Long>> list() {
    return transport.call(
        new Call<>(
            Rpc.LEASE_LEASES,
            LeaseLeasesRequest.getDefaultInstance(),
            all -> all.getLeasesList().stream().map(LeaseStatus::getID).toList()));
  }

  private CompletableFuture<Optional<Lease>> timeToLive(long id, boolean keys) {
    LeaseTimeToLiveRequest request =
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build();
    return transport.call(new Call<>(Rpc.LEASE_TIME_TO_LIVE, request, Leases::lease));
  }

  private static Optional<Lease> lease(LeaseTimeToLiveResponse found) {
    List<Bytes> keys = found.getKeysList().stream().map(Bytes::new).sorted().toList();
    return found.getTTL() < 0
        ? Optional.empty()
        : Optional.of(new Lease(found.getID(), found.getGrantedTTL(), found.getTTL(), keys));
  }
}
