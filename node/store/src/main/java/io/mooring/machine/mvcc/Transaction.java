package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.Compare.CompareTarget;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.storage.WriteBatch;
import io.mooring.base.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs one valid transaction in three passes, as etcd does (server/etcdserver/txn):
 *
 * <ol>
 *   <li>evaluate all compares, at every depth of the chosen branches, against the state before the
 *       transaction;
 *   <li>check all operations of these branches against the same state, and refuse the transaction
 *       if one fails;
 *   <li>execute the operations in order; each sees the ones before it.
 * </ol>
 *
 * <p>So nothing is written before the second pass has succeeded, and nothing is refused after it.
 *
 * <p>The third pass reads only as much for the reply as its {@link InlineReadBudget} allows: little
 * on the apply thread, nothing if no caller waits, and nothing for a read-only transaction. The
 * rest is left to {@link DeferredReads}.
 */
public final class Transaction {

  /** The chosen branch of a transaction, and those of the transactions nested in it. */
  private record Branch(boolean succeeded, List<RequestOp> ops, List<Branch> nested) {}

  private final VersionReader reader;
  private final long base;
  private final long compactRevision;
  private final long newest;
  private final LongPredicate leaseExists;
  private final @Nullable KeyWriter writer;
  private final InlineReadBudget budget;
  private final DeferredReads deferred;

  private Transaction(
      VersionReader reader,
      long base,
      long compactRevision,
      LongPredicate leaseExists,
      @Nullable KeyWriter writer,
      InlineReadBudget budget) {
    this.budget = budget;
    this.deferred = new DeferredReads(base);
    this.reader = reader;
    this.base = base;
    this.compactRevision = compactRevision;
    this.leaseExists = leaseExists;
    this.writer = writer;
    this.newest = writer == null ? base : Long.MAX_VALUE;
  }

  /**
   * The result of a transaction.
   *
   * @param response the reply without the outer header; null if refused, or if parts are still to
   *     be read
   * @param deferred the parts that are still to be read, together with the rest of the reply
   * @param refusal null if the transaction was carried out
   */
  public record Result(
      @Nullable TxnResponse response,
      @Nullable DeferredReads deferred,
      @Nullable WireError refusal) {}

  /**
   * Executes a transaction with a writer that has not changed anything yet.
   *
   * @param budget limits what is read for the reply
   */
  public static Result write(
      TxnRequest request,
      WriteBatch batch,
      KeyWriter writer,
      long compactRevision,
      LongPredicate leaseExists,
      InlineReadBudget budget) {
    Check.that(!writer.changed(), "a transaction must begin a revision");
    Transaction txn =
        new Transaction(batch, writer.revision(), compactRevision, leaseExists, writer, budget);
    writer.recordChangesIn(budget.wanted() ? txn.deferred : null);
    return txn.run(request);
  }

  /**
   * Evaluates a read-only transaction. All of its ranges become deferred reads.
   *
   * @param revision the current main revision of the state that is read
   */
  public static Result read(
      TxnRequest request, VersionReader reader, long revision, long compactRevision) {
    Check.that(TxnShape.readOnly(request), "a transaction that writes was sent as a read");
    InlineReadBudget none = InlineReadBudget.of(0, 0);
    return new Transaction(reader, revision, compactRevision, id -> false, null, none).run(request);
  }

  private Result run(TxnRequest request) {
    Branch branch = chooseBranch(request);
    WireError refusal = check(branch);
    if (refusal != null) {
      return new Result(null, null, refusal);
    }
    TxnResponse response = execute(branch, false);
    if (writer != null && deferred.isEmpty()) {
      return new Result(response, null, null);
    }
    deferred.setTxn(response);
    return new Result(null, deferred, null);
  }

