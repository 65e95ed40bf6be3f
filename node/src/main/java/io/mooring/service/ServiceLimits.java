package io.mooring.service;

import io.mooring.base.Limits;

/**
 * Limits for the requests of clients.
 *
 * @param maxRequestBytes the largest encoded write
 * @param maxTxnOps the operations in each of the three lists of a transaction
 * @param quotaBytes the live bytes that the store may hold; 0 for no quota
 */
public record ServiceLimits(int maxRequestBytes, int maxTxnOps, long quotaBytes) {

  /** etcd's defaults, without a quota. */
  public static final ServiceLimits DEFAULT =
      new ServiceLimits(Limits.REQUEST_BYTES, Limits.TXN_OPERATIONS, 0);

  /** Returns the largest gRPC message that a client may send. */
  public int maxMessageBytes() {
    return maxRequestBytes + Limits.MESSAGE_OVERHEAD_BYTES;
  }
}
