package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.ExpireLeases;
import io.mooring.error.EtcdError;
import io.mooring.error.WireError;
import io.mooring.raft.core.EntryId;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.ReplyStream;
import io.mooring.sim.KeySpace;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A client that uses leases. It grants a lease, attaches keys, renews the lease for a while, and
 * then revokes it or lets it expire. The final check uses the simulator's time and allows for the
 * drift of members' clocks.
 */
final class LeaseHolder {

  private static final int TTL_SECONDS = 3;

  /** Keys differ only behind this prefix, which is longer than a key of LMDB and a disk sector. */
  private static final String PREFIX = "held/" + "-".repeat(1_100);

  private final World world;
  private final SplittableRandom random;
  private final List<Held> all = new ArrayList<>();
  private long nextId = 1_000;
  private boolean stopped;

  /** An answered grant or renewal. */
  private record Renewal(long askedNs, long ttlSeconds) {}

  private static final class Held {
    final long id;
    final List<Renewal> renewals = new ArrayList<>();
    boolean revoked;

    Held(long id) {
      this.id = id;
    }
  }

  LeaseHolder(World world) {
    this.world = world;
    this.random = world.random.split();
  }

  void start() {
    world.courier.loop.timer(
        random.nextLong(2 * Settings.SECOND),
        () -> {
          if (!stopped) {
            grant(new Held(nextId++));
            start();
          }
        });
  }

  void stop() {
    stopped = true;
  }

  private void grant(Held lease) {
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setID(lease.id).setTTL(TTL_SECONDS).build();
    long askedNs = world.nowNs();
    world.courier.call(
        world.anyMember(),
        (life, context) -> life.lease.grant(context, request),
        LeaseGrantResponse.parser(),
        answer -> {
          if (answer.ok()) {
            all.add(lease);
            lease.renewals.add(new Renewal(askedNs, answer.get().getTTL()));
            for (int key = random.nextInt(3); key >= 0; key--) {
              attach(lease, lease.id + "/" + key);
            }
            hold(lease, random.nextInt(8));
          }
        });
  }

  private void attach(Held lease, String name) {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(PREFIX + name))
            .setValue(ByteString.copyFromUtf8("held by " + name))
            .setLease(lease.id)
            .build();
    world.courier.call(
        world.anyMember(),
        (life, context) -> life.kv.put(context, request),
        PutResponse.parser(),
        answer -> {});
  }

  /** Deletes the keys of all leases, so that a lease ends while this delete is under way (L1). */
  private void deleteAllKeys() {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder()
            .setKey(KeySpace.bytes(PREFIX))
            .setRangeEnd(KeySpace.endOf(PREFIX))
            .build();
    world.courier.call(
        world.anyMember(),
        (life, context) -> life.kv.deleteRange(context, request),
        DeleteRangeResponse.parser(),
        answer -> {});
  }

  private void hold(Held lease, int times) {
    // Some renewals come at the moment in which the lease expires.
    long ttlNs = TTL_SECONDS * Settings.SECOND;
    boolean late = random.nextInt(4) == 0;
    world.courier.loop.timer(
        late ? ttlNs + random.nextLong(200 * Settings.MS) : random.nextLong(ttlNs * 2 / 3),
        () -> {
          if (stopped) {
            return;
          }
          if (times > 0) {
            renew(lease, world.anyMember());
            if (random.nextInt(8) == 0) {
              expireInOldTerm(lease);
            }
            hold(lease, times - 1);
          } else if (random.nextInt(3) == 0) {
            if (random.nextBoolean()) {
              deleteAllKeys();
            }
            revoke(lease);
          }
        });
  }

  private void renew(Held lease, Member asked) {
    long askedNs = world.nowNs();
    world.courier.call(
        asked,
        (life, context) -> {
          OneReply reply = new OneReply();
          life.lease
              .keepAlive(context, reply)
              .onRequest(LeaseKeepAliveRequest.newBuilder().setID(lease.id).build());
          return reply.promise.future();
        },
        LeaseKeepAliveResponse.parser(),
        answer -> {
          if (answer.ok()) {
            lease.renewals.add(new Renewal(askedNs, answer.get().getTTL()));
          }
        });
  }

  /** Proposes the expiry of a former leader, which has been delayed and must be ignored (L5). */
  private void expireInOldTerm(Held lease) {
    EntryId last = world.truth.last();
    ExpireLeases.Builder expiry =
        ExpireLeases.newBuilder().setTerm(last.term() - 1).setAsOf(last.index()).addIds(lease.id);
    Command command = Command.newBuilder().setExpireLeases(expiry).build();
    world.courier.ask(
        world.anyMember(),
        (life, context) -> life.raft.propose(context.loop(), command, context.deadlineNs()),
        answer -> {});
  }

  /** A stream that ends with its first reply. */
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
    public boolean full() {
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

  private void revoke(Held lease) {
    lease.revoked = true;
    LeaseRevokeRequest request = LeaseRevokeRequest.newBuilder().setID(lease.id).build();
    world.courier.call(
        world.anyMember(),
        (life, context) -> life.lease.revoke(context, request),
        LeaseRevokeResponse.parser(),
        answer -> renew(lease, world.anyMember()));
  }

  /**
   * Checks each ended lease against its renewals: no renewal came after the end, and the lease did
   * not expire too early.
   *
   * @return the number of expired leases
   */
  long judge() {
    long expired = 0;
    for (Held lease : all) {
      Long goneNs = world.truth.leaseGoneNs(lease.id);
      if (goneNs == null) {
        continue;
      }
      expired += lease.revoked ? 0 : 1;
      for (Renewal renewal : lease.renewals) {
        if (renewal.ttlSeconds() > 0) {
          check(lease, renewal, goneNs);
        }
      }
    }
    return expired;
  }

  private void check(Held lease, Renewal renewal, long goneNs) {
    long livedNs = goneNs - renewal.askedNs();
    that(livedNs >= 0, () -> "P20 lease " + lease.id + " was renewed after its end: " + renewal);
    long ttlNs = renewal.ttlSeconds() * Settings.SECOND;
    long leastNs = ttlNs - ttlNs / 1_000_000 * world.settings.driftPpm();
    that(
        lease.revoked || livedNs >= leastNs,
        () -> "P18 lease " + lease.id + " lived " + livedNs + " ns after " + renewal);
  }

  /** Returns whether all leases of this client have ended. */
  boolean allGone() {
    return all.stream().allMatch(lease -> world.truth.leaseGoneNs(lease.id) != null);
  }
}
