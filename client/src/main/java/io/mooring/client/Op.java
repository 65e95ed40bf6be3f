package io.mooring.client;

import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.client.internal.Call;

/**
 * An operation on keys, which can be passed to {@link MooringClient#execute} or added to a {@link
 * Txn}. Operations are immutable: each option method returns a new one, and an operation can be
 * executed any number of times.
 *
 * @param <R> the result type
 */
public abstract sealed class Op<R> permits Get, Put, Delete, Txn {

  Op() {}

  /** Returns the operation as a standalone call. */
  abstract Call<?, ?, R> call();

  /** Returns the operation as part of a transaction. */
  abstract RequestOp request();

  abstract R result(ResponseOp response, long revision);

  abstract boolean isReadOnly();

  static long checkPositive(String name, long value) {
    if (value <= 0) {
      throw new IllegalArgumentException(name + " must be positive, but was " + value);
    }
    return value;
  }
}
