package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.machine.lease.Lease;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.ReplyStream;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the lease requests of all simulated clients, records the responses, and checks that no
 * lease gets less time than a response guaranteed. The checks use the simulator's clock and allow
 * for the members' clock drift.
 */
final class LeaseHistory {

  private static final long CHECK_INTERVAL_NS = 200 * Settings.MS;

  private final World world;
  private final List<GrantedLease> leases = new ArrayList<>();
  private long nextId = 1_000;

  /**
   * A grant or renewal that received a response.
   *
   * @param isLocal whether a delegate served it without asking the leader
   */
  private record Renewal(long sentNs, long ttlSeconds, boolean isLocal) {}

  LeaseHistory(World world) {
    this.world = world;
  }

  /** Starts periodically checking the lease checkpoints that leaders replicate. */
  void start() {
    leases.forEach(GrantedLease::checkReplicatedTtl);
    world.transport.loop.timer(CHECK_INTERVAL_NS, this::start);
  }

  /** Requests a lease from a random member. Calls {@code granted} only on a successful response. */
  void grant(long ttlSeconds, Consumer<GrantedLease> granted) {
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setID(nextId++).setTTL(ttlSeconds).build();
    long sentNs = world.nowNs();
    world.transport.call(
        world.anyServer(),
        (incarnation, context) -> incarnation.leaseService.grant(context, request),
        LeaseGrantResponse.parser(),
        response -> {
          if (response.ok()) {
            GrantedLease lease = new GrantedLease(request.getID());
            leases.add(lease);
            lease.recordRenewal(new Renewal(sentNs, response.get().getTTL(), false));
            granted.accept(lease);
          }
        });
  }

  /** Returns whether all leases have expired or been revoked. */
  boolean allEnded() {
    return leases.stream().allMatch(lease -> lease.endedNs() != null);
  }

  /**
   * Checks each expired or revoked lease against its renewals: no renewal succeeded after the lease
   * was gone, and the lease did not expire early.
   *
   * @return the number of expired leases
   */
  long checkEndedLeases() {
    long expired = 0;
    for (GrantedLease lease : leases) {
      Long endedNs = lease.endedNs();
      if (endedNs != null) {
        expired += lease.revoked ? 0 : 1;
        lease.renewals.forEach(renewal -> lease.checkEnd(renewal, endedNs));
      }
    }
    return expired;
  }

  /**
   * Returns the earliest time at which a lease may expire, given its acknowledged grant and
   * renewals; 0 if there were none.
   */
  long earliestEndNs(long leaseId) {
    return leases.stream()
        .filter(lease -> lease.id == leaseId)
        .mapToLong(lease -> lease.guaranteedUntilNs)
        .findFirst()
        .orElse(0);
  }

  /**
   * Returns the earliest time at which a lease may expire after a renewal, assuming the fastest
   * clock.
   */
  private long guaranteedUntilNs(Renewal renewal) {
    long ttlNs = renewal.ttlSeconds * Settings.SECOND;
    return renewal.sentNs + ttlNs - ttlNs / 1_000_000 * world.settings.driftPpm();
  }

  /** A lease whose grant has been acknowledged. */
  final class GrantedLease {

    final long id;
    private final List<Renewal> renewals = new ArrayList<>();
    private final LocalRenewalCheck localRenewals;
    private long guaranteedUntilNs;
    private int attached;
    private boolean revoked;

    private GrantedLease(long id) {
      this.id = id;
      this.localRenewals = new LocalRenewalCheck(world, id);
    }

    /** Returns when the lease expired or was revoked, or null if it still exists. */
    @Nullable Long endedNs() {
      return world.reference.leaseEndedNs(id);
    }

    /** Returns when the last acknowledged renewal was sent; 0 if the lease was never renewed. */
    long lastRenewedNs() {
      return renewals.size() > 1 ? renewals.getLast().sentNs : 0;
    }

    /** Returns whether the last acknowledged renewal was served by a delegate. */
    boolean wasRenewedLocally() {
      return renewals.getLast().isLocal;
    }

    /** Returns the key with which this lease would own a lock. */
    String lockKey() {
      return "lock/" + Long.toHexString(id);
    }

    void attach(String key) {
      attach(world.anyServer(), key, () -> {});
    }

    /** Attaches a key, and calls {@code done} regardless of the outcome. */
    void attach(SimulatedMember through, String key, Runnable done) {
      PutRequest request =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8(key))
              .setValue(ByteString.copyFromUtf8("held by " + id + "/" + attached++))
              .setLease(id)
              .build();
      world.transport.call(
          through,
          (incarnation, context) ->
              incarnation
                  .kv
                  .put(context, request)
                  .onSuccess(reply -> {
                    if (!localRenewals.isRegistration(key)) {
                      localRenewals.onRuledOut(incarnation);
                    }
                  }),
          PutResponse.parser(),
          response -> done.run());
    }

