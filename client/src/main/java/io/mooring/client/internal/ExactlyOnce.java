package io.mooring.client.internal;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.internal.SlotPool.Slot;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Makes any write safe to retry, using only plain transactions. Confined to the event loop.
 *
 * <p>Each write in flight owns a <em>slot</em>, which is a marker key attached to one of the
 * client's leases. The write is sent as:
 *
 * <pre>
 *   if   the slot's mod revision is the last one seen
 *   then the write, and a put of the write's number into the slot
 *   else a get of the slot
 * </pre>
 *
 * <p>At most one copy of this request can succeed. If the else branch returns the write's number,
 * an earlier copy was applied at the slot's mod revision. To abandon a write, the client fences it
 * by advancing only the slot under the same comparison, after which no copy can succeed. When the
 * lease expires, the slot and its record of the outcome are lost, but no copy can succeed then
 * either, because its put refers to that lease.
 */
public final class ExactlyOnce {

  private static final String THEN = " then";
  private static final String ELSE = " else";
  private static final String ABANDONED = " abandoned";

  private final Transport transport;
  private final SlotPool slots;
  private long lastWriteNumber;

  public ExactlyOnce(Transport transport, LeaseKeeper keeper) {
    this.transport = transport;
    slots = new SlotPool(transport, keeper);
  }

  /**
   * Executes a write. May be called on any thread.
   *
   * @param mapper converts the response and its revision to the result
   */
  public <T> CompletableFuture<T> execute(
      RequestOp op, long timeoutNs, BiFunction<ResponseOp, Long, T> mapper) {
    checkDoesNotDeleteSlots(op);
    if (!transport.tryAcquireCallPermit()) {
      return CompletableFuture.failedFuture(transport.overloadedError());
    }
    long deadlineNs = System.nanoTime() + timeoutNs;
    return transport.start(caller -> {
      Write<T> write = new Write<>(op, deadlineNs, mapper, caller);
      if (!transport.loop.execute(write::begin)) {
        write.fail(Transport.closedError());
      }
      return write.result;
    });
  }

  private void checkDoesNotDeleteSlots(RequestOp op) {
    ByteString prefix = transport.settings.slotPrefix();
    DeleteRangeRequest delete = op.getRequestDeleteRange();
    if (!delete.getRangeEnd().isEmpty()
        && new ResponseReconstructor.Span(delete.getKey(), delete.getRangeEnd()).contains(prefix)) {
      throw new IllegalArgumentException(
          "an exactly-once write cannot delete its own bookkeeping keys under "
              + prefix.toStringUtf8());
    }
    op.getRequestTxn().getSuccessList().forEach(this::checkDoesNotDeleteSlots);
    op.getRequestTxn().getFailureList().forEach(this::checkDoesNotDeleteSlots);
  }

  private static RequestOp putMarker(Slot slot, String value) {
    return RequestOp.newBuilder()
        .setRequestPut(
            PutRequest.newBuilder()
                .setKey(slot.key)
                .setValue(ByteString.copyFromUtf8(value))
                .setLease(slot.lease.id()))
        .build();
  }

