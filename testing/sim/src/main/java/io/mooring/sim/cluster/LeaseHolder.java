package io.mooring.sim.cluster;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.raft.core.EntryId;
import io.mooring.sim.KeySpace;
import io.mooring.sim.cluster.LeaseHistory.GrantedLease;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A client that uses short leases. It grants a lease, attaches keys, renews the lease for a while,
 * and then revokes it or lets it expire.
 */
final class LeaseHolder {

  private static final int TTL_SECONDS = 3;

  /**
   * A key prefix that is longer than both LMDB's key size limit and a disk sector. The keys differ
   * only after it.
   */
  private static final String PREFIX = "held/" + "-".repeat(1_100);

  private final World world;
  private final SplittableRandom random;
  private boolean stopped;

  LeaseHolder(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  void start() {
    world.transport.loop.timer(
        random.nextLong(2 * Settings.SECOND),
        () -> {
          if (!stopped) {
            world.leases.grant(TTL_SECONDS, this::use);
            start();
          }
        });
  }

  void stop() {
    stopped = true;
  }

  private void use(GrantedLease lease) {
    for (int key = random.nextInt(3); key >= 0; key--) {
      lease.attach(PREFIX + lease.id + "/" + key);
    }
    lease.renew(world.anyServer()); // the leader may not have applied the grant yet
    if (random.nextInt(4) == 0) {
      world.transport.loop.timer(300 * Settings.MS, () -> deleteAllKeys(() -> revoke(lease)));
    } else {
      scheduleRenewals(lease, random.nextInt(8));
    }
  }

  private void revoke(GrantedLease lease) {
    lease.revoke(() -> lease.renew(world.anyServer()));
  }

  /**
   * Deletes the keys of all leases, so that a lease can be revoked while this delete is in progress
   * (L1).
   */
  private void deleteAllKeys(Runnable afterSend) {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder()
            .setKey(KeySpace.bytes(PREFIX))
            .setRangeEnd(KeySpace.prefixEnd(PREFIX))
            .setPrevKv(true)
            .build();
    long committedRevision = world.reference.revision();
    AtomicBoolean limited = new AtomicBoolean();
    world.transport.call(
        world.anyServer(),
        (incarnation, context) -> {
          limited.set(incarnation.capacity.limitsDeletes());
          return incarnation.kv.deleteRange(context, request);
        },
        DeleteRangeResponse.parser(),
        response -> {
          if (response.ok() && limited.get()) {
            checkDeleteFitsInHeap(response.get(), committedRevision);
          }
        });
    world.transport.loop.timer(world.settings.delayNs(), afterSend);
  }

  /**
   * Checks that a member with a small heap admitted the delete only if it fit. However far a member
   * lags, it must count the keys that were committed before the request.
   */
  private void checkDeleteFitsInHeap(DeleteRangeResponse deleted, long committedRevision) {
    long keys =
        deleted.getPrevKvsList().stream()
            .filter(old -> old.getModRevision() <= committedRevision)
            .count();
    ReferenceStore.that(
        keys <= SimulatedCapacity.SMALL_HEAP_KEYS,
        "M16 a small heap admitted the delete of " + keys + " keys");
  }

  private void scheduleRenewals(GrantedLease lease, int times) {
    // Some renewals are sent just as the lease expires.
    long ttlNs = TTL_SECONDS * Settings.SECOND;
    boolean late = random.nextInt(4) == 0;
    world.transport.loop.timer(
        late ? ttlNs + random.nextLong(200 * Settings.MS) : random.nextLong(ttlNs * 2 / 3),
        () -> {
          if (stopped) {
            return;
          }
          if (times > 0) {
            lease.renew(world.anyServer());
            if (random.nextInt(3) == 0) {
              expireInOldTerm(lease);
            }
            scheduleRenewals(lease, times - 1);
          } else if (random.nextInt(3) == 0) {
            revoke(lease);
          }
        });
  }

  /** Proposes what looks like a delayed expiry from a former leader, which must be ignored (L5). */
  private void expireInOldTerm(GrantedLease lease) {
    EntryId last = world.reference.last();
    ExpireLeases.Builder expiry =
        ExpireLeases.newBuilder().setTerm(last.term() - 1).setAsOf(last.index()).addIds(lease.id);
    Command command = Command.newBuilder().setExpireLeases(expiry).build();
    world.transport.send(
        world.anyServer(),
        (incarnation, context) ->
            incarnation.raft.propose(context.loop(), command, context.deadlineNs()),
        response -> {});
  }
}
