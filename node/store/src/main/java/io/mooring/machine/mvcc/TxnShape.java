package io.mooring.machine.mvcc;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import java.util.List;

/**
 * Properties of a transaction that depend only on its request, such as whether it is read-only and
 * its size for the quota.
 */
public final class TxnShape {

  /** The overhead that etcd's quota charges for a put, in addition to its key and value. */
  private static final int PUT_OVERHEAD_BYTES = 256;

  private TxnShape() {}

  /**
   * Returns whether a transaction needs no consensus, because both branches contain only ranges. As
   * in etcd, a nested transaction counts as a write.
   */
  public static boolean isReadOnly(TxnRequest txn) {
    return onlyRanges(txn.getSuccessList()) && onlyRanges(txn.getFailureList());
  }

  /**
   * Returns whether a read-only transaction may be served from local state, because all its ranges
   * are serializable. As in etcd, this includes a transaction with no operations, even though its
   * compares may then see stale data.
   */
  public static boolean isSerializable(TxnRequest txn) {
    return onlySerializable(txn.getSuccessList()) && onlySerializable(txn.getFailureList());
  }

  /** Returns whether either branch puts a key, at any depth. */
  public static boolean hasPut(TxnRequest txn) {
    return hasPut(txn.getSuccessList()) || hasPut(txn.getFailureList());
  }

  /**
   * Returns the bytes that the quota charges for a transaction, which are those of its larger
   * branch.
   */
  public static long quotaBytes(TxnRequest txn) {
    return Math.max(quotaBytes(txn.getSuccessList()), quotaBytes(txn.getFailureList()));
  }

  /** Returns the bytes that the quota charges for a put. */
  public static long quotaBytes(PutRequest put) {
    return PUT_OVERHEAD_BYTES + (long) put.getKey().size() + put.getValue().size();
  }

  /**
   * Returns whether any operation in either branch, at any depth, may return the values of multiple
   * keys.
   */
  public static boolean mayReturnManyValues(TxnRequest txn) {
    return mayReturnManyValues(txn.getSuccessList()) || mayReturnManyValues(txn.getFailureList());
  }

  /** Returns whether a delete may return the values of multiple keys. */
  public static boolean mayReturnManyValues(DeleteRangeRequest delete) {
    return delete.getPrevKv() && !delete.getRangeEnd().isEmpty();
  }

  private static boolean mayReturnManyValues(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      boolean many =
          switch (op.getRequestCase()) {
            case REQUEST_RANGE -> mayReturnManyValues(op.getRequestRange());
            case REQUEST_DELETE_RANGE -> mayReturnManyValues(op.getRequestDeleteRange());
            case REQUEST_TXN -> mayReturnManyValues(op.getRequestTxn());
            case REQUEST_PUT, REQUEST_NOT_SET -> false;
          };
      if (many) {
        return true;
      }
    }
    return false;
  }

  private static boolean mayReturnManyValues(RangeRequest range) {
    return !range.getRangeEnd().isEmpty() && !range.getCountOnly() && range.getLimit() != 1;
  }

  private static boolean onlyRanges(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (!op.hasRequestRange()) {
        return false;
      }
    }
    return true;
  }

  private static boolean onlySerializable(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (!op.hasRequestRange() || !op.getRequestRange().getSerializable()) {
        return false;
      }
    }
    return true;
  }

  private static boolean hasPut(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (op.hasRequestPut() || (op.hasRequestTxn() && hasPut(op.getRequestTxn()))) {
        return true;
      }
    }
    return false;
  }

  private static long quotaBytes(List<RequestOp> ops) {
    long bytes = 0;
    for (RequestOp op : ops) {
      if (op.hasRequestPut()) {
        bytes += quotaBytes(op.getRequestPut());
      } else if (op.hasRequestTxn()) {
        bytes += quotaBytes(op.getRequestTxn());
      }
    }
    return bytes;
  }
}
