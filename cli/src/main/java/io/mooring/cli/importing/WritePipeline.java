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
import io.mooring.net.client.MemberConnection;
import io.mooring.net.client.MemberException;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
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

  private final MemberConnection target;
  private final Deque<Write> writes = new ArrayDeque<>();

  private record Write(Event change, TxnRequest request, Future<TxnResponse> answer) {}

  WritePipeline(MemberConnection target) {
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

  /** Forgets all requests, after the connection has failed. */
  void clear() {
    writes.clear();
  }

  /** Sends the next revision. The caller has looked at {@link #mustWait}. */
  void send(Revision revision) {
    Event change = revision.events().get(0);
    Write before = writes.peekLast();
    TxnRequest request = request(change, before == null ? null : before.change);
    writes.add(
        new Write(
            change,
            request,
            target
                .client()
                .call(target.target(), "KV", "Txn", request, TxnResponse.getDefaultInstance())));
  }

  /**
   * Waits for the answer to the oldest request.
   *
   * @return the revision that the change has got
   * @throws MemberException if it is unknown whether the change was made
   */
  long confirm() {
    Write oldest = writes.element();
    TxnResponse answer = target.await(oldest.answer);
    if (!answer.getSucceeded()) {
      answer = target.call("KV", "Txn", oldest.request, TxnResponse.getDefaultInstance());
    }
    if (!answer.getSucceeded()) {
      throw new MemberException(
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
