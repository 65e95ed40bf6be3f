package io.mooring.cli.importing;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.Compare.CompareResult;
import io.mooring.api.etcdserverpb.Compare.CompareTarget;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.Event.EventType;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.cli.importing.RevisionWatch.Revision;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.member.bootstrap.RemoteCluster.UnavailableException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Repeats revisions in another store, many at a time: with one round trip for each of them, the
 * copy of a busy store would fall further and further behind.
 *
 * <p>Each revision must get its own number again, but a server may handle requests in another order
 * than they were sent. So each one has two conditions: the change before it is there, and its own
 * is not. A request that comes too early changes nothing, and is sent again when its turn has come.
 *
 * <p>This is for revisions with one small change, as almost all are. Used by one thread.
 */
final class WritePipeline {

  private static final int MAX_REQUESTS = 128;

  /** Far below what a server accepts, since the conditions make a request larger. */
  private static final int MAX_BYTES = 64 << 10;

  private final RemoteCluster target;
  private final Deque<Write> writes = new ArrayDeque<>();

  private record Write(Event change, TxnRequest request, CompletableFuture<TxnResponse> answer) {}

  WritePipeline(RemoteCluster target) {
    this.target = target;
  }

  static boolean accepts(Revision revision) {
    return revision.events().size() == 1
        && revision.events().get(0).getSerializedSize() <= MAX_BYTES;
  }

  boolean isEmpty() {
    return writes.isEmpty();
  }

  /**
   * Returns whether the oldest answer must come before the next revision is sent: when too many are
   * missing, and after a delete. For no condition can tell a key that is gone from one that has yet
   * to come.
   */
  boolean mustWait() {
    Write last = writes.peekLast();
    return writes.size() >= MAX_REQUESTS || (last != null && isDelete(last.change));
  }

  private static boolean isDelete(Event change) {
    return change.getType() == EventType.DELETE;
  }

  /** Forgets all requests after a failure, once the client has stopped trying each of them. */
  void clear() {
    writes.forEach(write -> target.await(write.answer.handle((answer, failure) -> true)));
    writes.clear();
  }

  /** Sends the next revision. The caller has looked at {@link #mustWait}. */
  void send(Revision revision) {
    Event change = revision.events().get(0);
    Write before = writes.peekLast();
    TxnRequest request = request(change, before == null ? null : before.change);
    writes.add(new Write(change, request, target.transport().call(Call.of(Rpc.TXN, request))));
  }

  /**
   * Waits for the answer to the oldest request.
   *
   * @return the revision that the change has got
   * @throws UnavailableException if it is unknown whether the change was made
   */
  long confirm() {
    Write oldest = writes.element();
    TxnResponse answer = target.await(oldest.answer);
    if (!answer.getSucceeded()) {
      answer = target.call(Rpc.TXN, oldest.request);
    }
    if (!answer.getSucceeded()) {
      throw new UnavailableException(
          "the target has changed: it is at revision " + answer.getHeader().getRevision());
    }
    writes.remove();
    return answer.getHeader().getRevision();
  }

  /**
   * Makes the request for a change.
   *
   * @param before the put of the revision before, if that may not have arrived yet
   */
  static TxnRequest request(Event change, @Nullable Event before) {
    KeyValue made = change.getKv();
    TxnRequest.Builder request = TxnRequest.newBuilder();
    if (before != null) {
      KeyValue last = before.getKv();
      request.addCompare(modified(last.getKey(), CompareResult.EQUAL, last.getModRevision()));
    }
    return request
        .addCompare(modified(made.getKey(), CompareResult.LESS, made.getModRevision()))
        .addSuccess(RevisionRequest.operation(change))
        .build();
  }

  /** A condition for the revision of a key, which is 0 for a key that does not exist. */
  private static Compare modified(ByteString key, CompareResult result, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(CompareTarget.MOD)
        .setResult(result)
        .setModRevision(revision)
        .build();
  }
}
