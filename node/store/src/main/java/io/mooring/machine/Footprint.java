package io.mooring.machine;

import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import java.util.ArrayList;
import java.util.List;

/**
 * The keys that a command may touch, as far as its request tells. Both branches of a transaction
 * count, at any depth, since the result of its compares is known only when it is applied.
 *
 * @param endedLeases ids of the leases that it revokes or expires
 */
public record Footprint(
    List<Compare> compares,
    List<PutRequest> puts,
    List<DeleteRangeRequest> deletes,
    List<Long> endedLeases) {

  /** Heap of one change without its key and value: the row, and its places in trees and lists. */
  public static final int CHANGE_BYTES = 180;

  /** The memory of an open call allows for so many operations. */
  public static final int FREE_OPERATIONS = 8;

  /** The objects of one operation in the request, in the decoded entry and in the response. */
  private static final int OPERATION_BYTES = 420;

  private static final Footprint NONE = ofLeases(List.of());

  /** Returns the footprint of a command. Reads nothing. */
  public static Footprint of(Command command) {
    return switch (command.getBodyCase()) {
      case PUT -> new Footprint(List.of(), List.of(command.getPut()), List.of(), List.of());
      case DELETE_RANGE ->
          new Footprint(List.of(), List.of(), List.of(command.getDeleteRange()), List.of());
      case TXN ->
          new Footprint(new ArrayList<>(1), new ArrayList<>(1), new ArrayList<>(0), List.of())
              .add(command.getTxn());
      case LEASE_REVOKE -> ofLeases(List.of(command.getLeaseRevoke().getID()));
      case EXPIRE_LEASES -> ofLeases(command.getExpireLeases().getIdsList());
      default -> NONE;
    };
  }

  private static Footprint ofLeases(List<Long> ids) {
    return new Footprint(List.of(), List.of(), List.of(), ids);
  }

  private Footprint add(TxnRequest txn) {
    txn.getCompareList().forEach(compares::add);
    txn.getSuccessList().forEach(this::add);
    txn.getFailureList().forEach(this::add);
    return this;
  }

  private void add(RequestOp op) {
    switch (op.getRequestCase()) {
      case REQUEST_PUT -> puts.add(op.getRequestPut());
      case REQUEST_DELETE_RANGE -> deletes.add(op.getRequestDeleteRange());
      case REQUEST_TXN -> add(op.getRequestTxn());
      case REQUEST_RANGE, REQUEST_NOT_SET -> {}
    }
  }

  /** Returns the number of its compares and writes. */
  public int operationCount() {
    return compares.size() + puts.size() + deletes.size();
  }

  /**
   * Returns the heap that a transaction of many operations takes while it is parsed, applied and
   * answered, which is thirty times its encoding; 0 for one of few.
   */
  public long parsedBytes() {
    int count = operationCount();
    return count <= FREE_OPERATIONS ? 0 : (long) count * (OPERATION_BYTES + CHANGE_BYTES);
  }

  /**
   * Returns whether the command may write much more than its own size: it deletes a range, ends a
   * lease, or has several puts of which one writes a stored value again.
   */
  public boolean isUnbounded() {
    for (int i = 0; i < deletes.size(); i++) { // without iterators: every write comes here
      if (!deletes.get(i).getRangeEnd().isEmpty()) {
        return true;
      }
    }
    for (int i = 0; puts.size() > 1 && i < puts.size(); i++) {
      if (puts.get(i).getIgnoreValue()) {
        return true;
      }
    }
    return !endedLeases.isEmpty();
  }
}
