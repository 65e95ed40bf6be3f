package io.mooring.service;

import io.mooring.base.Limits;

/**
 * Limits on client requests.
 *
 * @param maxRequestBytes the maximum encoded size of a write
 * @param maxTxnOps the maximum length of each of a transaction's three lists
 */
public record ServiceLimits(int maxRequestBytes, int maxTxnOps) {

  /** etcd's defaults. */
  public static final ServiceLimits DEFAULT =
      new ServiceLimits(Limits.REQUEST_BYTES, Limits.TXN_OPERATIONS);

  /** Returns the maximum size of a gRPC message from a client. */
  public int maxMessageBytes() {
    return maxRequestBytes + Limits.MESSAGE_OVERHEAD_BYTES;
  }
}
