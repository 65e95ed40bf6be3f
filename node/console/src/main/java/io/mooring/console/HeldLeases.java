package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.auth.Access.Need;
import io.mooring.raft.Consensus;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.Inquiries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * The peer query for the leases whose expiry the guard is deferring. Only the leader knows them.
 */
public final class HeldLeases {

  private static final String TOPIC = "held-leases";
  private static final long WAIT_NS = TimeUnit.SECONDS.toNanos(3);

  private final Inquiries inquiries;
  private final Consensus consensus;

  /** Registers the query handler. */
  HeldLeases(Inquiries inquiries, Consensus consensus, LeaseExpiry leases) {
    this.inquiries = inquiries;
    this.consensus = consensus;
    inquiries.answer(
        TOPIC,
        Need.USER,
        (context, arguments) -> leases.held(context.loop()).map(HeldLeases::toJson));
  }

  private static JsonObject toJson(long[] ids) {
    return new JsonObject().put("ids", new JsonArray(LongStream.of(ids).boxed().toList()));
  }

  /**
   * Asks the leader, without retrying; see {@link LeaseExpiry#held}. Fails if there is no response
   * within 3 s.
   */
  public Future<long[]> ask(CallContext call) {
    long leaderId = consensus.status().leaderId();
    if (leaderId == 0) {
      return Future.failedFuture(EtcdError.NO_LEADER.exception());
    }
    CallContext context =
        new CallContext(call.loop(), call.loop().nowNs() + WAIT_NS, call.credentials(), false);
    return inquiries
        .ask(context, leaderId, TOPIC, new JsonObject())
        .map(
            it ->
                it.getJsonArray("ids").stream()
                    .mapToLong(id -> ((Number) id).longValue())
                    .toArray());
  }
}
