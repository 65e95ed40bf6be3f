package io.mooring.catalogue.control;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.RegistrationAdmission;
import io.mooring.catalogue.store.Consistency;
import io.mooring.catalogue.store.Decision;
import io.mooring.catalogue.store.Requester;
import io.mooring.catalogue.store.Transactions;
import io.mooring.catalogue.store.TxnBuilder;
import io.mooring.service.call.AccessControl;
import io.mooring.service.leader.RenewalForwarder;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Edits an instance in one round trip: it reads the keys locally, and sends its grants, renewals
 * and write together. The write's conditions detect a stale read. If there is nothing to write, a
 * linearizable read runs alongside the renewals instead.
 *
 * <p>If any of this fails, a {@link SequentialEdit} retries with a linearizable read. An edit is
 * therefore never rejected or skipped because of a stale read.
 */
final class OptimisticEdit {

  private final PendingEdit edit;
  private final Requester requester;
  private final InstanceKeys.Reads reads;
  private final SequentialEdit fallback;
  private final RegistrationAdmission admission;
  private final Transactions transactions;
  private final AccessControl access;
  private final RenewalForwarder leases;

  /** The existing leases that the edit reuses. */
  private final List<Long> toRenew = new ArrayList<>();

  /** Whether this attempt's write was applied. */
  private boolean written;

  OptimisticEdit(
      PendingEdit edit,
      SequentialEdit fallback,
      RegistrationAdmission admission,
      Transactions transactions,
      AccessControl access,
      RenewalForwarder leases) {
    this.edit = edit;
    this.requester = edit.requester();
    this.reads = edit.reads();
    this.fallback = fallback;
    this.admission = admission;
    this.transactions = transactions;
    this.access = access;
    this.leases = leases;
  }

  /**
   * Runs the edit, and returns whether the instance existed before it.
   *
   * @param probablyNew whether to assume that the keys are absent instead of reading them locally
   */
  Future<Boolean> run(boolean probablyNew) {
    Future<InstanceKeys> assumed =
        probablyNew
            ? Future.succeededFuture(InstanceKeys.absent(reads.name()))
            : read(Consistency.LOCAL);
    return assumed
        .compose(this::decide)
        .compose(
            decision -> execute(assumed.result(), decision.write()),
            rejected -> Future.succeededFuture(false))
        .compose(
            done -> done ? Future.succeededFuture(assumed.result().before() != null) : fallBack());
  }

  private Future<InstanceKeys> read(Consistency consistency) {
    return transactions
        .read(requester, consistency, reads.all())
        .map(found -> new InstanceKeys(reads, found));
  }

  /** Proposes the grants without waiting for them, and collects the leases to renew. */
  private Future<Decision<Boolean>> decide(InstanceKeys keys) {
    return edit.decide(
        keys,
        admission::admitQuietly,
        (reusableId, ttlSeconds, priority) -> {
          if (reusableId != 0) {
            toRenew.add(reusableId);
            return access.authorizeRenewal(requester.context(), reusableId).map(reusableId);
          }
          long leaseId = transactions.beginGrant(requester, ttlSeconds, priority);
          edit.recordGrant(leaseId);
          return Future.succeededFuture(leaseId);
        });
  }

  /**
   * Performs the renewals and the write. Returns whether the keys were as assumed and all leases
   * were renewed.
   */
  private Future<Boolean> execute(InstanceKeys assumed, @Nullable TxnBuilder write) {
    if (write == null && toRenew.isEmpty() && !requester.isCaughtUp()) {
      return Future.succeededFuture(false); // the fallback starts with the required read
    }
    List<Future<Long>> ttls = toRenew.stream().map(leases::renew).toList();
    Future<Boolean> renewed =
        Future.all(ttls)
            .map(all -> ttls.stream().allMatch(ttl -> ttl.result() > 0))
            .otherwise(false);
    Future<Boolean> confirmed =
        write == null
            ? read(requester.consistency()).map(assumed::hasSameRevisions)
            : tryCommit(write);
    return confirmed.compose(same -> same ? renewed : Future.succeededFuture(false));
  }

  /**
   * Commits the write. Returns false on a conflict, and also on a rejection that the fallback may
   * be able to avoid or that leaves leases for it to revoke.
   */
  private Future<Boolean> tryCommit(TxnBuilder write) {
    return transactions
        .commit(requester, write)
        .map(Transactions.Result::succeeded)
        .onSuccess(succeeded -> written = succeeded)
        .recover(cause ->
            EtcdException.is(cause, EtcdError.LEASE_NOT_FOUND)
                    || EtcdException.is(cause, EtcdError.PERMISSION_DENIED)
                    || Transactions.isStoreFull(cause)
                ? Future.succeededFuture(false)
                : Future.failedFuture(cause));
  }

  /**
   * Retries the edit sequentially. Revokes the optimistic attempt's unused leases even if the retry
   * fails.
   */
  private Future<Boolean> fallBack() {
    Future<?> released = edit.abandonAttempt(written);
    // Once a write has been applied, the error must not imply that nothing was written (P7).
    return fallback
        .run()
        .recover(cause -> Future.failedFuture(written ? EtcdError.TIMEOUT.exception() : cause))
        .eventually(() -> released);
  }
}
