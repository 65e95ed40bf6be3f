package io.mooring.service;

import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Limits;
import io.mooring.service.call.CallContext;
import java.util.List;

/**
 * Adds the client's address to commands that may delete keys, so that every member can report who
 * removed an instance.
 */
final class DeleteAttribution {

  /** An upper bound on the encoded size of an address. */
  private static final int MAX_ADDRESS_BYTES = 64;

  private DeleteAttribution() {}

  /** Leaves a command near the size limit unchanged, so that the address causes no rejection. */
  static Command withClientAddress(Command command, CallContext context, ServiceLimits limits) {
    boolean mayDelete =
        command.hasDeleteRange()
            || command.hasLeaseRevoke()
            || (command.hasTxn() && mayDelete(command.getTxn()));
    int maxBytes = Math.min(limits.maxRequestBytes(), Limits.REQUEST_BYTES);
    return mayDelete && command.getSerializedSize() + MAX_ADDRESS_BYTES <= maxBytes
        ? command.toBuilder().setClientAddress(context.clientIdentity().address()).build()
        : command;
  }

  private static boolean mayDelete(TxnRequest txn) {
    return mayDelete(txn.getSuccessList()) || mayDelete(txn.getFailureList());
  }

  private static boolean mayDelete(List<RequestOp> ops) {
    for (RequestOp op : ops) {
      if (op.hasRequestDeleteRange() || (op.hasRequestTxn() && mayDelete(op.getRequestTxn()))) {
        return true;
      }
    }
    return false;
  }
}
