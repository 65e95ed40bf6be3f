package io.mooring.client;

import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.client.internal.Call;

/**
 * An operation on keys, to give to {@link MooringClient#execute} or to a {@link Txn}. Operations
 * are immutable: each option returns a new one, and one may be executed many times.
 *
 * @param <R> its result
 */
public abstract sealed class Op<R> permits Get, Put, Delete, Txn {

  Op() {}

  /** The operation as a call of its own. */
  abstract Call<?, ?, R> call();

  /** The operation as a part of a transaction. */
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
