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
 * Replays revisions on another store with many requests in flight. With one round trip per
 * revision, the target would fall ever further behind a busy source.
 *
 * <p>Each revision must get its original number, but a server may process requests out of order.
 * Each request is therefore a transaction with two conditions: the preceding change has been
 * applied, and its own change has not. A request that arrives too early has no effect, and is
 * resent once it is the oldest unconfirmed request.
 *
 * <p>The pipeline accepts only revisions with a single small change, which covers almost all of
 * them. Used by a single thread.
 */
final class WritePipeline {

  private static final int MAX_IN_FLIGHT = 128;

  /**
   * The size limit for one change. It is far below the server's limit, because the conditions
   * enlarge the request.
   */
  private static final int MAX_CHANGE_BYTES = 64 << 10;

  private final RemoteCluster target;
  private final Deque<Write> inFlight = new ArrayDeque<>();

  private record Write(Event change, TxnRequest request, CompletableFuture<TxnResponse> response) {}

  WritePipeline(RemoteCluster target) {
    this.target = target;
  }

  static boolean accepts(Revision revision) {
    return revision.events().size() == 1
        && revision.events().get(0).getSerializedSize() <= MAX_CHANGE_BYTES;
  }

  boolean isEmpty() {
    return inFlight.isEmpty();
  }

  /**
   * Returns whether the oldest request must be confirmed before the next revision is sent. That is
   * the case if too many requests are in flight, or if the last one is a delete. A condition cannot
   * check that a delete has been applied, because a deleted key looks like one that has not been
   * written yet.
   */
  boolean mustWait() {
    Write last = inFlight.peekLast();
    return inFlight.size() >= MAX_IN_FLIGHT || (last != null && isDelete(last.change));
  }

  private static boolean isDelete(Event change) {
    return change.getType() == EventType.DELETE;
  }

  /**
   * Discards all requests after a failure. Waits until the client has stopped retrying each of
   * them.
   */
  void clear() {
    inFlight.forEach(write -> target.await(write.response.handle((response, failure) -> true)));
    inFlight.clear();
  }

  /** Sends the next revision. The caller must check {@link #mustWait} first. */
  void send(Revision revision) {
    Event change = revision.events().get(0);
    Write previous = inFlight.peekLast();
    TxnRequest request = request(change, previous == null ? null : previous.change);
    inFlight.add(new Write(change, request, target.transport().call(Call.of(Rpc.TXN, request))));
  }

  /**
   * Waits for the response to the oldest request.
   *
   * @return the revision that the target assigned to the change
   * @throws UnavailableException if it is unknown whether the change was applied
   */
  long confirmOldest() {
    Write oldest = inFlight.element();
    TxnResponse response = target.await(oldest.response);
    if (!response.getSucceeded()) {
      response = target.call(Rpc.TXN, oldest.request);
    }
    if (!response.getSucceeded()) {
      throw new UnavailableException(
          "the target has changed: it is at revision " + response.getHeader().getRevision());
    }
    inFlight.remove();
    return response.getHeader().getRevision();
  }

  /**
   * Builds the conditional request for a change.
   *
   * @param previous the previous revision's put if it may still be in flight, or else null
   */
  static TxnRequest request(Event change, @Nullable Event previous) {
    KeyValue changedKv = change.getKv();
    TxnRequest.Builder request = TxnRequest.newBuilder();
    if (previous != null) {
      KeyValue previousKv = previous.getKv();
      request.addCompare(
          compareModRevision(
              previousKv.getKey(), CompareResult.EQUAL, previousKv.getModRevision()));
    }
    return request
        .addCompare(
            compareModRevision(changedKv.getKey(), CompareResult.LESS, changedKv.getModRevision()))
        .addSuccess(RevisionRequest.operation(change))
        .build();
  }

  /** Returns a comparison of a key's mod revision, which is 0 if the key does not exist. */
  private static Compare compareModRevision(ByteString key, CompareResult result, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setTarget(CompareTarget.MOD)
        .setResult(result)
        .setModRevision(revision)
        .build();
  }
}
