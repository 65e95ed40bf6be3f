package io.mooring.cli.importing;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.Event.EventType;
import io.mooring.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Builds the request that replays one revision's changes on another store, in the same order. The
 * request is no larger than the original, so the other store also accepts it.
 */
final class RevisionRequest {

  /**
   * The maximum number of top-level operations. A server limits the sum of the operation counts
   * along each path of nested transactions to 128, which allows 32 at the top level plus six nested
   * levels of 16.
   */
  static final int MAX_OPS = 32;

  private static final int MAX_NESTED_OPS = 16;

  private RevisionRequest() {}

  /** Returns a put, a delete or a transaction. */
  static Message of(List<Event> events) {
    if (events.size() == 1) {
      KeyValue change = events.get(0).getKv();
      return isDelete(events.get(0)) ? delete(change) : put(change);
    }
    Set<ByteString> keys = new HashSet<>();
    List<RequestOp> ops = new ArrayList<>();
    for (Event event : events) {
      keys.add(event.getKv().getKey());
      ops.add(operation(event));
    }
    if (keys.size() < events.size()) {
      // A transaction can put and then delete the same key only in separate nested transactions.
      ops.replaceAll(op -> nested(List.of(op)));
    }
    while (ops.size() > MAX_OPS) {
      List<RequestOp> groups = new ArrayList<>();
      for (int i = 0; i < ops.size(); i += MAX_NESTED_OPS) {
        groups.add(nested(ops.subList(i, Math.min(i + MAX_NESTED_OPS, ops.size()))));
      }
      ops = groups;
    }
    return TxnRequest.newBuilder().addAllSuccess(ops).build();
  }

  /**
   * Returns whether a revision consists only of deletes in ascending key order, like a range
   * delete. If the range contains no other keys, one much smaller request has the same effect.
   */
  static boolean looksLikeRangeDelete(List<Event> events) {
    for (int i = 0; i < events.size(); i++) {
      if (!isDelete(events.get(i)) || (i > 0 && !isAscending(events.get(i - 1), events.get(i)))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isAscending(Event first, Event second) {
    return ByteString.unsignedLexicographicalComparator()
            .compare(first.getKv().getKey(), second.getKv().getKey())
        < 0;
  }

  private static boolean isDelete(Event event) {
    return event.getType() == EventType.DELETE;
  }

  /** Returns the operation that replays one event. */
  static RequestOp operation(Event event) {
    RequestOp.Builder op = RequestOp.newBuilder();
    return isDelete(event)
        ? op.setRequestDeleteRange(delete(event.getKv())).build()
        : op.setRequestPut(put(event.getKv())).build();
  }

  private static RequestOp nested(List<RequestOp> ops) {
    return RequestOp.newBuilder().setRequestTxn(TxnRequest.newBuilder().addAllSuccess(ops)).build();
  }

  private static PutRequest put(KeyValue change) {
    return PutRequest.newBuilder()
        .setKey(change.getKey())
        .setValue(change.getValue())
        .setLease(change.getLease())
        .build();
  }

  private static DeleteRangeRequest delete(KeyValue change) {
    return DeleteRangeRequest.newBuilder().setKey(change.getKey()).build();
  }
}
