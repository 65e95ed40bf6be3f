package io.mooring.service;

import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.RevisionCost;
import io.mooring.read.RevisionLimit;
import io.vertx.core.Future;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a write whose revision would not fit the heap, before it is proposed. Afterwards it is
 * too late: every member must apply it, and again at each start. Such writes are deletes of ranges,
 * revocations, and transactions that write many stored values again.
 *
 * <p>The expiry of a lease cannot be refused, so a lease gets no further keys when it is close to
 * the limit. Leases do not count their keys, and puts must stay cheap; the guard therefore measures
 * the lease of a put only at random intervals, or if it was full.
 *
 * <p>Nothing is measured while the whole store is below the limit. One for each client loop, and
 * confined to it; measuring runs on a reader thread.
 */
public final class HeapGuard {

  /** Mean number of measurements while a lease grows from nothing to the limit. */
  private static final int SAMPLES = 64;

  private final RevisionLimit limit;
  private final Random random;

  /** Cost of the keys that may be put with leases before the next measurement. */
  private long untilSampleBytes;

  /** Whether the command that is being looked at may have a large revision. */
  private boolean revisionInDoubt;

  /** Whether its leases are to be measured. */
  private boolean leasesInDoubt;

  /** Creates the guard of a client loop; all loops share the limit. */
  public HeapGuard(RevisionLimit limit, Random random) {
    this.limit = limit;
    this.random = random;
    untilSampleBytes = nextInterval();
  }

  /**
   * Checks a valid command.
   *
   * @return null if it may be proposed at once; otherwise a future that fails with the refusal
   */
  @Nullable Future<Boolean> check(Loop loop, View view, Command command) {
    revisionInDoubt = false;
    leasesInDoubt = false;
    if ((command.hasPut() && command.getPut().getLease() == 0) || !limit.isReachableIn(view)) {
      return null;
    }
    switch (command.getBodyCase()) {
      case PUT -> inspectLease(command.getPut());
      case DELETE_RANGE -> inspect(command.getDeleteRange());
      case TXN -> inspect(command.getTxn());
      case LEASE_REVOKE -> revisionInDoubt = true;
      default -> {}
    }
    // Without permission the command is refused when it is applied, and learns nothing here.
    if (!(revisionInDoubt || leasesInDoubt)
        || Authorizer.check(view.auth(), Caller.of(command), Access.of(command)) != null) {
      return null;
    }
    return limit.measure(loop, view, command, revisionInDoubt, leasesInDoubt);
  }

  private void inspect(TxnRequest txn) {
    for (int i = 0; i < txn.getSuccessCount(); i++) {
      inspect(txn.getSuccess(i));
    }
    for (int i = 0; i < txn.getFailureCount(); i++) {
      inspect(txn.getFailure(i));
    }
  }

  private void inspect(RequestOp op) {
    switch (op.getRequestCase()) {
      case REQUEST_PUT -> {
        revisionInDoubt |= op.getRequestPut().getIgnoreValue();
        inspectLease(op.getRequestPut());
      }
      case REQUEST_DELETE_RANGE -> inspect(op.getRequestDeleteRange());
      case REQUEST_TXN -> inspect(op.getRequestTxn());
      case REQUEST_RANGE, REQUEST_NOT_SET -> {}
    }
  }

  private void inspect(DeleteRangeRequest delete) {
    revisionInDoubt |= !delete.getRangeEnd().isEmpty();
  }

  private void inspectLease(PutRequest put) {
    if (put.getLease() == 0) {
      return;
    }
    untilSampleBytes -= RevisionCost.ofDelete(put.getKey().size(), true);
    if (untilSampleBytes < 0) {
      untilSampleBytes = nextInterval();
      leasesInDoubt = true;
    } else {
      leasesInDoubt |= limit.wasFull(put.getLease());
    }
  }

  /** Exponential, so that each lease is sampled alike, however loops and leases share the puts. */
  private long nextInterval() {
    return (long) (-Math.log(1 - random.nextDouble()) * limit.bytes() / SAMPLES);
  }
}
