package io.mooring.read;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.base.Limits;
import io.mooring.base.Resources;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.machine.lease.LeaseRows;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import io.mooring.machine.mvcc.RevisionCost;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The limit for the {@link RevisionCost} of a write. It measures commands against the store on a
 * reader thread, and remembers which leases may get no further keys. Any thread.
 */
public final class RevisionLimit {

  /** A lease is full 1/8 below the limit, since a measurement may come late. */
  private static final int LEASE_RESERVE_PART = 8;

  /** Time after which a full lease is measured again; its keys may have been deleted. */
  private static final long VERDICT_NS = TimeUnit.SECONDS.toNanos(1);

  private final long limitBytes;
  private final ReaderPool readers;

  /** When each full lease was measured, by its id. */
  private final Map<Long, Long> fullLeases = new ConcurrentHashMap<>();

  /** Creates a limit in bytes of heap. */
  public RevisionLimit(long limitBytes, ReaderPool readers) {
    this.limitBytes = limitBytes;
    this.readers = readers;
  }

  /** Creates the limit of a member in production. */
  public static RevisionLimit ofHeap(Resources resources, ReaderPool readers) {
    return new RevisionLimit(resources.ofHeap(Limits.REVISION_BYTES_HEAP_PART), readers);
  }

  /** The limit in bytes. */
  public long bytes() {
    return limitBytes;
  }

  /** Returns whether a store is large enough for any write or lease to reach the limit. */
  public boolean isReachableIn(View view) {
    return RevisionCost.upperBound(view.engine().state()) > leaseLimitBytes();
  }

  /** Returns whether a lease was full at its last measurement. */
  public boolean wasFull(long leaseId) {
    return !fullLeases.isEmpty() && fullLeases.containsKey(leaseId);
  }

  /**
   * Measures a valid command.
   *
   * @param ofRevision whether to measure its own revision
   * @param ofLeases whether to measure the leases to which it adds keys
   * @return completes on the loop; fails with the refusal
   */
  public Future<Boolean> measure(
      Loop loop, View view, Command command, boolean ofRevision, boolean ofLeases) {
    Measurement measurement = new Measurement(view, command, loop.nowNs(), ofRevision, ofLeases);
    return readers.submit(loop, measurement::run, EtcdError.TOO_MANY_REQUESTS);
  }

  private long leaseLimitBytes() {
    return limitBytes - limitBytes / LEASE_RESERVE_PART;
  }

  /** Measures one command, on a reader thread. Both branches of a transaction count. */
  private final class Measurement {

    private final View view;
    private final Command command;
    private final long nowNs;
    private final boolean ofRevision;
    private final boolean ofLeases;
    private final List<KeyRange> deletes = new ArrayList<>();
    private final List<PutRequest> puts = new ArrayList<>();

    Measurement(View view, Command command, long nowNs, boolean ofRevision, boolean ofLeases) {
      this.view = view;
      this.command = command;
      this.nowNs = nowNs;
      this.ofRevision = ofRevision;
      this.ofLeases = ofLeases;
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
      RevisionCost cost = new RevisionCost(snapshot, limitBytes);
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
                "the request changes too many keys at once for this member's heap; "
                    + "%s at most %d keys".formatted(advice, cost.keysWithinLimit()))
            .exception();
      }
    }

    private void checkLeases(Snapshot snapshot) {
      fullLeases.keySet().removeIf(id -> !view.leases().contains(id));
      Set<Long> checked = new HashSet<>();
      for (PutRequest put : puts) {
        long id = put.getLease();
        if (id != 0
            && !isAttached(snapshot, id, put.getKey())
            && checked.add(id)
            && isFull(snapshot, id)) {
          throw refusal(
                  "lease %016x has as many keys as this member's heap can delete".formatted(id)
                      + " at once; use another lease")
              .exception();
        }
      }
    }

    private static boolean isAttached(Snapshot snapshot, long leaseId, ByteString key) {
      byte[] row = LeaseRows.attachment(leaseId, key.toByteArray());
      return snapshot.tableGet(Table.LEASE_KEY, row) != null;
    }

    private boolean isFull(Snapshot snapshot, long leaseId) {
      Long measuredNs = fullLeases.get(leaseId);
      if (measuredNs != null) {
        if (nowNs - measuredNs < VERDICT_NS) {
          return true;
        }
        fullLeases.put(leaseId, nowNs); // so that other puts do not measure it too
      }
      RevisionCost cost = new RevisionCost(snapshot, leaseLimitBytes());
      cost.addLeaseEnd(leaseId);
      if (cost.exceeded()) {
        fullLeases.put(leaseId, nowNs);
      } else {
        fullLeases.remove(leaseId);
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
