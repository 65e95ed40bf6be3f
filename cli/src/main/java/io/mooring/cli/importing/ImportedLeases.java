package io.mooring.cli.importing;

import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.base.StartException;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Stream;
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
 * The leases of a store that follows another one. None of them may expire there: the end of a lease
 * deletes keys, and the store that is followed decides when this happens. So all of them are
 * renewed, and revoked when they have ended at the source and have no keys any more.
 *
 * <p>A watch does not show leases. They are read when a key needs one, and all of them from time to
 * time.
 */
final class ImportedLeases {

  private static final long RENEWAL_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(300);
  private static final long ROUND_LIMIT_SECONDS = 3;

  /** TTL of a lease that has already ended at the source, while its keys still arrive. */
  private static final long ENDED_TTL_SECONDS = 60;

  private final RemoteCluster source;
  private final RemoteCluster target;

  /** The time of the next renewal, by lease. Threads of the target's client renew them. */
  private final Map<Long, Long> renewAtNs = new ConcurrentHashMap<>();

  private volatile @Nullable Long expired;

  ImportedLeases(RemoteCluster source, RemoteCluster target) {
    this.source = source;
    this.target = target;
    renewLater();
  }

  /**
   * Begins to renew the leases that the target has, after each new connection to it.
   *
   * @throws StartException when one has expired meanwhile
   */
  void resume() {
    check();
    Set<Long> found = ids(target);
    for (long id : renewAtNs.keySet()) {
      if (!found.contains(id)) {
        throw expired(id);
      }
    }
    found.forEach(id -> renewAtNs.put(id, System.nanoTime()));
  }

  /** The rounds end with the client of the target. */
  private void renewLater() {
    target.transport().schedule(RENEWAL_CHECK_NS, this::renew);
  }

  /** Sends all renewals that are due in one stream. What fails is due again in the next round. */
  private void renew() {
    long nowNs = System.nanoTime();
    List<Long> due =
        renewAtNs.entrySet().stream()
            .filter(entry -> entry.getValue() - nowNs <= 0)
            .map(Map.Entry::getKey)
            .toList();
    if (due.isEmpty()) {
      renewLater();
      return;
    }
    Round round = new Round(due.size());
    var stream = target.transport().stream(Rpc.LEASE_KEEP_ALIVE, round);
    due.forEach(id -> stream.send(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
    var unused =
        round
            .ended
            .completeOnTimeout(false, ROUND_LIMIT_SECONDS, TimeUnit.SECONDS)
            .thenRun(
                () -> {
                  stream.cancel();
                  renewLater();
                });
  }

  /** Takes the answers to the renewals of one stream, on the client's event loop. */
  private final class Round implements Stream.Observer<LeaseKeepAliveResponse> {

    final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private int unanswered;

    Round(int renewals) {
      unanswered = renewals;
    }

    @Override
    public void onMessage(LeaseKeepAliveResponse response) {
      renewed(response);
      if (--unanswered == 0) {
        ended.complete(true);
      }
    }

    @Override
    public void onEnd(@Nullable MooringException error) {
      ended.complete(false);
    }
  }

  private void renewed(LeaseKeepAliveResponse response) {
    long id = response.getID();
    if (response.getTTL() > 0) {
      // Three renewals in each TTL, so one may be late.
      long nextNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(response.getTTL()) / 3;
      renewAtNs.computeIfPresent(id, (same, old) -> nextNs);
    } else if (renewAtNs.remove(id) != null) {
      expired = id;
    }
  }

  /**
   * Fails if a lease has expired at the target.
   *
   * @throws StartException names the lease
   */
  void check() {
    Long id = expired;
    if (id != null) {
      throw expired(id);
    }
  }

  private static StartException expired(long id) {
    return new StartException(
        String.format(
            Locale.ROOT,
            "lease %x expired on the target because it was not renewed in time. %s",
            id,
            ImportCommand.BEGIN_AGAIN));
  }

  /** Grants the lease of a key that is about to be written; 0 is none. */
  void need(long id) {
    if (id != 0 && !renewAtNs.containsKey(id)) {
      long ttl = timeToLive(source, id, false).getGrantedTTL();
      LeaseGrantRequest grant =
          LeaseGrantRequest.newBuilder()
              .setID(id)
              .setTTL(ttl > 0 ? ttl : ENDED_TTL_SECONDS)
              .build();
      target.call(Rpc.LEASE_GRANT, grant);
      renewAtNs.put(id, System.nanoTime());
    }
  }

  /** Grants and revokes what the source has granted and revoked meanwhile. */
  void match() {
    Set<Long> wanted = ids(source);
    wanted.forEach(this::need);
    for (long id : List.copyOf(renewAtNs.keySet())) {
      // The deletes of its keys may still have to arrive.
      if (!wanted.contains(id) && timeToLive(target, id, true).getKeysCount() == 0) {
        renewAtNs.remove(id);
        target.await(target.client().leases().revoke(id));
      }
    }
  }

  private static Set<Long> ids(RemoteCluster cluster) {
    return Set.copyOf(cluster.await(cluster.client().leases().list()));
  }

  private static LeaseTimeToLiveResponse timeToLive(RemoteCluster cluster, long id, boolean keys) {
    return cluster.call(
        Rpc.LEASE_TIME_TO_LIVE,
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build());
  }
}
