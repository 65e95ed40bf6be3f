package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.admission.Admission;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Budget.Priority;
import io.mooring.base.Check;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.machine.auth.Access;
import io.mooring.machine.mvcc.CredentialMask;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.machine.mvcc.RequestValidation;
import io.mooring.machine.mvcc.TxnShape;
import io.mooring.quota.QuotaScope;
import io.mooring.read.RangeReader;
import io.mooring.read.ReplyBuffer;
import io.mooring.read.StreamedRange;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.AccessControl.AuthorizedRead;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * etcd's KV service. A write is validated, proposed to consensus, and acknowledged once it is
 * applied. A read first obtains a view with the requested consistency, and is served from that
 * view. Each client event loop has its own instance.
 */
public final class KvService {

  private final AccessControl access;
  private final Proposer proposer;
  private final Admission admission;
  private final RangeReader reader;
  private final ServiceLimits limits;
  private final ServiceStats stats;

  /**
   * Creates the service for one client event loop. Only {@code limits} and {@code stats} are shared
   * by all loops.
   */
  public KvService(
      AccessControl access,
      Proposer proposer,
      Admission admission,
      RangeReader reader,
      ServiceLimits limits,
      ServiceStats stats) {
    this.access = access;
    this.proposer = proposer;
    this.admission = admission;
    this.reader = reader;
    this.limits = limits;
    this.stats = stats;
  }

  /** Serves KV.Put. */
  public Future<ReplyBuffer> put(CallContext call, PutRequest request) {
    // An operator must be able to limit the team that has filled the store.
    CallContext context =
        QuotaScope.isQuotaKey(request.getKey()) ? call.withPriority(Priority.REMOVAL) : call;
    WireError rejection =
        admission.checkSpace(context.loop(), TxnShape.quotaBytes(request), context.priority());
    if (rejection == null) {
      rejection = RequestValidation.put(request);
    }
    return rejection == null
        ? proposer.propose(context, Command.newBuilder().setPut(request))
        : Future.failedFuture(rejection.exception());
  }

  /** Serves KV.DeleteRange. */
  public Future<ReplyBuffer> deleteRange(CallContext context, DeleteRangeRequest request) {
    WireError rejection = RequestValidation.deleteRange(request);
    return rejection == null
        ? write(context, Command.newBuilder().setDeleteRange(request))
        : Future.failedFuture(rejection.exception());
  }

  /** Serves KV.Compact. */
  public Future<ReplyBuffer> compact(CallContext context, CompactionRequest request) {
    return proposer.propose(context, Command.newBuilder().setCompaction(request));
  }

  /** Serves KV.Txn. A read-only transaction is served like a range, without a proposal. */
  public Future<ReplyBuffer> txn(CallContext call, TxnRequest request) {
    Priority priority = InstanceTransactions.priorityOf(request);
    CallContext context = priority == Priority.ORDINARY ? call : call.withPriority(priority);
    List<KeyRange> ordered = access.isAuthEnabled() ? instancesComparedByOrder(request) : List.of();
    return ordered.isEmpty()
        ? txn(context, request, limits.maxTxnOps())
        : access
            .authorizeLocal(context, () -> Access.writing(ordered))
            .compose(allowed -> txn(context, request, limits.maxTxnOps()));
  }

  /**
   * Returns the ranges in which a transaction tests whether an instance's value is less or greater
   * than another, at any depth. A binary search would reveal what the {@link CredentialMask} hides,
   * so this needs write permission. A compare cannot use the masked value, because it decides what
   * every member writes.
   */
  private static List<KeyRange> instancesComparedByOrder(TxnRequest txn) {
    List<KeyRange> found = new ArrayList<>();
    for (Compare compare : txn.getCompareList()) {
      if (compare.getTarget() == Compare.CompareTarget.VALUE
          && (compare.getResult() == Compare.CompareResult.LESS
              || compare.getResult() == Compare.CompareResult.GREATER)) {
        KeyRange keys = KeyRange.of(compare.getKey(), compare.getRangeEnd());
        if (CredentialMask.mayAffect(keys)) {
          found.add(keys);
        }
      }
    }
    for (List<RequestOp> branch : List.of(txn.getSuccessList(), txn.getFailureList())) {
      for (RequestOp op : branch) {
        if (op.hasRequestTxn()) {
          found.addAll(instancesComparedByOrder(op.getRequestTxn()));
        }
      }
    }
    return found;
  }

  /**
   * Runs a transaction that the member itself built, with the context's {@link
   * CallContext#priority}. {@code max-txn-ops} does not apply, because the originating request has
   * its own limit and may need several operations per key.
   */
  Future<ReplyBuffer> internalTxn(CallContext context, TxnRequest request) {
    return txn(context, request, Integer.MAX_VALUE);
  }

