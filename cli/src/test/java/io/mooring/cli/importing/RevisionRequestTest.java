package io.mooring.cli.importing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.Event.EventType;
import io.mooring.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RevisionRequestTest {

  /** The default of etcd's {@code --max-txn-ops}. */
  private static final int SERVER_LIMIT = 128;

  private static Event put(String key) {
    KeyValue change =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8("v"))
            .setLease(7)
            .build();
    return Event.newBuilder().setKv(change).build();
  }

  private static Event delete(String key) {
    KeyValue change = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
    return Event.newBuilder().setType(EventType.DELETE).setKv(change).build();
  }

  @Test
  void aSingleChangeNeedsNoTransaction() {
    assertThat(RevisionRequest.of(List.of(put("a"))))
        .isEqualTo(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("a"))
                .setValue(ByteString.copyFromUtf8("v"))
                .setLease(7)
                .build());
    assertThat(RevisionRequest.of(List.of(delete("a"))))
        .isEqualTo(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
  }

  @Test
  void manyChangesKeepTheirOrderWithinTheLimitOfTheServer() {
    List<Event> events = IntStream.range(0, 5_000).mapToObj(i -> put("k" + i)).toList();
    TxnRequest request = (TxnRequest) RevisionRequest.of(events);
    List<String> keys = new ArrayList<>();
    collect(request.getSuccessList(), SERVER_LIMIT, keys);
    assertThat(keys).isEqualTo(IntStream.range(0, 5_000).mapToObj(i -> "k" + i).toList());
  }

  @Test
  void aKeyThatIsPutAndDeletedNeedsTransactionsOfTheirOwn() {
    TxnRequest request = (TxnRequest) RevisionRequest.of(List.of(put("a"), delete("a")));
    assertThat(request.getSuccessList()).hasSize(2).allMatch(RequestOp::hasRequestTxn);
  }

  @Test
  void onlyDeletesInTheOrderOfKeysCanBeThoseOfARange() {
    assertThat(RevisionRequest.looksLikeRangeDelete(List.of(delete("a"), delete("b")))).isTrue();
    assertThat(RevisionRequest.looksLikeRangeDelete(List.of(delete("b"), delete("a")))).isFalse();
    assertThat(RevisionRequest.looksLikeRangeDelete(List.of(delete("a"), put("b")))).isFalse();
  }

  /** Counts as a server does: the operations of all levels above one reduce its limit. */
  private static void collect(List<RequestOp> ops, int limit, List<String> keys) {
    assertThat(ops).hasSizeLessThanOrEqualTo(limit);
    for (RequestOp op : ops) {
      if (op.hasRequestTxn()) {
        collect(op.getRequestTxn().getSuccessList(), limit - ops.size(), keys);
      } else {
        keys.add(op.getRequestPut().getKey().toStringUtf8());
      }
    }
  }
}
