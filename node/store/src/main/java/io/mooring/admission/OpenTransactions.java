package io.mooring.admission;

import io.mooring.api.error.EtcdError;
import io.mooring.base.Limits;
import io.mooring.machine.Footprint;
import io.vertx.core.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the heap of the transactions that wait for their outcome. Consensus counts their encoded
 * bytes, but a short operation takes thirty times as much as it is parsed, applied and answered.
 *
 * <p>One for each member. Any thread.
 */
final class OpenTransactions {

  /** The limit of open calls allows for so many operations in each. */
  static final int FREE_OPERATIONS = 8;

  /** The objects of one operation in the request, in the decoded entry and in the response. */
  private static final int MESSAGE_BYTES = 420;

  private final long maxBytes;
  private final AtomicLong usedBytes = new AtomicLong();

  /** Takes the heap that the changes of one revision may have on this member. */
  OpenTransactions(long revisionBytes) {

    this.maxBytes =
        revisionBytes / Limits.TRANSACTION_BYTES_HEAP_PART * Limits.REVISION_BYTES_HEAP_PART;
  }

  /** Starts a transaction, or refuses it if others use the heap. One alone always starts. */
  <T> Future<T> run(int operationCount, Supplier<Future<T>> transaction) {
    long bytes = (long) operationCount * (MESSAGE_BYTES + Footprint.CHANGE_BYTES);
    long othersBytes = usedBytes.getAndAdd(bytes);
    if (othersBytes > 0 && othersBytes + bytes > maxBytes) {
      usedBytes.addAndGet(-bytes);
      return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
    }
    return Future.succeededFuture(transaction)
        .compose(Supplier::get)
        .andThen(done -> usedBytes.addAndGet(-bytes));
  }
}
