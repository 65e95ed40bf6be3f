package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Holder;

/**
 * Decides whether a member has the memory to decode a request of etcd's API. That comes before the
 * login is checked, since etcd's errors for an invalid request do.
 *
 * <p>One for all client loops of a member. Any thread.
 */
public final class DecodedRequests {

  /** Unlike etcd's own error of this text it has a code, and so the HTTP status 429. */
  public static final WireError NO_MEMORY =
      new TransportError(Code.RESOURCE_EXHAUSTED, EtcdError.TOO_MANY_REQUESTS.text());

  private static final WireError NEVER_FITS =
      new TransportError(
          Code.INVALID_ARGUMENT,
          "mooring: the decoded request is too large for this member's heap; split it");

  /** A request up to this size counts as a part of its call. */
  private static final int FREE_BYTES = 4 << 10;

  /** A smaller transaction is left to its service, which finds its errors in etcd's order. */
  private static final int LARGE_TXN_BYTES = 1 << 20;

  private static final int TXN_LISTS = 3;

  /** Calls that may wait for ever, as for a lock, leave the rest to those that end. */
  private static final double STREAMS_FRACTION = 0.5;

  private final int maxTxnOps;
  private final MemoryAccount memory;

  /**
   * Creates the limit.
   *
   * @param maxTxnOps the operations in each list of a transaction
   */
  public DecodedRequests(int maxTxnOps, MemoryAccount memory) {
    this.maxTxnOps = maxTxnOps;
    this.memory = memory;
  }

  /**
   * Counts a request that is about to be decoded.
   *
   * @param encodedBytes the size of the message; 0 if its transport counts that
   * @return what to {@link #release} when the request is no longer needed
   * @throws EtcdException if the request must not be decoded
   */
  long acquire(RequestType.Size size, int encodedBytes, boolean ofStream, Holder client) {
    long bytes = size.heapBytes() + encodedBytes;
    if (bytes <= FREE_BYTES) {
      return 0;
    }
    if (size.heapBytes() > LARGE_TXN_BYTES && size.operations() > (long) TXN_LISTS * maxTxnOps) {
      throw EtcdError.TOO_MANY_OPS.exception();
    }
    if (size.heapBytes() > memory.maxCapacityBytes()) {
      memory.countRefusal();
      throw NEVER_FITS.exception();
    }
    boolean fits =
        ofStream && memory.usedBytes() > 0
            ? memory.tryAcquire(bytes, STREAMS_FRACTION)
            : memory.tryAcquireOrFirst(bytes);
    if (!fits) {
      client.refused(BackPressure.Reason.TRANSACTIONS);
      throw NO_MEMORY.exception();
    }
    return bytes;
  }

  void release(long bytes) {
    memory.release(bytes);
  }
}
