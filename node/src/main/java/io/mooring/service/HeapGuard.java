package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.base.Limits;
import io.mooring.error.Code;
import io.mooring.error.EtcdError;
import io.mooring.error.TransportError;
import io.mooring.error.WireError;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import io.mooring.machine.mvcc.RevisionCost;
import io.mooring.read.ReaderPool;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a write whose revision would not fit the heap, before it is proposed. Afterwards it is
 * too late: every member must apply it, and again at each start. Such writes are deletes of ranges,
 * revocations, and transactions that write many stored values again.
 *
 * <p>The expiry of a lease cannot be refused, so a lease gets no further keys when it is close to
 * the limit. Leases do not count their keys, and puts must stay cheap; the guard therefore measures
 * the lease of a put only at random intervals, and remembers which leases are full.
 *
 * <p>Nothing is measured while the whole store is below the limit. One for each client loop, and
 * confined to it; measuring runs on a reader thread.
 */
public final class HeapGuard {

  /** Mean number of measurements while a lease grows from nothing to the limit. */
  private static final int SAMPLES = 64;

  /** A lease is full one part in so many below the limit, since a measurement may come late. */
  private static final int LEASE_RESERVE_PART = 8;

  /** Time after which a full lease is measured again; its keys may have been deleted. */
  private static final long VERDICT_NS = TimeUnit.SECONDS.toNanos(1);

  /** What the guards of all loops share. Any thread. */
  public static final class Shared {
    private final long limitBytes;
    private final ReaderPool readers;

    /** When each full lease was measured, by its id. */
    private final Map<Long, Long> fullLeases = new ConcurrentHashMap<>();

    /** Creates a limit for the {@link RevisionCost} of a write. */
    public Shared(long limitBytes, ReaderPool readers) {
      this.limitBytes = limitBytes;
      this.readers = readers;
    }

    /** Creates the limit of a member in production. */
    public static Shared ofHeap(ReaderPool readers) {
      return new Shared(Limits.ofHeap(Limits.REVISION_BYTES_HEAP_PART), readers);
    }
  }

  private final Shared shared;
  private final Random random;

  /** Cost of the keys that may be put with leases before the next measurement. */
  private long untilSampleBytes;

  /** Whether the command that is being looked at may have a large revision. */
  private boolean revisionInDoubt;

  /** Whether its leases are to be measured. */
  private boolean leasesInDoubt;

  /** Creates the guard of a client loop. */
  public HeapGuard(Shared shared, Random random) {
    this.shared = shared;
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
    if ((command.hasPut() && command.getPut().getLease() == 0)
        || RevisionCost.upperBound(view.engine().state()) <= leaseLimitBytes()) {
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
    Measurement measurement = new Measurement(view, command, loop.nowNs());
    return shared.readers.submit(loop, measurement::run, EtcdError.TOO_MANY_REQUESTS);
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
    } else if (!shared.fullLeases.isEmpty()) {
      leasesInDoubt |= shared.fullLeases.containsKey(put.getLease());
    }
  }

  /** Exponential, so that each lease is sampled alike, however loops and leases share the puts. */
  private long nextInterval() {
    return (long) (-Math.log(1 - random.nextDouble()) * shared.limitBytes / SAMPLES);
  }

  private long leaseLimitBytes() {
    return shared.limitBytes - shared.limitBytes / LEASE_RESERVE_PART;
  }

  /** Measures one command, on a reader thread. Both branches of a transaction count. */
  private final class Measurement {

    private final View view;
    private final Command command;
    private final long nowNs;
    private final boolean ofRevision = revisionInDoubt;
    private final boolean ofLeases = leasesInDoubt;
    private final List<KeyRange> deletes = new ArrayList<>();
    private final List<PutRequest> puts = new ArrayList<>();

    Measurement(View view, Command command, long nowNs) {
      this.view = view;
      this.command = command;
      this.nowNs = nowNs;
    }

