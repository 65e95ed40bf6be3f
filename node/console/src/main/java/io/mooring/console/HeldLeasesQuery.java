package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.raft.Consensus;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * The peer query for the leases whose expiry is being deferred by the expiry guard. Only the leader
 * knows which they are.
 */
public final class HeldLeasesQuery {

  private static final String TOPIC = "held-leases";
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(3);

  private final PeerQueries peerQueries;
  private final Consensus consensus;

  /** Registers the query handler. */
  HeldLeasesQuery(PeerQueries peerQueries, Consensus consensus, LeaseExpiry leases) {
    this.peerQueries = peerQueries;
    this.consensus = consensus;
    peerQueries.register(
        TOPIC,
        Privilege.USER,
        (context, arguments) -> leases.heldLeases(context.loop()).map(HeldLeasesQuery::toJson));
  }

  private static JsonObject toJson(long[] ids) {
    return new JsonObject().put("ids", new JsonArray(LongStream.of(ids).boxed().toList()));
  }

  /**
   * Asks the leader, without retrying; see {@link LeaseExpiry#heldLeases}. Fails if there is no
   * response within 3 s.
   */
  public Future<long[]> queryLeader(CallContext call) {
    long leaderId = consensus.status().leaderId();
    if (leaderId == 0) {
      return Future.failedFuture(EtcdError.NO_LEADER.exception());
    }
    CallContext context =
        new CallContext(call.loop(), call.loop().nowNs() + TIMEOUT_NS, call.credentials(), false);
    return peerQueries
        .query(context, leaderId, TOPIC, new JsonObject())
        .map(it ->
            it.getJsonArray("ids").stream().mapToLong(id -> ((Number) id).longValue()).toArray());
  }
}
