package io.mooring.console;

import io.mooring.lease.LeaseExpiry;
import io.mooring.machine.auth.Access.Need;
import io.mooring.raft.Consensus;
import io.mooring.service.call.CallContext;
import io.mooring.service.inquiry.Inquiries;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Asks the leader, which alone keeps the time of leases, which of them expire next. Any user may
 * know the time of a lease whose id it has, as with LeaseTimeToLive. Any thread.
 */
final class Expiries {

  private static final String TOPIC = "expiries";
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(2);

  private final Inquiries inquiries;
  private final Consensus consensus;

  /** Creates the expiries of a member, which answers others from {@code local} while it leads. */
  Expiries(Inquiries inquiries, Consensus consensus, LeaseExpiry local) {
    this.inquiries = inquiries;
    this.consensus = consensus;
    inquiries.answer(
        TOPIC,
        Need.USER,
        (context, asked) ->
            local
                .next(context.loop(), unpack(asked.getBinary("among")), asked.getInteger("limit"))
                .map(pairs -> new JsonObject().put("pairs", pack(pairs))));
  }

  /**
   * Returns the remaining milliseconds of those among some leases that expire first, by id and in
   * that order. The map is empty if no leader answers.
   */
  Future<Map<Long, Long>> among(CallContext context, long[] ids, int limit) {
    return ids.length == 0
        ? Future.succeededFuture(Map.of())
        : ask(context, LongStream.of(ids).sorted().toArray(), limit);
  }

  /** Does as {@link #among} for all leases. Only a user who may list leases may see the ids. */
  Future<Map<Long, Long>> ofAll(CallContext context, int limit) {
    return ask(context, new long[0], limit);
  }

  private Future<Map<Long, Long>> ask(CallContext call, long[] among, int limit) {
    long leaderId = consensus.status().leaderId();
    if (leaderId == 0) {
      return Future.succeededFuture(Map.of());
    }
    CallContext context =
        new CallContext(call.loop(), call.loop().nowNs() + TIMEOUT_NS, call.credentials(), false);
    JsonObject question = new JsonObject().put("among", pack(among)).put("limit", limit);
    return inquiries
        .ask(context, leaderId, TOPIC, question)
        .map(answer -> times(unpack(answer.getBinary("pairs"))))
        .otherwise(Map.of());
  }

  private static Map<Long, Long> times(long[] pairs) {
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
