package io.mooring.service;

import io.mooring.base.Limits;

/**
 * Limits for the requests of clients.
 *
 * @param maxRequestBytes the largest encoded write
 * @param maxTxnOps the operations in each of the three lists of a transaction
 */
public record ServiceLimits(int maxRequestBytes, int maxTxnOps) {

  /** etcd's defaults. */
  public static final ServiceLimits DEFAULT =
      new ServiceLimits(Limits.REQUEST_BYTES, Limits.TXN_OPERATIONS);

  /** Returns the largest gRPC message that a client may send. */
  public int maxMessageBytes() {
    return maxRequestBytes + Limits.MESSAGE_OVERHEAD_BYTES;
  }
}