    void renew(SimulatedMember member) {
      long sentNs = world.nowNs();
      AtomicBoolean isLocal = new AtomicBoolean();
      world.transport.call(
          member,
          (incarnation, context) -> {
            OneReply reply = new OneReply();
            incarnation
                .leaseService
                .keepAlive(context, reply)
                .onRequest(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            isLocal.set(reply.promise.future().succeeded()); // the leader takes at least one task
            if (isLocal.get()) {
              onLocalRenewal(incarnation);
            }
            return reply.promise.future().onSuccess(done -> localRenewals.onRenewed(incarnation));
          },
          LeaseKeepAliveResponse.parser(),
          response -> {
            if (response.ok() && response.get().getTTL() > 0) {
              recordRenewal(new Renewal(sentNs, response.get().getTTL(), isLocal.get()));
            }
          });
    }

    private void onLocalRenewal(Incarnation process) {
      SimulatedMember member = process.member;
      world.trace.recordDetail("member %d renews lease %d itself", member.id, id);
      boolean leads = process.raft.status().leaderId() == member.id;
      world.count(
          "local renewal on a " + (member.isReplica() ? "replica" : leads ? "leader" : "follower"));
      if (process.flaw == Flaw.NONE) {
        localRenewals.check(process);
      }
      world.injector.onLocalRenewal(process);
    }

    /** Revokes the lease, and calls {@code done} regardless of the outcome. */
    void revoke(Runnable done) {
      revoke(world.anyServer(), done);
    }

    void revoke(SimulatedMember through, Runnable done) {
      revoked = true;
      LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(id).build();
      world.transport.call(
          through,
          (incarnation, context) ->
              incarnation
                  .leaseService
                  .revoke(context, request)
                  .onSuccess(reply -> localRenewals.onRuledOut(incarnation)),
          LeaseRevokeResponse.parser(),
          response -> done.run());
    }

    /** Retries revoking the lease until it is gone. */
    void revokeWithRetries() {
      if (endedNs() == null) {
        revoke(() -> world.transport.loop.timer(100 * Settings.MS, this::revokeWithRetries));
      }
    }

    private void recordRenewal(Renewal renewal) {
      renewals.add(renewal);
      guaranteedUntilNs = Math.max(guaranteedUntilNs, guaranteedUntilNs(renewal));
      checkReplicatedTtl();
    }

    /**
     * Checks that the replicated TTL covers the guaranteed time. Any member could become the leader
     * now, and would restart the lease from that TTL. A TTL that is too short is therefore a bug
     * long before the lease expires, even if the leader never changes.
     */
    private void checkReplicatedTtl() {
      Lease stored = world.reference.lease(id);
      if (stored != null) {
        long missingNs =
            guaranteedUntilNs - world.nowNs() - stored.effectiveSeconds() * Settings.SECOND;
        that(
            missingNs <= 0,
            () ->
                "P18 a new leader would end %s %s ms before its last answered renewal allows"
                    .formatted(stored, missingNs / Settings.MS));
      }
    }

    private void checkEnd(Renewal renewal, long endedNs) {
      long livedNs = endedNs - renewal.sentNs;
      // A local renewal may be stale, within the limits that LocalRenewalCheck enforces.
      that(
          livedNs >= 0 || renewal.isLocal,
          () -> "P20 lease " + id + " was renewed after its end: " + renewal);
      that(
          revoked || endedNs >= guaranteedUntilNs(renewal),
          () -> "P18 lease " + id + " lived " + livedNs + " ns after " + renewal);
    }
  }

  /** A stream that closes after its first response. */
  private static final class OneReply implements ReplyStream {
    final Promise<ReplyBuffer> promise = Promise.promise();

    @Override
    public void send(ReplyBuffer reply) {
      if (!promise.tryComplete(reply)) {
        reply.close();
      }
    }

    @Override
    public void fail(Throwable cause) {
      promise.tryFail(cause);
    }

    @Override
    public void fail(WireError error) {
      promise.tryFail(error.exception());
    }

    @Override
    public void end() {
      promise.tryFail(EtcdError.TIMEOUT.exception());
    }

    @Override
    public boolean isClosed() {
      return promise.future().isComplete();
    }

    @Override
    public boolean isFull() {
      return false;
    }

    @Override
    public void onDrain(Runnable action) {}

    @Override
    public void onClose(Runnable action) {}

    @Override
    public void pauseRequests() {}

    @Override
    public void resumeRequests() {}
  }
}
