package io.mooring.catalogue.control;

import io.mooring.base.Budget.Priority;
import io.mooring.catalogue.RegistrationAdmission;
import io.mooring.catalogue.store.Transactions;
import io.vertx.core.Future;
import java.util.function.LongFunction;

/**
 * Edits an instance one step at a time: it reads the keys, renews or grants the leases, and writes
 * the differences if the keys are unchanged. Otherwise, it retries from the read.
 */
final class SequentialEdit {

  private final PendingEdit edit;
  private final RegistrationAdmission admission;
  private final Transactions transactions;
  private final LongFunction<Future<Boolean>> renewal;

  /**
   * Prepares the edit.
   *
   * @param renewal renews a lease for the requester, and returns false if it has expired or the ID
   *     is 0
   */
  SequentialEdit(
      PendingEdit edit,
      RegistrationAdmission admission,
      Transactions transactions,
      LongFunction<Future<Boolean>> renewal) {
    this.edit = edit;
    this.admission = admission;
    this.transactions = transactions;
    this.renewal = renewal;
  }

  /** Runs the edit, and returns whether the instance existed before it. */
  Future<Boolean> run() {
    return transactions.updateAsync(
        edit.requester(),
        edit.reads().all(),
        found ->
            edit.decide(
                new InstanceKeys(edit.reads(), found), admission::admit, this::renewOrGrant));
  }

  /** Renews the lease if it is still alive, and otherwise grants a new one. Returns its ID. */
  private Future<Long> renewOrGrant(long leaseId, long ttlSeconds, Priority priority) {
    return renewal
        .apply(leaseId)
        .compose(alive ->
            alive
                ? Future.succeededFuture(leaseId)
                : transactions
                    .grant(edit.requester(), ttlSeconds, priority)
                    .onSuccess(edit::recordGrant));
  }
}
