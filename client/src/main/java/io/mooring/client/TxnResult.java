package io.mooring.client;

import io.mooring.api.etcdserverpb.TxnResponse;

/** The result of a {@link Txn}. Immutable. */
public final class TxnResult {

  private final Txn txn;
  private final TxnResponse proto;
  private final long revision;

  TxnResult(Txn txn, TxnResponse proto, long revision) {
    this.txn = txn;
    this.proto = proto;
    this.revision = revision;
  }

  /** Returns whether all conditions were true. */
  public boolean succeeded() {
    return proto.getSucceeded();
  }

  /** Returns the store revision after the transaction. */
  public long revision() {
    return revision;
  }

  /**
   * Returns the result of an operation in the branch that ran.
   *
   * @param op the same object that was passed to {@link Txn#then} or {@link Txn#otherwise}
   * @throws IllegalArgumentException if the operation is not in that branch
   */
  public <R> R result(Op<R> op) {
    int index = txn.branch(succeeded()).indexOf(op);
    if (index < 0) {
      throw new IllegalArgumentException(
          "the operation was not executed; the transaction took the branch "
              + (succeeded() ? "then" : "otherwise"));
    }
    return op.result(proto.getResponses(index), revision);
  }
}
