package io.mooring.cli.importing;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.LeaseStatus;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.base.StartException;
import io.mooring.net.client.MemberConnection;
import io.vertx.core.Future;
import io.vertx.grpc.client.GrpcClientRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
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

  private static final long RENEWAL_CHECK_MS = 300;
  private static final long ROUND_LIMIT_SECONDS = 3;
  private static final long CALL_LIMIT_SECONDS = 20;

  /** TTL of a lease that has already ended at the source, while its keys still arrive. */
  private static final long ENDED_TTL_SECONDS = 60;

  private final MemberConnection source;
  private final MemberConnection target;

  /** The time of the next renewal, by lease. The event loop of the target renews them. */
  private final Map<Long, Long> renewAtNs = new ConcurrentHashMap<>();

  /** Whether a round of renewals has yet to end; only for the event loop. */
  private boolean renewing;

  private volatile @Nullable Long expired;

  ImportedLeases(MemberConnection source, MemberConnection target) {
    this.source = source;
    this.target = target;
    target.every(RENEWAL_CHECK_MS, this::renew);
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

  /** Sends all renewals that are due in one stream. What fails is due again in the next round. */
  private void renew() {
    long nowNs = System.nanoTime();
    List<Long> due =
        renewAtNs.entrySet().stream()
            .filter(entry -> entry.getValue() - nowNs <= 0)
            .map(Map.Entry::getKey)
            .toList();
    if (renewing || due.isEmpty()) {
      return;
    }
    renewing = true;
    target
        .client()
        .request(
            target.target(), "Lease", "LeaseKeepAlive", LeaseKeepAliveResponse.getDefaultInstance())
        .compose(call -> renew(call, due))
        .timeout(ROUND_LIMIT_SECONDS, TimeUnit.SECONDS)
        .onComplete(ended -> renewing = false);
  }

  private Future<Void> renew(
      GrpcClientRequest<Message, LeaseKeepAliveResponse> call, List<Long> due) {
    due.forEach(id -> call.write(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
    call.end();
    return call.response()
        .compose(
            response -> {
              response.handler(this::renewed);
              return response.end();
            });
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
        "lease %x has expired at the target, since it was not renewed in time. %s"
            .formatted(id, ImportCommand.BEGIN_AGAIN));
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
      call(target, "LeaseGrant", grant, LeaseGrantResponse.getDefaultInstance());
      renewAtNs.put(id, System.nanoTime());
    }
  }

  /** Grants and revokes what the source has granted and revoked meanwhile. */
  void match() {
    Set<Long> wanted = ids(source);
    wanted.forEach(this::need);
    for (long id : renewAtNs.keySet()) {
      // The deletes of its keys may still have to arrive.
      if (!wanted.contains(id) && timeToLive(target, id, true).getKeysCount() == 0) {
        renewAtNs.remove(id);
        LeaseRevokeRequest revoke = LeaseRevokeRequest.newBuilder().setID(id).build();
        call(target, "LeaseRevoke", revoke, LeaseRevokeResponse.getDefaultInstance());
      }
    }
  }

  private static Set<Long> ids(MemberConnection member) {
    return call(
            member,
            "LeaseLeases",
            LeaseLeasesRequest.getDefaultInstance(),
            LeaseLeasesResponse.getDefaultInstance())
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toSet());
  }

  private static LeaseTimeToLiveResponse timeToLive(
      MemberConnection member, long id, boolean keys) {
    return call(
        member,
        "LeaseTimeToLive",
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(keys).build(),
        LeaseTimeToLiveResponse.getDefaultInstance());
  }

  private static <R extends Message> R call(
      MemberConnection member, String method, Message request, R reply) {
    return member.call("Lease", method, request, reply, CALL_LIMIT_SECONDS);
  }
}
