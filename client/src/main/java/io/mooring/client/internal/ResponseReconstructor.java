package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Reconstructs the lost response of a write from the store's history. All of the write's
 * comparisons were evaluated against the preceding revision. Its operations also saw that revision,
 * unless an earlier operation in the transaction wrote to their range. Confined to the event loop.
 */
final class ResponseReconstructor {

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /** An operation and, for a transaction, the branch that ran. */
  private record Step(RequestOp op, boolean succeeded, List<Step> children) {}

  record Span(ByteString start, ByteString end) {
    boolean contains(ByteString key) {
      return end.isEmpty()
          ? start.equals(key)
          : ORDER.compare(start, key) <= 0 && (end.equals(ZERO) || ORDER.compare(key, end) < 0);
    }

    boolean overlaps(Span other) {
      return contains(other.start) || other.contains(start);
    }
  }

  private final Transport transport;
  private final long revision;
  private final long deadlineNs;

  /**
   * The ranges of the write's puts and deletes, in order. {@link #replayedWrites} counts those that
   * have been replayed so far.
   */
  private final List<Span> writes = new ArrayList<>();

  private int replayedWrites;

  ResponseReconstructor(Transport transport, long revision, long deadlineNs) {
    this.transport = transport;
    this.revision = revision;
    this.deadlineNs = deadlineNs;
  }

  /**
   * Reconstructs the response. If the write is a transaction, {@code succeeded} says which branch
   * ran.
   */
  CompletableFuture<ResponseOp> reconstruct(RequestOp op, boolean succeeded) {
    return plan(op, succeeded)
        .thenCompose(root -> {
          collectWrites(root);
          return respond(root);
        });
  }

  private CompletableFuture<Step> plan(RequestOp op, boolean succeeded) {
    TxnRequest txn = op.getRequestTxn();
    return mapAll(
            succeeded ? txn.getSuccessList() : txn.getFailureList(),
            child ->
                mapAll(child.getRequestTxn().getCompareList(), this::evaluateCompare)
                    .thenCompose(compareResults -> plan(child, !compareResults.contains(false))))
        .thenApply(children -> new Step(op, succeeded, children));
  }

  private CompletableFuture<Boolean> evaluateCompare(Compare compare) {
    boolean comparesValue = compare.getTarget() == Compare.CompareTarget.VALUE;
    return read(range(compare.getKey(), compare.getRangeEnd()), revision - 1)
        .thenApply(found ->
            found.getKvsCount() == 0
                ? !comparesValue && matches(compare, KeyValue.getDefaultInstance())
                : found.getKvsList().stream().allMatch(kv -> matches(compare, kv)));
  }

  private static boolean matches(Compare compare, KeyValue kv) {
    int order =
        switch (compare.getTarget()) {
          case VERSION -> Long.compare(kv.getVersion(), compare.getVersion());
          case CREATE -> Long.compare(kv.getCreateRevision(), compare.getCreateRevision());
          case MOD -> Long.compare(kv.getModRevision(), compare.getModRevision());
          case LEASE -> Long.compare(kv.getLease(), compare.getLease());
          default -> ORDER.compare(kv.getValue(), compare.getValue());
        };
    return switch (compare.getResult()) {
      case EQUAL -> order == 0;
      case GREATER -> order > 0;
      case LESS -> order < 0;
      default -> order != 0;
    };
  }

  private void collectWrites(Step step) {
    if (step.op.hasRequestPut()) {
      writes.add(new Span(step.op.getRequestPut().getKey(), ByteString.EMPTY));
    } else if (step.op.hasRequestDeleteRange()) {
      DeleteRangeRequest delete = step.op.getRequestDeleteRange();
      writes.add(new Span(delete.getKey(), delete.getRangeEnd()));
    }
    step.children.forEach(this::collectWrites);
  }

  private CompletableFuture<ResponseOp> respond(Step step) {
    ResponseOp.Builder response = ResponseOp.newBuilder();
    CompletableFuture<ResponseOp.Builder> filled =
        switch (step.op.getRequestCase()) {
          case REQUEST_RANGE ->
              get(step.op.getRequestRange()).thenApply(response::setResponseRange);
          case REQUEST_PUT -> put(step.op.getRequestPut()).thenApply(response::setResponsePut);
          case REQUEST_DELETE_RANGE ->
              delete(step.op.getRequestDeleteRange()).thenApply(response::setResponseDeleteRange);
          default ->
              mapAll(step.children, this::respond)
                  .thenApply(responses ->
                      response.setResponseTxn(
                          TxnResponse.newBuilder()
                              .setSucceeded(step.succeeded)
                              .addAllResponses(responses)));
        };
    return filled.thenApply(ResponseOp.Builder::build);
  }

  private CompletableFuture<RangeResponse> get(RangeRequest get) {
    Span span = new Span(get.getKey(), get.getRangeEnd());
    RangeRequest.Builder reread = get.toBuilder().setSerializable(false);
    if (get.getRevision() > 0 || !overlapsWrites(span, 0, replayedWrites)) {
      return read(reread, get.getRevision() > 0 ? get.getRevision() : revision - 1);
    }
    return overlapsWrites(span, replayedWrites, writes.size())
        ? intermediateStateError()
        : read(reread, revision);
  }

  private CompletableFuture<PutResponse> put(PutRequest put) {
    replayedWrites++;
    if (!put.getPrevKv()) {
      return CompletableFuture.completedFuture(PutResponse.getDefaultInstance());
    }
    return read(range(put.getKey(), ByteString.EMPTY), revision - 1)
        .thenApply(found ->
            found.getKvsCount() == 0
                ? PutResponse.getDefaultInstance()
                : PutResponse.newBuilder().setPrevKv(found.getKvs(0)).build());
  }

  private CompletableFuture<DeleteRangeResponse> delete(DeleteRangeRequest delete) {
    if (overlapsWrites(new Span(delete.getKey(), delete.getRangeEnd()), 0, replayedWrites++)) {
      return intermediateStateError();
    }
    return read(
            range(delete.getKey(), delete.getRangeEnd()).setCountOnly(!delete.getPrevKv()),
            revision - 1)
        .thenApply(found ->
            DeleteRangeResponse.newBuilder()
                .setDeleted(found.getCount())
                .addAllPrevKvs(found.getKvsList())
                .build());
  }

  private boolean overlapsWrites(Span span, int from, int to) {
    return writes.subList(from, to).stream().anyMatch(span::overlaps);
  }

  private static <T> CompletableFuture<T> intermediateStateError() {
    return CompletableFuture.failedFuture(
        new IllegalStateException(
            "cannot read the state between two writes of the same transaction"));
  }

  private static RangeRequest.Builder range(ByteString key, ByteString end) {
    return RangeRequest.newBuilder().setKey(key).setRangeEnd(end);
  }

  private CompletableFuture<RangeResponse> read(RangeRequest.Builder range, long at) {
    return transport.callInternal(
        Call.of(Rpc.RANGE, range.setRevision(at).build()).withDeadline(deadlineNs));
  }

  /** Starts an asynchronous step for each item, in order, and collects the results. */
  private static <A, B> CompletableFuture<List<B>> mapAll(
      List<A> items, Function<A, CompletableFuture<B>> step) {
    List<CompletableFuture<B>> futures = new ArrayList<>();
    items.forEach(item -> futures.add(step.apply(item)));
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new))
        .thenApply(nothing -> futures.stream().map(CompletableFuture::join).toList());
  }
}
