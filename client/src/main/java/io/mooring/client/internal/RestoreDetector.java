package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the store has lost history that this client has seen, as after a restore, and
 * notifies everything that depends on that history. Confined to the event loop.
 *
 * <p>Response headers do not reveal this: a restored store may keep its cluster ID and term, and
 * its revision soon passes the old one. However, a store cannot be replaced without interrupting
 * the client's connection or stream. After each interruption, this class looks for the client's
 * last write, because a restore that undid any of the client's writes also undid the last one. Each
 * watch verifies its own range and reports the result here.
 */
final class RestoreDetector {

  static final String HISTORY_REPLACED_MESSAGE =
      "the store's history has changed, for example because it was restored from a backup";

  private static final System.Logger LOG = System.getLogger(RestoreDetector.class.getName());

  private record Write(ByteString key, long revision, boolean deleted) {}

  private final Transport transport;
  private final List<Runnable> listeners = new ArrayList<>();
  private long interruptions;
  private long replacements;
  private @Nullable Write lastWrite;
  private boolean verifying;

  RestoreDetector(Transport transport) {
    this.transport = transport;
  }

  /** Adds a listener. Must be called before the client's first call. */
  void addReplacementListener(Runnable listener) {
    listeners.add(listener);
  }

  /**
   * Returns the number of interruptions. As long as it does not change, the client is talking to
   * the same store.
   */
  long interruptions() {
    return interruptions;
  }

  /** Records the response to a write. */
  void onWritten(MessageLite request, MessageLite response) {
    if (request instanceof PutRequest put && response instanceof PutResponse done) {
      lastWrite = new Write(put.getKey(), done.getHeader().getRevision(), false);
    } else if (request instanceof DeleteRangeRequest delete
        && response instanceof DeleteRangeResponse done) {
      onDeleted(delete, done, done.getHeader().getRevision());
    } else if (request instanceof TxnRequest txn && response instanceof TxnResponse done) {
      onCommitted(txn, done, done.getHeader().getRevision());
    }
  }

  private void onDeleted(DeleteRangeRequest delete, DeleteRangeResponse done, long revision) {
    if (delete.getRangeEnd().isEmpty() && done.getDeleted() == 1) {
      lastWrite = new Write(delete.getKey(), revision, true);
    }
  }

  private void onCommitted(TxnRequest txn, TxnResponse done, long revision) {
    List<RequestOp> branch = done.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
    for (int i = 0; i < Math.min(branch.size(), done.getResponsesCount()); i++) {
      RequestOp op = branch.get(i);
      ResponseOp result = done.getResponses(i);
      switch (op.getRequestCase()) {
        case REQUEST_PUT -> lastWrite = new Write(op.getRequestPut().getKey(), revision, false);
        case REQUEST_DELETE_RANGE ->
            onDeleted(op.getRequestDeleteRange(), result.getResponseDeleteRange(), revision);
        case REQUEST_TXN -> onCommitted(op.getRequestTxn(), result.getResponseTxn(), revision);
        default -> {}
      }
    }
  }

  /** Records that the next response may come from a different store. */
  void onInterrupted() {
    interruptions++;
    if (lastWrite != null && !verifying) {
      verifying = true;
      verify(lastWrite, 0);
    }
  }

  private void verify(Write write, int failures) {
    var _ =
        reportIfReplaced(
                isInHistory(write).exceptionallyCompose(error -> checkCompactedWrite(write, error)))
            .whenComplete((unchanged, error) -> {
              verifying = error != null && AttemptFailure.isNoResponse(error);
              if (verifying) {
                transport.loop.schedule(
                    Backoff.delayNs(failures + 1), () -> verify(write, failures + 1));
              }
            });
  }

  private CompletableFuture<Boolean> isInHistory(Write write) {
    if (!write.deleted) {
      return testModRevision(write.key, write.revision, mod -> mod == write.revision);
    }
    return testModRevision(write.key, write.revision - 1, mod -> mod != 0)
        .thenCombine(
            testModRevision(write.key, write.revision, mod -> mod == 0), Boolean::logicalAnd);
  }

  /**
   * If the write's revision is unreadable, the write is known to be lost only if the key's current
   * version predates it, or if a restore or recovery skipped that revision.
   */
  private CompletableFuture<Boolean> checkCompactedWrite(Write write, Throwable error) {
    return StatusException.is(error, EtcdError.COMPACTED)
        ? testModRevision(write.key, 0, mod -> mod == 0 || mod >= write.revision)
            .thenCombine(
                GapProbe.wasSkipped(transport, write.key, write.revision),
                (plausible, skipped) -> plausible && !skipped)
        : CompletableFuture.failedFuture(error);
  }

  /** Tests a key's mod revision, which is 0 if the key is absent. */
  private CompletableFuture<Boolean> testModRevision(
      ByteString key, long revision, LongPredicate expected) {
    RangeRequest read =
        RangeRequest.newBuilder().setKey(key).setRevision(revision).setKeysOnly(true).build();
    return transport.callInternal(
        new Call<>(
            Rpc.RANGE,
            read,
            found ->
                expected.test(found.getKvsCount() == 0 ? 0 : found.getKvs(0).getModRevision())));
  }

  /**
   * Notifies the listeners if a linearizable read at a past revision disagrees with what the client
   * has seen, or finds that the revision does not exist yet.
   *
   * @return a future for whether the history is unchanged, which completes after the listeners have
   *     run. It fails if the read failed for any other reason
   */
  CompletableFuture<Boolean> reportIfReplaced(CompletableFuture<Boolean> historyMatches) {
    long replacementsBefore = replacements;
    return historyMatches
        .exceptionallyCompose(error ->
            StatusException.is(error, EtcdError.FUTURE_REVISION)
                ? CompletableFuture.completedFuture(false)
                : CompletableFuture.failedFuture(error))
        .thenApply(unchanged -> {
          // Many reads may detect the same replacement. Notify only once, because anything
          // started since then is valid.
          if (!unchanged && replacementsBefore == replacements) {
            replacements++;
            lastWrite = null;
            LOG.log(System.Logger.Level.WARNING, HISTORY_REPLACED_MESSAGE);
            listeners.forEach(Runnable::run);
          }
          return unchanged;
        });
  }
}