    /** Returns true, or throws the refusal. */
    boolean run() {
      switch (command.getBodyCase()) {
        case PUT -> puts.add(command.getPut());
        case DELETE_RANGE -> collect(command.getDeleteRange());
        case TXN -> collect(command.getTxn());
        default -> {}
      }
      try (Snapshot snapshot = view.engine().snapshot()) {
        if (ofRevision) {
          checkRevision(snapshot);
        }
        if (ofLeases && limitsDeletes()) {
          checkLeases(snapshot);
        }
      }
      return true;
    }

    /** An engine on the heap has a quota that leaves room for deleting all its keys. */
    private boolean limitsDeletes() {
      return !view.engine().base().heapResident();
    }

    private void collect(TxnRequest txn) {
      for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
        for (RequestOp op : branch) {
          switch (op.getRequestCase()) {
            case REQUEST_PUT -> puts.add(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> collect(op.getRequestDeleteRange());
            case REQUEST_TXN -> collect(op.getRequestTxn());
            case REQUEST_RANGE, REQUEST_NOT_SET -> {}
          }
        }
      }
    }

    private void collect(DeleteRangeRequest delete) {
      KeyRange range = KeyRange.of(delete.getKey(), delete.getRangeEnd());
      if (!range.point() && !range.isEmpty()) {
        deletes.add(range);
      }
    }

    private void checkRevision(Snapshot snapshot) {
      RevisionCost cost = new RevisionCost(snapshot, shared.limitBytes);
      if (limitsDeletes()) {
        KeyRangeSet.disjoint(deletes).forEach(cost::addDelete);
        if (command.hasLeaseRevoke()) {
          cost.addLeaseEnd(command.getLeaseRevoke().getID());
        }
      }
      puts.stream()
          .filter(PutRequest::getIgnoreValue)
          .map(PutRequest::getKey)
          .distinct()
          .forEach(cost::addRewrite);
      if (cost.exceeded()) {
        String advice =
            command.hasLeaseRevoke()
                ? "delete the keys of the lease first, in ranges of"
                : "split it into requests of";
        throw refusal(
                "the request changes too many keys at once for this member's heap; %s at most %d keys"
                    .formatted(advice, cost.keysWithinLimit()))
            .exception();
      }
    }

    private void checkLeases(Snapshot snapshot) {
      shared.fullLeases.keySet().removeIf(id -> !view.leases().contains(id));
      Set<Long> checked = new HashSet<>();
      for (PutRequest put : puts) {
        long id = put.getLease();
        if (id != 0
            && !isAttached(snapshot, id, put.getKey())
            && checked.add(id)
            && isFull(snapshot, id)) {
          throw refusal(
                  "lease %016x has as many keys as this member's heap can delete at once; use another lease"
                      .formatted(id))
              .exception();
        }
      }
    }

    private static boolean isAttached(Snapshot snapshot, long leaseId, ByteString key) {
      byte[] row = LeaseRows.attachment(leaseId, key.toByteArray());
      return snapshot.tableGet(Table.LEASE_KEY, row) != null;
    }

    private boolean isFull(Snapshot snapshot, long leaseId) {
      Long measuredNs = shared.fullLeases.get(leaseId);
      if (measuredNs != null) {
        if (nowNs - measuredNs < VERDICT_NS) {
          return true;
        }
        shared.fullLeases.put(leaseId, nowNs); // so that other puts do not measure it too
      }
      RevisionCost cost = new RevisionCost(snapshot, leaseLimitBytes());
      cost.addLeaseEnd(leaseId);
      if (cost.exceeded()) {
        shared.fullLeases.put(leaseId, nowNs);
      } else {
        shared.fullLeases.remove(leaseId);
      }
      return cost.exceeded();
    }
  }

  /** Not RESOURCE_EXHAUSTED, after which clients repeat the same request. */
  private static WireError refusal(String text) {
    return new TransportError(
        Code.FAILED_PRECONDITION, "mooring: " + text + ", or raise -Xmx on all members");
  }
}
