package io.mooring.diagnostics;

import static io.mooring.service.call.KeyText.quote;

import com.google.protobuf.ByteString;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.base.LogThrottle;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Clock;
import io.mooring.machine.Outcome;
import io.mooring.raft.WriteTimes;
import io.mooring.read.ReplyBuffer;
import io.vertx.core.AsyncResult;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs each slow request and its cause. A fast request costs only a comparison. Under overload,
 * every request is slow, so only the first {@value #MAX_REPORTS_PER_SECOND} in each second are
 * described, which is more than the server log and the console keep. Thread-safe.
 */
public final class SlowRequestLog {

  private static final Logger LOG = LoggerFactory.getLogger(SlowRequestLog.class);

  static final int MAX_REPORTS_PER_SECOND = 200;

  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]");

  private final long requestThresholdNs;
  private final long readThresholdNs;
  private final Consumer<SlowRequest> listener;
  private final LongSupplier nowNs;
  private final LogThrottle newSecond = new LogThrottle(TimeUnit.SECONDS.toNanos(1));
  private final AtomicInteger slowInThisSecond = new AtomicInteger();

  /**
   * Creates a slow request log.
   *
   * @param requestThresholdNs the threshold for a request's total duration
   * @param readThresholdNs the threshold for executing a read, once it is allowed to begin
   */
  public SlowRequestLog(long requestThresholdNs, long readThresholdNs) {
    this(requestThresholdNs, readThresholdNs, request -> {}, Clock.SYSTEM::nowNs);
  }

  /**
   * Creates a slow request log with a listener.
   *
   * @param listener receives each slow request, on that request's event loop
   */
  public SlowRequestLog(
      long requestThresholdNs,
      long readThresholdNs,
      Consumer<SlowRequest> listener,
      LongSupplier nowNs) {
    this.nowNs = nowNs;
    this.listener = listener;
    this.requestThresholdNs = requestThresholdNs;
    this.readThresholdNs = readThresholdNs;
  }

  /** Logs a write if it was slow. */
  public void recordWrite(
      ClientIdentity client,
      Command command,
      long tookNs,
      WriteTimes times,
      AsyncResult<Outcome> result) {
    if (shouldReport(tookNs, 0)) {
      WireError rejection = result.succeeded() ? result.result().rejection() : null;
      SlowRequest slow =
          new SlowRequest(
              command.getBodyCase().toString(),
              keyOf(command),
              command.getSerializedSize(),
              tookNs,
              SlowRequest.Cause.ofWrite(tookNs, times),
              times.describe(tookNs),
              rejection == null ? describeResult(result) : "refused: " + rejection.text(),
              nameOf(client));
      report(slow);
    }
  }

  /**
   * Logs a range request if it was slow.
   *
   * @param tookNs the request's total duration
   * @param readingNs the part of that duration after a current view became available
   */
  public void recordRange(
      ClientIdentity client,
      RangeRequest request,
      long tookNs,
      long readingNs,
      AsyncResult<ReplyBuffer> reply) {
    if (shouldReport(tookNs, readingNs)) {
      reportRead(
          client,
          "RANGE",
          describeKeys(request.getKey(), request.getRangeEnd()),
          tookNs,
          readingNs,
          reply);
    }
  }

  /** Logs a read-only transaction if it was slow. The durations are as for {@link #recordRange}. */
  public void recordTxn(
      ClientIdentity client,
      TxnRequest request,
      long tookNs,
      long readingNs,
      AsyncResult<ReplyBuffer> reply) {
    if (shouldReport(tookNs, readingNs)) {
      reportRead(client, "read-only TXN", describeOperations(request), tookNs, readingNs, reply);
    }
  }

  private boolean shouldReport(long tookNs, long readingNs) {
    if (tookNs <= requestThresholdNs && readingNs <= readThresholdNs) {
      return false;
    }
    if (newSecond.tryAcquire(nowNs.getAsLong())) {
      slowInThisSecond.set(0);
    }
    return slowInThisSecond.incrementAndGet() <= MAX_REPORTS_PER_SECOND;
  }

  private void reportRead(
      ClientIdentity client,
      String kind,
      String keyDescription,
      long tookNs,
      long readingNs,
      AsyncResult<ReplyBuffer> reply) {
    long waitingNs = tookNs - readingNs;
    report(
        new SlowRequest(
            kind,
            keyDescription,
            reply.succeeded() ? reply.result().size() : 0,
            tookNs,
            waitingNs > readingNs ? SlowRequest.Cause.READ_INDEX : SlowRequest.Cause.READING,
            ms(waitingNs) + " ms waiting for the read index, " + ms(readingNs) + " ms reading",
            describeResult(reply),
            nameOf(client)));
  }

  private void report(SlowRequest slow) {
    LOG.warn(
        "slow {} took {} ms: {}; {} bytes{}, {}; from {}",
        slow.kind(),
        ms(slow.tookNs()),
        slow.stages(),
        slow.bytes(),
        slow.keys().isEmpty() ? "" : ", " + slow.keys(),
        slow.result(),
        slow.client());
    listener.accept(slow);
  }

  /** User names may contain line breaks. */
  private static String nameOf(ClientIdentity client) {
    return CONTROL.matcher(client.toString()).replaceAll("?");
  }

  private static String describeResult(AsyncResult<?> result) {
    return result.succeeded() ? "succeeded" : "failed: " + result.cause().getMessage();
  }

  private static String keyOf(Command command) {
    return switch (command.getBodyCase()) {
      case PUT -> describeKeys(command.getPut().getKey(), ByteString.EMPTY);
      case DELETE_RANGE ->
          describeKeys(command.getDeleteRange().getKey(), command.getDeleteRange().getRangeEnd());
      case TXN -> describeOperations(command.getTxn());
      default -> "";
    };
  }

  private static String describeOperations(TxnRequest txn) {
    String size = (txn.getSuccessCount() + txn.getFailureCount()) + " operations";
    return txn.getCompareCount() == 0
        ? size
        : size + ", " + describeKeys(txn.getCompare(0).getKey(), ByteString.EMPTY);
  }

  private static String describeKeys(ByteString key, ByteString rangeEnd) {
    return rangeEnd.isEmpty()
        ? "key " + quote(key)
        : "keys from " + quote(key) + " to " + quote(rangeEnd);
  }

  private static long ms(long ns) {
    return TimeUnit.NANOSECONDS.toMillis(ns);
  }
}
