package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.ClientIdentity;

/**
 * Limits the memory used by decoded etcd API requests. The limit is applied before authentication,
 * because etcd also reports invalid requests before it checks credentials.
 *
 * <p>Shared by all of a member's client event loops. Thread-safe.
 */
public final class RequestMemoryLimiter {

  /**
   * Unlike etcd's own error with this text, this one has a status code, and therefore maps to HTTP
   * 429.
   */
  public static final WireError NO_MEMORY =
      new TransportError(Code.RESOURCE_EXHAUSTED, EtcdError.TOO_MANY_REQUESTS.text());

  private static final WireError TOO_LARGE_FOR_HEAP =
      new TransportError(
          Code.INVALID_ARGUMENT,
          "mooring: the decoded request is too large for this member's heap; split it");

  /**
   * A request up to this size is covered by its call's own memory, and is not counted separately.
   */
  private static final int UNCOUNTED_BYTES = 4 << 10;

  /**
   * Smaller transactions are left for the service to validate, which reports errors in etcd's
   * order.
   */
  private static final int LARGE_TXN_BYTES = 1 << 20;

  private static final int TXN_LISTS = 3;

  /**
   * The fraction of the account that is available to streaming calls and to other calls that may
   * wait indefinitely, such as Lock. The rest is reserved for ordinary unary calls.
   */
  private static final double STREAMS_FRACTION = 0.5;

  private final int maxTxnOps;
  private final MemoryAccount memory;

  /**
   * Creates the limiter.
   *
   * @param maxTxnOps the maximum number of operations in each list of a transaction
   */
  public RequestMemoryLimiter(int maxTxnOps, MemoryAccount memory) {
    this.maxTxnOps = maxTxnOps;
    this.memory = memory;
  }

  /**
   * Acquires memory for a request that is about to be decoded.
   *
   * @param encodedBytes the encoded size, or 0 if the transport already accounts for it
   * @return the amount to {@link #release} once the request is no longer needed
   * @throws EtcdException if the request must not be decoded
   */
  long acquire(RequestType.Size size, int encodedBytes, boolean streaming, ClientIdentity client) {
    long bytes = size.heapBytes() + encodedBytes;
    if (bytes <= UNCOUNTED_BYTES) {
      return 0;
    }
    if (size.heapBytes() > LARGE_TXN_BYTES && size.operations() > (long) TXN_LISTS * maxTxnOps) {
      throw EtcdError.TOO_MANY_OPS.exception();
    }
    if (size.heapBytes() > memory.maxCapacityBytes()) {
      memory.countRejection();
      throw TOO_LARGE_FOR_HEAP.exception();
    }
    boolean fits =
        streaming && memory.usedBytes() > 0
            ? memory.tryAcquire(bytes, STREAMS_FRACTION)
            : memory.tryAcquireOrIfEmpty(bytes);
    if (!fits) {
      client.recordRejection(BackPressure.Reason.TRANSACTIONS);
      throw NO_MEMORY.exception();
    }
    return bytes;
  }

  void release(long bytes) {
    memory.release(bytes);
  }
}
