package io.mooring.client;

import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * An atomic if/then/else: {@code Txn.when(comparisons).then(ops).otherwise(ops)}. All of its writes
 * share one revision. A branch may contain nested transactions, and may write each key at most
 * once. Servers allow 128 operations by default.
 */
public final class Txn extends Op<TxnResult> {

  private final List<Compare> conditions;
  private final List<Op<?>> success;
  private final List<Op<?>> failure;

  private Txn(List<Compare> conditions, List<Op<?>> success, List<Op<?>> failure) {
    this.conditions = conditions;
    this.success = success;
    this.failure = failure;
  }

  /**
   * Starts a transaction that succeeds if all conditions are true. With no conditions, it always
   * succeeds.
   */
  public static Txn when(Compare... conditions) {
    return new Txn(List.of(conditions), List.of(), List.of());
  }

  /** Returns a transaction without conditions. */
  public static Txn of(Op<?>... ops) {
    return when().then(ops);
  }

  /** Adds conditions. */
  public Txn and(Compare... more) {
    return new Txn(concat(conditions, more), success, failure);
  }

  /** Adds operations that run, in order, if all conditions are true. */
  public Txn then(Op<?>... ops) {
    return new Txn(conditions, concat(success, ops), failure);
  }

  /** Adds operations that run, in order, if any condition is false. */
  public Txn otherwise(Op<?>... ops) {
    return new Txn(conditions, success, concat(failure, ops));
  }

  private static <T> List<T> concat(List<T> first, T[] second) {
    return List.copyOf(Stream.concat(first.stream(), Arrays.stream(second)).toList());
  }

  List<Op<?>> branch(boolean succeeded) {
    return succeeded ? success : failure;
  }

  private TxnRequest proto() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    conditions.forEach(condition -> txn.addCompare(condition.proto));
    success.forEach(op -> txn.addSuccess(op.request()));
    failure.forEach(op -> txn.addFailure(op.request()));
    return txn.build();
  }

  @Override
  Call<?, ?, TxnResult> call() {
    return new Call<>(
        isSerializable() ? Rpc.SERIALIZABLE_TXN : isReadOnly() ? Rpc.READ_TXN : Rpc.TXN,
        proto(),
        done -> new TxnResult(this, done, done.getHeader().getRevision()));
  }

  /** Whether it has operations, and all of them are serializable reads, which need no leader. */
  private boolean isSerializable() {
    return !(success.isEmpty() && failure.isEmpty())
        && Stream.concat(success.stream(), failure.stream())
            .allMatch(op -> op instanceof Get get && get.proto.getSerializable());
  }

  @Override
  RequestOp request() {
    return RequestOp.newBuilder().setRequestTxn(proto()).build();
  }

  @Override
  TxnResult result(ResponseOp response, long revision) {
    return new TxnResult(this, response.getResponseTxn(), revision);
  }

  @Override
  boolean isReadOnly() {
    return success.stream().allMatch(Op::isReadOnly) && failure.stream().allMatch(Op::isReadOnly);
  }
}