  private Branch chooseBranch(TxnRequest txn) {
    boolean succeeded = Compares.hold(txn.getCompareList(), reader, newest);
    List<RequestOp> ops = succeeded ? txn.getSuccessList() : txn.getFailureList();
    List<Branch> nested = List.of();
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()) {
        nested = nested.isEmpty() ? new ArrayList<>() : nested;
        nested.add(chooseBranch(op.getRequestTxn()));
      }
    }
    return new Branch(succeeded, ops, nested);
  }

  /**
   * Returns why the first invalid operation, in depth-first order, cannot be carried out, or null.
   */
  private @Nullable WireError check(Branch branch) {
    int nested = 0;
    for (RequestOp op : branch.ops()) {
      WireError refusal =
          switch (op.getRequestCase()) {
            case REQUEST_PUT -> KeyWriter.checkPut(op.getRequestPut(), reader, leaseExists);
            case REQUEST_RANGE -> checkRevision(op.getRequestRange().getRevision());
            case REQUEST_TXN -> check(branch.nested().get(nested++));
            case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> null;
          };
      if (refusal != null) {
        return refusal;
      }
    }
    return null;
  }

  /**
   * Unlike other ranges, a range in a transaction may request a negative revision, and is refused.
   */
  private @Nullable WireError checkRevision(long requested) {
    if (requested > base) {
      return EtcdError.FUTURE_REVISION;
    }
    return requested != 0 && requested < compactRevision ? EtcdError.COMPACTED : null;
  }

  private TxnResponse execute(Branch branch, boolean inner) {
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(branch.succeeded());
    if (inner) {
      // As in etcd, a nested transaction has a header, but an empty one.
      response.setHeader(ResponseHeader.getDefaultInstance());
    }
    int nested = 0;
    for (RequestOp op : branch.ops()) {
      response.addResponses(
          switch (op.getRequestCase()) {
            case REQUEST_RANGE -> range(op.getRequestRange());
            case REQUEST_PUT -> put(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
            case REQUEST_TXN ->
                ResponseOp.newBuilder()
                    .setResponseTxn(execute(branch.nested().get(nested++), true))
                    .build();
            case REQUEST_NOT_SET -> throw new IllegalStateException("operation without a variant");
          });
    }
    return response.build();
  }

  private ResponseOp range(RangeRequest request) {
    if (!budget.wanted()) {
      return ResponseOp.getDefaultInstance();
    }
    RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header());
    long atRevision = request.getRevision() > 0 ? request.getRevision() : newest;
    RangeQuery query = RangeQuery.of(request);
    try (RangeScan scan =
        new RangeScan(
            query, reader, atRevision, encoded -> response.addKvs(KeyValueCodec.parse(encoded)))) {
      if (!budget.run(scan)) {
        return defer(
            DeferredReads.Kind.RANGE, query, request.getRevision(), deferred.changeCount());
      }
      response.setCount(scan.result().count()).setMore(scan.result().more());
    }
    return ResponseOp.newBuilder().setResponseRange(response).build();
  }

  private ResponseOp put(PutRequest request) {
    int changesBefore = deferred.changeCount();
    PutResponse response = writer().put(request, budget);
    if (response == null) {
      RangeQuery previous = RangeQuery.all(request.getKey(), ByteString.EMPTY);
      return defer(DeferredReads.Kind.PUT, previous, 0, changesBefore);
    }
    return ResponseOp.newBuilder().setResponsePut(response.toBuilder().setHeader(header())).build();
  }

  private ResponseOp deleteRange(DeleteRangeRequest request) {
    int changesBefore = deferred.changeCount();
    DeleteRangeResponse response = writer().deleteRange(request, budget);
    if (response == null) {
      RangeQuery deletedKeys = RangeQuery.all(request.getKey(), request.getRangeEnd());
      return defer(DeferredReads.Kind.DELETE, deletedKeys, 0, changesBefore);
    }
    return ResponseOp.newBuilder()
        .setResponseDeleteRange(response.toBuilder().setHeader(header()))
        .build();
  }

  /** Defers the reads for an operation's reply; an empty response takes its place. */
  private ResponseOp defer(
      DeferredReads.Kind kind, RangeQuery query, long revision, int changesBefore) {
    deferred.add(
        new DeferredReads.Item(kind, query, revision, changesBefore, header().getRevision()));
    return ResponseOp.getDefaultInstance();
  }

  private KeyWriter writer() {
    return Check.present(writer, "a read-only transaction writes");
  }

  /** Returns a header with only the revision after the current operation. */
  private ResponseHeader header() {
    long revision = writer == null ? base : writer.revision();
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  /** Evaluates the compares of a transaction, all against the same state. */
  private static final class Compares {

    private Compares() {}

    /** Returns whether all compares hold; an empty list holds. */
    static boolean hold(List<Compare> compares, VersionReader reader, long atRevision) {
      for (Compare compare : compares) {
        if (!holds(compare, reader, atRevision)) {
          return false;
        }
      }
      return true;
    }

    private static boolean holds(Compare compare, VersionReader reader, long atRevision) {
      KeyRange keys = KeyRange.of(compare.getKey(), compare.getRangeEnd());
      boolean byValue = compare.getTarget() == CompareTarget.VALUE;
      if (keys.point()) {
        Version version = reader.get(keys.from(), atRevision, byValue);
        return version == null ? absentHolds(compare) : holds(compare, version);
      }
      try (VersionCursor cursor = reader.range(keys.from(), keys.to(), atRevision)) {
        if (!cursor.next()) {
          return absentHolds(compare);
        }
        do {
          if (!holds(compare, RangeScan.version(cursor, byValue))) {
            return false;
          }
        } while (cursor.next());
        return true;
      }
    }

    /** Compares a missing key: its numbers are 0, and it has no value that could be compared. */
    private static boolean absentHolds(Compare compare) {
      return compare.getTarget() != CompareTarget.VALUE
          && satisfies(compare, Long.compare(0, wanted(compare)));
    }

    private static boolean holds(Compare compare, Version version) {
      int order =
          switch (compare.getTarget()) {
            case VERSION -> Long.compare(version.version(), wanted(compare));
            case CREATE -> Long.compare(version.createRevision(), wanted(compare));
            case MOD -> Long.compare(version.modRevision(), wanted(compare));
            case LEASE -> Long.compare(version.leaseId(), wanted(compare));
            case VALUE -> compareValues(version, compare.getValue());
            case UNRECOGNIZED -> 0;
          };
      return satisfies(compare, order);
    }

    private static int compareValues(Version version, ByteString wanted) {
      byte[] payload = Check.present(version.payload(), "compared by value without a payload");
      return ByteString.unsignedLexicographicalComparator()
          .compare(KeyValueCodec.value(payload), wanted);
    }

    /** Returns the number to compare with; 0 if the request set none, or one of another kind. */
    private static long wanted(Compare compare) {
      return switch (compare.getTarget()) {
        case VERSION -> compare.getVersion();
        case CREATE -> compare.getCreateRevision();
        case MOD -> compare.getModRevision();
        case LEASE -> compare.getLease();
        case VALUE, UNRECOGNIZED -> 0;
      };
    }

    private static boolean satisfies(Compare compare, int order) {
      return switch (compare.getResult()) {
        case EQUAL -> order == 0;
        case GREATER -> order > 0;
        case LESS -> order < 0;
        case NOT_EQUAL -> order != 0;
        case UNRECOGNIZED -> true;
      };
    }
  }
}
