package io.mooring.read;

import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.ResponseOp.ResponseCase;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.storage.Snapshot;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import io.mooring.machine.mvcc.DeferredReads;
import io.mooring.machine.mvcc.RangeResult;
import io.mooring.machine.mvcc.RangeScan;
import java.util.Iterator;

/**
 * Encodes the response to a transaction or delete whose key-values were not read when the command
 * was applied ({@link DeferredReads}). Reading them here keeps large responses off the apply
 * thread.
 *
 * <p>The response extends its memory reservation every {@link #SLICE_BYTES}, so one transaction
 * with many large ranges is limited in the same way as many clients with one range each.
 *
 * <p>Runs on a reader thread, which may wait for the disk.
 */
final class DeferredReplyWriter {

  /** The number of bytes encoded between extensions of the reservation. */
  private static final int SLICE_BYTES = 256 << 10;

  /** The initial chunk size of the small buffers that hold one operation's response. */
  private static final int OP_CHUNK_BYTES = 64;

  private final ReplyBuffer reply;
  private final DeferredReads reads;
  private final Snapshot snapshot;
  private final Iterator<DeferredReads.Item> items;

  /**
   * The size of all key-values in the response so far, most of which are still in nested buffers.
   */
  private long keyValueBytes;

  /** The number of key-values in the operation response that is being encoded. */
  private int keyValueCount;

  /** Unwinds the encoding of nested responses when the budget is exhausted. */
  private static final class BudgetExceededException extends RuntimeException {
    private static final long serialVersionUID = 1;

    BudgetExceededException() {
      super("the reply budget is used up", null, false, false);
    }
  }

  private DeferredReplyWriter(ReplyBuffer reply, DeferredReads reads, Snapshot snapshot) {
    this.reply = reply;
    this.reads = reads;
    this.snapshot = snapshot;
    this.items = reads.items().iterator();
  }

  /**
   * Appends everything that follows the header.
   *
   * @param reply already contains the header. The caller keeps ownership, and must close it even if
   *     this method throws
   * @return false if the budget was insufficient
   */
  static boolean write(ReplyBuffer reply, DeferredReads reads, Snapshot snapshot) {
    DeferredReplyWriter writer = new DeferredReplyWriter(reply, reads, snapshot);
    try {
      TxnResponse txn = reads.txn();
      if (txn == null) {
        writer.writeKeyValues(reply.bytes(), writer.items.next());
      } else {
        writer.writeTxn(reply.bytes(), txn);
      }
    } catch (BudgetExceededException e) {
      return false;
    }
    Check.that(!writer.items.hasNext(), "a deferred read has no placeholder in the response");
    return reply.reserve();
  }

  private void writeTxn(WireBuffer out, TxnResponse txn) {
    out.writeBoolField(TxnResponse.SUCCEEDED_FIELD_NUMBER, txn.getSucceeded());
    for (ResponseOp op : txn.getResponsesList()) {
      if (op.getResponseCase() == ResponseCase.RESPONSE_NOT_SET) {
        writeDeferred(out, items.next());
      } else if (op.hasResponseTxn()) {
        WireBuffer nested = new WireBuffer(OP_CHUNK_BYTES);
        HeaderWriter.writeNested(nested, 0);
        writeTxn(nested, op.getResponseTxn());
        appendOp(out, ResponseOp.RESPONSE_TXN_FIELD_NUMBER, nested);
      } else {
        out.beginDelimitedField(TxnResponse.RESPONSES_FIELD_NUMBER, op.getSerializedSize());
        out.writeMessage(op);
        keyValueBytes += op.getSerializedSize();
      }
    }
  }

  private void writeDeferred(WireBuffer out, DeferredReads.Item item) {
    WireBuffer response = new WireBuffer(OP_CHUNK_BYTES);
    HeaderWriter.writeNested(response, item.headerRevision());
    writeKeyValues(response, item);
    int field =
        switch (item.kind()) {
          case RANGE -> ResponseOp.RESPONSE_RANGE_FIELD_NUMBER;
          case PUT -> ResponseOp.RESPONSE_PUT_FIELD_NUMBER;
          case DELETE -> ResponseOp.RESPONSE_DELETE_RANGE_FIELD_NUMBER;
        };
    appendOp(out, field, response);
  }

  private static void appendOp(WireBuffer out, int field, WireBuffer response) {
    WireBuffer prefix = new WireBuffer(OP_CHUNK_BYTES);
    prefix.beginDelimitedField(field, response.size());
    out.beginDelimitedField(TxnResponse.RESPONSES_FIELD_NUMBER, prefix.size() + response.size());
    append(out, prefix);
    append(out, response);
  }

  /**
   * Appends a buffer, copying it if it is small. A small buffer's last chunk is mostly empty, so
   * keeping thousands of them would use far more memory than the budget accounts for.
   */
  private static void append(WireBuffer out, WireBuffer part) {
    if (part.size() < WireBuffer.CHUNK_BYTES) {
      part.chunks().forEach(out::writeBytes);
    } else {
      out.transferFrom(part);
    }
  }

  /** Reads and appends one operation's key-values, followed by its count fields. */
  private void writeKeyValues(WireBuffer response, DeferredReads.Item item) {
    keyValueCount = 0;
    int field =
        switch (item.kind()) {
          case RANGE -> RangeResponse.KVS_FIELD_NUMBER;
          case PUT -> PutResponse.PREV_KV_FIELD_NUMBER;
          case DELETE -> DeleteRangeResponse.PREV_KVS_FIELD_NUMBER;
        };
    RangeResult result;
    try (RangeScan scan =
        reads.scan(
            item,
            snapshot,
            encoded -> {
              keyValueCount++;
              keyValueBytes += encoded.remaining();
              response.writeBytesField(field, encoded);
            })) {
      boolean done = false;
      while (!done) {
        done = scan.advance(Integer.MAX_VALUE, SLICE_BYTES);
        if (!reply.reserve(keyValueBytes + scan.heldBytes())) {
          throw new BudgetExceededException();
        }
      }
      result = scan.result();
    }
    switch (item.kind()) {
      case RANGE -> {
        response.writeBoolField(RangeResponse.MORE_FIELD_NUMBER, result.more());
        response.writeInt64Field(RangeResponse.COUNT_FIELD_NUMBER, result.count());
      }
      case PUT ->
          Check.that(
              keyValueCount == 1, "a put must have exactly one previous version", keyValueCount);
      case DELETE ->
          response.writeInt64Field(DeleteRangeResponse.DELETED_FIELD_NUMBER, keyValueCount);
    }
  }
}
