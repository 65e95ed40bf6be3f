package io.mooring.read;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.storage.Snapshot;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.machine.mvcc.DeferredReads;

/** Completes deferred replies as a reader thread does, for tests that compare whole replies. */
public final class LateReplies {

  private LateReplies() {}

  /** Returns the whole reply without its header, as of a snapshot. */
  public static MessageLite complete(DeferredReads reads, Snapshot snapshot) {
    ReplyBuffer reply = ReplyBuffer.forWrite(new WireBuffer(16), new MemoryAccount(1 << 30));
    Check.that(DeferredReplyWriter.write(reply, reads, snapshot), "the budget suffices");
    byte[] bytes = reply.bytes().toByteArray();
    try {
      return reads.txn() == null
          ? DeleteRangeResponse.parseFrom(bytes)
          : TxnResponse.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