  private Future<ReplyBuffer> txn(CallContext context, TxnRequest request, int maxOps) {
    WireError rejection =
        admission.checkSpace(context.loop(), TxnShape.quotaBytes(request), context.priority());
    if (rejection == null) {
      rejection = RequestValidation.txn(request, maxOps);
    }
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
    }
    stats.txns.increment();
    return TxnShape.isReadOnly(request)
        ? readOnlyTxn(context, request)
        : write(
            context, Command.newBuilder().setTxn(request).setPurpose(purposeOf(context, request)));
  }

  private static Command.Purpose purposeOf(CallContext context, TxnRequest request) {
    return InstanceTransactions.isDeregistration(request)
        ? context.removalPurpose()
        : Command.Purpose.OTHER;
  }

  private Future<ReplyBuffer> readOnlyTxn(CallContext context, TxnRequest request) {
    long startNs = context.loop().nowNs();
    return authorizedView(context, TxnShape.isSerializable(request), () -> Access.of(request))
        .compose(
            read -> readOnlyTxn(context, request, read, startNs),
            cause -> {
              stats.readOnlyTxns.record(false, context.loop().nowNs() - startNs);
              return Future.failedFuture(cause);
            });
  }

  private Future<ReplyBuffer> readOnlyTxn(
      CallContext context, TxnRequest request, AuthorizedRead read, long startNs) {
    long readStartNs = context.loop().nowNs();
    return reader
        .read(request, read.mask(), read.view(), context.deadlineNs(), context.clientIdentity())
        .onComplete(reply -> {
          long nowNs = context.loop().nowNs();
          stats.readOnlyTxns.record(reply.succeeded(), nowNs - startNs);
          stats
              .slowRequestLog()
              .recordTxn(
                  context.clientIdentity(), request, nowNs - startNs, nowNs - readStartNs, reply);
        });
  }

  /** Proposes a write, and then reads any key-values that the apply thread deferred. */
  private Future<ReplyBuffer> write(CallContext context, Command.Builder command) {
    return proposer
        .submit(context, command)
        .compose(outcome ->
            outcome.deferred() == null
                ? Future.succeededFuture(proposer.reply(outcome))
                : reader.readDeferred(outcome));
  }

  /** Serves KV.Range. */
  public Future<ReplyBuffer> range(CallContext context, RangeRequest request) {
    WireError rejection = RequestValidation.range(request);
    if (rejection != null) {
      return Future.failedFuture(rejection.exception());
    }
    stats.ranges.increment();
    long startNs = context.loop().nowNs();
    ServiceLookup lookup =
        access.isAuthEnabled() ? ServiceLookup.of(request.getKey(), request.getRangeEnd()) : null;
    return authorizedView(
            context,
            request.getSerializable(),
            () -> lookup == null ? Access.of(request) : Access.reading(lookup.directory()))
        .compose(
            read -> {
              RangeRequest permitted =
                  lookup == null
                      ? request
                      : withRange(request, lookup.rangeFor(read.view().auth(), read.user()));
              return range(context, permitted, read, startNs);
            },
            cause -> {
              stats.rangeRequests.record(false, context.loop().nowNs() - startNs);
              return Future.failedFuture(cause);
            });
  }

  private Future<ReplyBuffer> range(
      CallContext context, RangeRequest request, AuthorizedRead read, long startNs) {
    long readStartNs = context.loop().nowNs();
    return reader
        .read(
            RangeQuery.of(request, read.mask()),
            request.getRevision(),
            read.view(),
            context.deadlineNs(),
            context.clientIdentity())
        .onComplete(reply -> {
          long nowNs = context.loop().nowNs();
          stats.scans.record(reply.succeeded(), nowNs - readStartNs);
          stats.rangeRequests.record(reply.succeeded(), nowNs - startNs);
          stats
              .slowRequestLog()
              .recordRange(
                  context.clientIdentity(), request, nowNs - startNs, nowNs - readStartNs, reply);
        });
  }

  private static RangeRequest withRange(RangeRequest request, KeyRange keys) {
    return request.toBuilder()
        .setKey(ByteString.copyFrom(keys.from()))
        .setRangeEnd(ByteString.copyFrom(Check.present(keys.to(), "the range is unbounded")))
        .build();
  }

  /** Serves KV.RangeStream. */
  public void rangeStream(CallContext context, RangeRequest request, ReplyStream replies) {
    WireError rejection = RequestValidation.range(request);
    if (rejection != null) {
      replies.fail(rejection);
      return;
    }
    stats.ranges.increment();
    authorizedView(context, request.getSerializable(), () -> Access.of(request))
        .compose(read ->
            reader.stream(
                RangeQuery.of(request, read.mask()),
                request.getRevision(),
                read.view(),
                limits.maxRequestBytes(),
                context.clientIdentity()))
        .onSuccess(range -> {
          replies.onClose(range::close);
          sendNext(range, replies);
        })
        .onFailure(replies::fail);
  }

  /** Reads and sends one chunk at a time, and pauses while the client is not keeping up. */
  private void sendNext(StreamedRange range, ReplyStream replies) {
    reader
        .next(range)
        .onSuccess(chunk -> {
          replies.send(chunk.reply());
          if (chunk.last()) {
            replies.end();
          } else if (replies.isFull()) {
            replies.onDrain(() -> {
              replies.onDrain(() -> {});
              sendNext(range, replies);
            });
          } else if (!replies.isClosed()) {
            sendNext(range, replies);
          }
        })
        .onFailure(replies::fail);
  }

  /**
   * Returns an up-to-date view for a linearizable read, or the local view immediately for a
   * serializable one.
   */
  private Future<AuthorizedRead> authorizedView(
      CallContext context, boolean serializable, Supplier<Access> accessed) {
    return serializable
        ? access.authorizeLocalRead(context, accessed)
        : access.authorizeLinearizableRead(context, accessed);
  }
}
