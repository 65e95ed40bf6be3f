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
 * The keys that a command may touch, based on its request alone. It includes both branches of a
 * transaction, at any depth, because the compares are not evaluated until the command is applied.
 *
 * @param revokedLeases the IDs of the leases that the command revokes or expires
 */
public record CommandFootprint(
    List<Compare> compares,
    List<PutRequest> puts,
    List<DeleteRangeRequest> deletes,
    List<Long> revokedLeases) {

  /**
   * Heap used by one change, excluding its key and value: the row itself, and its entries in trees
   * and lists.
   */
  public static final int CHANGE_BYTES = 180;

  /** The number of operations that are already covered by the memory reserved for each call. */
  public static final int PRE_RESERVED_OPERATIONS = 8;

  /** Heap used by one operation's objects in the request, the decoded entry and the response. */
  private static final int OPERATION_BYTES = 420;

  private static final CommandFootprint NONE = ofLeases(List.of());

  /** Returns a command's footprint, without reading the store. */
  public static CommandFootprint of(Command command) {
    return switch (command.getBodyCase()) {
      case PUT -> new CommandFootprint(List.of(), List.of(command.getPut()), List.of(), List.of());
      case DELETE_RANGE ->
          new CommandFootprint(List.of(), List.of(), List.of(command.getDeleteRange()), List.of());
      case TXN ->
          new CommandFootprint(
                  new ArrayList<>(1), new ArrayList<>(1), new ArrayList<>(0), List.of())
              .add(command.getTxn());
      case LEASE_REVOKE -> ofLeases(List.of(command.getLeaseRevoke().getID()));
      case EXPIRE_LEASES -> ofLeases(command.getExpireLeases().getIdsList());
      default -> NONE;
    };
  }

  private static CommandFootprint ofLeases(List<Long> ids) {
    return new CommandFootprint(List.of(), List.of(), List.of(), ids);
  }

  private CommandFootprint add(TxnRequest txn) {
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

  /** Returns the number of compares, puts and deletes. */
  public int operationCount() {
    return compares.size() + puts.size() + deletes.size();
  }

  /**
   * Returns the heap that a transaction needs for parsing, applying and responding, which is about
   * 30 times its encoded size. Returns 0 if it has at most {@link #PRE_RESERVED_OPERATIONS}
   * operations.
   */
  public long parsedBytes() {
    int count = operationCount();
    return count <= PRE_RESERVED_OPERATIONS ? 0 : (long) count * (OPERATION_BYTES + CHANGE_BYTES);
  }

  /**
   * Returns whether the command may write much more than its own size. That is the case if it
   * deletes a range, revokes or expires a lease, or has several puts of which at least one rewrites
   * the stored value ({@code ignore_value}).
   */
  public boolean hasUnboundedWrites() {
    for (int i = 0; i < deletes.size(); i++) { // no iterator, because this runs for every write
      if (!deletes.get(i).getRangeEnd().isEmpty()) {
        return true;
      }
    }
    for (int i = 0; puts.size() > 1 && i < puts.size(); i++) {
      if (puts.get(i).getIgnoreValue()) {
        return true;
      }
    }
    return !revokedLeases.isEmpty();
  }
}
