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
import io.mooring.api.storage.RevisionGaps;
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
 * Runs one validated transaction in three passes, as etcd does (server/etcdserver/txn):
 *
 * <ol>
 *   <li>Evaluate all compares, at every depth of the chosen branches, against the state before the
 *       transaction.
 *   <li>Check all operations in those branches against the same state, and reject the transaction
 *       if any check fails.
 *   <li>Execute the operations in order, so that each sees the effects of the earlier ones.
 * </ol>
 *
 * <p>Nothing is written until the second pass has succeeded, and nothing is rejected after that.
 *
 * <p>The third pass reads only as much of the response as its {@link InlineReadBudget} allows: a
 * small amount on the apply thread, and nothing if no caller is waiting or the transaction is
 * read-only. The rest is left to {@link DeferredReads}.
 */
public final class TxnExecutor {

  /** A transaction's chosen branch, with the chosen branches of its nested transactions. */
  private record Branch(boolean succeeded, List<RequestOp> ops, List<Branch> nested) {}

  private final VersionReader reader;
  private final long baseRevision;
  private final long compactRevision;
  private final long readRevision;
  private final LongPredicate leaseExists;
  private final @Nullable KeyWriter writer;
  private final InlineReadBudget budget;
  private final CredentialMask mask;
  private final DeferredReads deferred;

  private TxnExecutor(
      VersionReader reader,
      long baseRevision,
      long compactRevision,
      LongPredicate leaseExists,
      @Nullable KeyWriter writer,
      InlineReadBudget budget,
      CredentialMask mask) {
    this.budget = budget;
    this.mask = mask;
    this.deferred = new DeferredReads(baseRevision);
    this.reader = reader;
    this.baseRevision = baseRevision;
    this.compactRevision = compactRevision;
    this.leaseExists = leaseExists;
    this.writer = writer;
    this.readRevision = writer == null ? baseRevision : Long.MAX_VALUE;
  }

  /**
   * The result of a transaction.
   *
   * @param response the response without its outer header; null if the transaction was rejected, or
   *     if parts remain to be read
   * @param deferred the incomplete response and the reads that will complete it
   * @param rejection null if the transaction was executed
   */
  public record Result(
      @Nullable TxnResponse response,
      @Nullable DeferredReads deferred,
      @Nullable WireError rejection) {}

  /**
   * Executes a transaction, using a writer that has not changed anything yet.
   *
   * @param budget limits what is read for the response
   * @param mask affects only the response's ranges. Previous values need no mask, because their
   *     user may write them
   */
  public static Result write(
      TxnRequest request,
      WriteBatch batch,
      KeyWriter writer,
      long compactRevision,
      LongPredicate leaseExists,
      InlineReadBudget budget,
      CredentialMask mask) {
    Check.that(!writer.changed(), "the writer already has changes");
    TxnExecutor txn =
        new TxnExecutor(
            batch, writer.revision(), compactRevision, leaseExists, writer, budget, mask);
    writer.recordChangesIn(budget.hasCaller() ? txn.deferred : null);
    return txn.run(request);
  }

  /**
   * Evaluates a read-only transaction. All its ranges become deferred reads.
   *
   * @param revision the current main revision of the state being read
   */
  public static Result read(
      TxnRequest request,
      VersionReader reader,
      long revision,
      long compactRevision,
      CredentialMask mask) {
    Check.that(TxnShape.isReadOnly(request), "a transaction that writes was sent as a read");
    InlineReadBudget none = InlineReadBudget.of(0, 0);
    return new TxnExecutor(reader, revision, compactRevision, id -> false, null, none, mask)
        .run(request);
  }

  private Result run(TxnRequest request) {
    Branch branch = chooseBranch(request);
    WireError rejection = check(branch);
    if (rejection != null) {
      return new Result(null, null, rejection);
    }
    TxnResponse response = execute(branch, false);
    if (writer != null && deferred.isEmpty()) {
      return new Result(response, null, null);
    }
    deferred.setTxn(response);
    return new Result(null, deferred, null);
  }

