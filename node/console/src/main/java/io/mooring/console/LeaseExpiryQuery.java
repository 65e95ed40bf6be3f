package io.mooring.console;

import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.raft.Consensus;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.PeerQueries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Asks the leader which leases expire next, because only the leader tracks lease deadlines. As with
 * LeaseTimeToLive, any user who knows a lease's ID may see its remaining time. Thread-safe.
 */
final class LeaseExpiryQuery {

  private static final String TOPIC = "expiries";
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private final PeerQueries peerQueries;
  private final Consensus consensus;

  /**
   * Registers the query handler, which responds from {@code local} while this member is the leader.
   */
  LeaseExpiryQuery(PeerQueries peerQueries, Consensus consensus, LeaseExpiry local) {
    this.peerQueries = peerQueries;
    this.consensus = consensus;
    peerQueries.register(
        TOPIC,
        Privilege.USER,
        (context, arguments) ->
            local
                .nextExpiries(
                    context.loop(),
                    unpack(arguments.getBinary("among")),
                    arguments.getInteger("limit"))
                .map(pairs -> new JsonObject().put("pairs", pack(pairs))));
  }

  /**
   * Returns the remaining milliseconds of up to {@code limit} of the given leases, keyed by ID and
   * ordered soonest first. The map is empty if no leader responds.
   */
  Future<Map<Long, Long>> nextToExpireAmong(CallContext context, long[] ids, int limit) {
    return ids.length == 0
        ? Future.succeededFuture(Map.of())
        : queryLeader(context, LongStream.of(ids).sorted().toArray(), limit);
  }

  /**
   * Like {@link #nextToExpireAmong}, but considers all leases. The IDs must be shown only to a user
   * who may list leases.
   */
  Future<Map<Long, Long>> nextToExpire(CallContext context, int limit) {
    return queryLeader(context, new long[0], limit);
  }

  private Future<Map<Long, Long>> queryLeader(CallContext call, long[] among, int limit) {
    long leaderId = consensus.status().leaderId();
    if (leaderId == 0) {
      return Future.succeededFuture(Map.of());
    }
    CallContext context =
        new CallContext(call.loop(), call.loop().nowNs() + TIMEOUT_NS, call.credentials(), false);
    JsonObject queryArguments = new JsonObject().put("among", pack(among)).put("limit", limit);
    return peerQueries
        .query(context, leaderId, TOPIC, queryArguments)
        .map(response -> remainingMsByLease(unpack(response.getBinary("pairs"))))
        .otherwise(Map.of());
  }

  private static Map<Long, Long> remainingMsByLease(long[] pairs) {
    Map<Long, Long> times = new LinkedHashMap<>();
    for (int i = 0; i + 1 < pairs.length; i += 2) {
      times.put(pairs[i], TimeUnit.NANOSECONDS.toMillis(pairs[i + 1]));
    }
    return times;
  }

  private static byte[] pack(long[] numbers) {
    ByteBuffer bytes = ByteBuffer.allocate(numbers.length * Long.BYTES);
    bytes.asLongBuffer().put(numbers);
    return bytes.array();
  }

  private static long[] unpack(byte[] bytes) {
    long[] numbers = new long[bytes.length / Long.BYTES];
    ByteBuffer.wrap(bytes).asLongBuffer().get(numbers);
    return numbers;
  }
}