  private Call<?, ?, TxnResponse> guardedTxn(Slot slot, RequestOp... success) {
    TxnRequest.Builder txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(slot.key)
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(slot.modRevision))
            .addFailure(
                RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(slot.key)));
    for (RequestOp op : success) {
      txn.addSuccess(op);
    }
    return Call.of(Rpc.GUARDED_TXN, txn.build()).resendAfter(transport.settings.failoverTimeoutNs);
  }

  private final class Write<T> {
    final RequestOp op;
    final long deadlineNs;
    final BiFunction<ResponseOp, Long, T> mapper;
    final CompletableFuture<?> caller;
    final CompletableFuture<T> result = new CompletableFuture<>();
    String number = "";
    boolean mayBeApplied;

    Write(
        RequestOp op,
        long deadlineNs,
        BiFunction<ResponseOp, Long, T> mapper,
        CompletableFuture<?> caller) {
      this.op = op;
      this.deadlineNs = deadlineNs;
      this.mapper = mapper;
      this.caller = caller;
      var _ = result.whenComplete((value, error) -> transport.releaseCallPermit());
    }

    void begin() {
      long remainingNs = deadlineNs - System.nanoTime();
      if (caller.isDone()) {
        fail(Transport.cancelledError());
        return;
      }
      if (remainingNs <= 0) {
        fail(transport.unreachableError("the write timed out: "));
        return;
      }
      CompletableFuture<Slot> slotFuture = slots.take();
      Runnable cancel = slotFuture.isDone() ? () -> {} : startSlotTimeout(remainingNs);
      var _ =
          slotFuture.whenComplete((slot, error) -> {
            cancel.run();
            if (error == null && result.isDone()) {
              slot.release(slot.modRevision);
            } else if (error == null) {
              send(slot);
            } else if (AttemptFailure.isNoResponse(error)
                && !transport.settings.failFast
                && !result.isDone()) {
              transport.loop.schedule(Backoff.delayNs(1), this::begin);
            } else {
              fail(Transport.unwrap(error));
            }
          });
    }

    /**
     * Stops waiting for a slot at the deadline or on cancellation. Returns an action that cancels
     * the timer.
     */
    private Runnable startSlotTimeout(long remainingNs) {
      var _ = caller.whenComplete((value, error) -> result.cancel(false));
      return transport.loop.schedule(
          remainingNs, () -> fail(transport.unreachableError("timed out waiting for a session: ")));
    }

    private void send(Slot slot) {
      number = Long.toString(++lastWriteNumber);
      Call<?, ?, TxnResponse> call;
      if (op.hasRequestTxn()) {
        // Record in the slot which branch ran, because a compaction may erase that from history.
        TxnRequest.Builder marked =
            op.getRequestTxn().toBuilder()
                .addSuccess(putMarker(slot, number + THEN))
                .addFailure(putMarker(slot, number + ELSE));
        call = guardedTxn(slot, RequestOp.newBuilder().setRequestTxn(marked).build());
      } else {
        call = guardedTxn(slot, op, putMarker(slot, number + THEN));
      }
      var _ =
          transport
              .callInternal(call.withDeadline(deadlineNs).onBehalfOf(caller))
              .whenComplete((response, error) -> {
                mayBeApplied = call.mayBeApplied();
                if (error != null) {
                  onFailed(slot, Objects.requireNonNull(call.error()));
                } else if (response.getSucceeded()) {
                  slot.release(response.getHeader().getRevision());
                  succeed(response.getResponses(0), response.getHeader().getRevision());
                } else {
                  onSlotChanged(slot, response, null);
                }
              });
    }

    private void onFailed(Slot slot, MooringException error) {
      // The missing lease may be the write's or the slot's. Advancing the slot reveals which.
      boolean leaseMissing = StatusException.is(error, EtcdError.LEASE_NOT_FOUND);
      if (!mayBeApplied && !leaseMissing) {
        slot.release(slot.modRevision);
        fail(error);
        return;
      }
      Call<?, ?, TxnResponse> fence = guardedTxn(slot, putMarker(slot, number + ABANDONED));
      if (deadlineNs - System.nanoTime() > 0) {
        fence.withDeadline(deadlineNs);
      } else {
        fail(error); // still send the fence, which prevents a late copy from being applied
      }
      var _ =
          transport
              .callInternal(fence)
              .whenComplete((response, failure) -> {
                if (StatusException.is(failure, EtcdError.LEASE_NOT_FOUND)) {
                  slot.lease.markLostNow();
                  onSlotLost(slot);
                } else if (failure != null) {
                  slot.discard();
                  fail(error);
                } else if (response.getSucceeded()) {
                  slot.release(response.getHeader().getRevision());
                  mayBeApplied = false;
                  fail(error);
                } else {
                  onSlotChanged(slot, response, error);
                }
              });
    }

    /**
     * Handles a failed comparison. The slot was changed by a copy of the write, a copy of its
     * fence, or someone else.
     */
    private void onSlotChanged(
        Slot slot, TxnResponse response, @Nullable MooringException rejection) {
      RangeResponse read = response.getResponses(0).getResponseRange();
      KeyValue found = read.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : read.getKvs(0);
      String value = found.getValue().toStringUtf8();
      if (value.equals(number + THEN) || value.equals(number + ELSE)) {
        slot.release(found.getModRevision());
        recoverResponse(value.endsWith(THEN), found.getModRevision());
      } else if (rejection != null && value.equals(number + ABANDONED)) {
        slot.release(found.getModRevision());
        mayBeApplied = false;
        fail(rejection);
      } else {
        onSlotLost(slot);
      }
    }

    private void onSlotLost(Slot slot) {
      slot.discard();
      if (mayBeApplied) {
        fail(
            new MooringException(
                Reason.SESSION_LOST, "the record of the write was deleted when the session ended"));
      } else if (!result.isDone()) {
        transport.loop.execute(this::begin);
      }
    }

    private void recoverResponse(boolean succeeded, long revision) {
      if (result.isDone()) {
        return;
      }
      var _ =
          new ResponseReconstructor(transport, revision, deadlineNs)
              .reconstruct(op, succeeded)
              .whenComplete((response, error) -> {
                if (error == null) {
                  succeed(response, revision);
                  return;
                }
                Throwable cause = Transport.unwrap(error);
                result.completeExceptionally(
                    new MooringException(
                        Reason.OUTCOME_UNKNOWN,
                        "the write was applied at revision "
                            + revision
                            + ", but its result was lost: "
                            + cause.getMessage(),
                        cause));
              });
    }

    private void succeed(ResponseOp response, long revision) {
      result.complete(mapper.apply(response, revision));
    }

    void fail(Throwable error) {
      result.completeExceptionally(
          mayBeApplied
              ? new MooringException(
                  Reason.OUTCOME_UNKNOWN,
                  "the write may or may not have been applied: " + error.getMessage(),
                  error)
              : error);
    }
  }
}