  private Branch chooseBranch(TxnRequest txn) {
    boolean succeeded = Compares.allSucceed(txn.getCompareList(), reader, readRevision);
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
   * Returns the error for the first invalid operation in depth-first order, or null if all are
   * valid.
   */
  private @Nullable WireError check(Branch branch) {
    int nextNested = 0;
    for (RequestOp op : branch.ops()) {
      WireError rejection =
          switch (op.getRequestCase()) {
            case REQUEST_PUT -> KeyWriter.checkPut(op.getRequestPut(), reader, leaseExists);
            case REQUEST_RANGE -> checkRevision(op.getRequestRange().getRevision());
            case REQUEST_TXN -> check(branch.nested().get(nextNested++));
            case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> null;
          };
      if (rejection != null) {
        return rejection;
      }
    }
    return null;
  }

  /**
   * Checks a range's revision. Unlike outside a transaction, a negative revision is rejected as
   * compacted if it is below the compact revision.
   */
  private @Nullable WireError checkRevision(long requested) {
    if (requested > baseRevision) {
      return EtcdError.FUTURE_REVISION;
    }
    return requested != 0
            && (requested < compactRevision || RevisionGaps.of(reader).contains(requested))
        ? EtcdError.COMPACTED
        : null;
  }

  private TxnResponse execute(Branch branch, boolean isNested) {
    TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(branch.succeeded());
    if (isNested) {
      // As in etcd, a nested transaction's header is present but empty.
      response.setHeader(ResponseHeader.getDefaultInstance());
    }
    int nextNested = 0;
    for (RequestOp op : branch.ops()) {
      response.addResponses(
          switch (op.getRequestCase()) {
            case REQUEST_RANGE -> range(op.getRequestRange());
            case REQUEST_PUT -> put(op.getRequestPut());
            case REQUEST_DELETE_RANGE -> deleteRange(op.getRequestDeleteRange());
            case REQUEST_TXN ->
                ResponseOp.newBuilder()
                    .setResponseTxn(execute(branch.nested().get(nextNested++), true))
                    .build();
            case REQUEST_NOT_SET ->
                throw new IllegalStateException("transaction operation has no request set");
          });
    }
    return response.build();
  }

  private ResponseOp range(RangeRequest request) {
    if (!budget.hasCaller()) {
      return ResponseOp.getDefaultInstance();
    }
    RangeResponse.Builder response = RangeResponse.newBuilder().setHeader(header());
    long atRevision = request.getRevision() > 0 ? request.getRevision() : readRevision;
    RangeQuery query = RangeQuery.of(request, mask);
    try (RangeScan scan =
        new RangeScan(
            query, reader, atRevision, encoded -> response.addKvs(KeyValueCodec.parse(encoded)))) {
      if (!budget.tryRun(scan)) {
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

  /** Defers the reads for an operation's response, and returns an empty placeholder. */
  private ResponseOp defer(
      DeferredReads.Kind kind, RangeQuery query, long revision, int changesBefore) {
    deferred.add(
        new DeferredReads.Item(kind, query, revision, changesBefore, header().getRevision()));
    return ResponseOp.getDefaultInstance();
  }

  private KeyWriter writer() {
    return Check.present(writer, "write attempted in a read-only transaction");
  }

  /** Returns a header that contains only the revision after the current operation. */
  private ResponseHeader header() {
    long revision = writer == null ? baseRevision : writer.revision();
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  /** Evaluates the compares of a transaction, all against the same state. */
  private static final class Compares {

    private Compares() {}

    /** Returns whether all compares succeed, which is true for an empty list. */
    static boolean allSucceed(List<Compare> compares, VersionReader reader, long atRevision) {
      for (Compare compare : compares) {
        if (!succeeds(compare, reader, atRevision)) {
          return false;
        }
      }
      return true;
    }

    private static boolean succeeds(Compare compare, VersionReader reader, long atRevision) {
      KeyRange keys = KeyRange.of(compare.getKey(), compare.getRangeEnd());
      boolean byValue = compare.getTarget() == CompareTarget.VALUE;
      if (keys.point()) {
        Version version = reader.get(keys.from(), atRevision, byValue);
        return version == null ? succeedsIfAbsent(compare) : succeeds(compare, version);
      }
      try (VersionCursor cursor = reader.range(keys.from(), keys.to(), atRevision)) {
        if (!cursor.next()) {
          return succeedsIfAbsent(compare);
        }
        do {
          if (!succeeds(compare, RangeScan.copyVersion(cursor, byValue))) {
            return false;
          }
        } while (cursor.next());
        return true;
      }
    }

    /**
     * Evaluates a compare on a missing key. Its numeric fields count as 0, and any compare by value
     * fails.
     */
    private static boolean succeedsIfAbsent(Compare compare) {
      return compare.getTarget() != CompareTarget.VALUE
          && satisfies(compare, Long.compare(0, expectedNumber(compare)));
    }

    private static boolean succeeds(Compare compare, Version version) {
      int order =
          switch (compare.getTarget()) {
            case VERSION -> Long.compare(version.version(), expectedNumber(compare));
            case CREATE -> Long.compare(version.createRevision(), expectedNumber(compare));
            case MOD -> Long.compare(version.modRevision(), expectedNumber(compare));
            case LEASE -> Long.compare(version.leaseId(), expectedNumber(compare));
            case VALUE -> compareValues(version, compare.getValue());
            case UNRECOGNIZED -> 0;
          };
      return satisfies(compare, order);
    }

    private static int compareValues(Version version, ByteString expected) {
      byte[] payload = Check.present(version.payload(), "compared by value without a payload");
      return ByteString.unsignedLexicographicalComparator()
          .compare(KeyValueCodec.value(payload), expected);
    }

    /**
     * Returns the number to compare against, or 0 if the request sets none for the compare's
     * target.
     */
    private static long expectedNumber(Compare compare) {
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
