package io.mooring.service.local;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.etcdserverpb.Compare;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RequestOp;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.internalpb.Command;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.base.Check;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.ReplyStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Queues candidates for ownership of a name, which is a lock or an election's leadership. Each
 * candidate has a key under the name. The key ends with the candidate's lease ID, and is attached
 * to that lease. The oldest key owns the name:
 *
 * <pre>
 *   name/694d9a   created at revision 7    the owner
 *   name/694d9c   created at revision 9    waits until 694d9a is gone
 *   name/694d9f   created at revision 12   waits until 694d9c is gone
 * </pre>
 *
 * <p>A waiting call watches its own key and its predecessor's, so an owner's release wakes only one
 * call, however many are waiting. A call that has waited succeeds only after a linearizable read
 * finds its key and no older one (P26).
 *
 * <p>A call that ends without success removes its key. It must not do so if the client has
 * meanwhile retried the request, possibly on another member, and now owns the name with the same
 * key. Unlike in etcd, each call therefore writes the key even if it already exists, and removes it
 * only if no later call has written it. The calls may also arrive in the opposite order, so a call
 * that found the key already present removes it only while an older key exists. The retry then
 * fails, but an owner never loses the name.
 *
 * <p>As a result, a key may remain until its lease expires. This happens if the key becomes the
 * oldest before a call that found it present has removed it, or if the key's write times out with
 * an unknown outcome.
 *
 * <p>Each client event loop has its own instance, confined to that loop.
 */
public final class KeyQueue {

  private static final ByteString SLASH = ByteString.copyFromUtf8("/");

  /** The byte that follows a slash, used as the range end for the keys under a name. */
  private static final ByteString AFTER_SLASH = ByteString.copyFromUtf8("0");

  /** Delay before retrying a request that failed with a transient error. */
  public static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LocalClient client;
  private final Consensus consensus;

  /** Creates the instance for one event loop, using that loop's client. */
  public KeyQueue(LocalClient client, Consensus consensus) {
    this.client = client;
    this.consensus = consensus;
  }

  /**
   * A call's request to own a name.
   *
   * @param leaseId the key's lease; 0 to grant a new one
   * @param value the key's value; null keeps the value of an existing key
   * @param keyLostError the error to report if the key disappears while the call is waiting
   */
  public record Claim(
      ByteString name, long leaseId, @Nullable ByteString value, EtcdError keyLostError) {}

  /**
   * A name that a call has acquired.
   *
   * @param key the call's key in the queue
   * @param leaseId the key's lease
   * @param createRevision the key's create revision, which increases with each owner
   * @param enteredRevision the store revision when the call entered the queue
   * @param ownedRevision a store revision at which the key was the oldest, which makes it a fencing
   *     token
   */
  public record Ownership(
      ByteString key,
      long leaseId,
      long createRevision,
      long enteredRevision,
      long ownedRevision) {}

  /** Returns the range of all keys under a name. */
  public static KeyRange keysUnder(ByteString name) {
    return KeyRange.of(name.concat(SLASH), name.concat(AFTER_SLASH));
  }

  /** Returns a request for the oldest key under a name. */
  public static RangeRequest.Builder oldest(ByteString name) {
    return byCreateRevision(name, RangeRequest.SortOrder.ASCEND);
  }

  private static RangeRequest.Builder byCreateRevision(
      ByteString name, RangeRequest.SortOrder order) {
    return RangeRequest.newBuilder()
        .setKey(name.concat(SLASH))
        .setRangeEnd(name.concat(AFTER_SLASH))
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(order)
        .setLimit(1);
  }

  /**
   * Waits until the call owns the name, and then responds. A call that ends in any other way
   * removes its key, if that is safe.
   *
   * @param responseBuilder builds the response
   */
  public void enter(
      CallContext call,
      Claim claim,
      ReplyStream replies,
      Function<Ownership, ReplyBuffer> responseBuilder) {
    new Candidate(call, claim, replies, responseBuilder).enter();
  }

  /** One call, from its arrival until it ends. */
  private final class Candidate implements LocalClient.WatchListener {

    private final CallContext call;
    private final Claim claim;
    private final ReplyStream replies;
    private final Function<Ownership, ReplyBuffer> responseBuilder;
    private final List<LocalClient.Watch> watches = new ArrayList<>(2);
    private LocalClient.@Nullable Session session;
    private long leaseId;
    private ByteString key = ByteString.EMPTY;
    private long createRevision;
    private long enteredRevision;

    /** The revision at which this call wrote the key; 0 if it must not remove the key. */
    private long writtenRevision;

    private boolean succeeded;

    Candidate(
        CallContext call,
        Claim claim,
        ReplyStream replies,
        Function<Ownership, ReplyBuffer> responseBuilder) {
      this.call = call;
      this.claim = claim;
      this.replies = replies;
      this.responseBuilder = responseBuilder;
      this.leaseId = claim.leaseId();
    }

    void enter() {
      replies.onClose(this::onClosed);
      client
          .open(call, keysUnder(claim.name()))
          .compose(opened -> {
            session = opened;
            return client.leaseOrGrant(opened.context(), claim.leaseId());
          })
          .onSuccess(granted -> {
            leaseId = granted;
            String suffix = Long.toString(granted, 16);
            key = claim.name().concat(SLASH).concat(ByteString.copyFromUtf8(suffix));
            writeKey(0, 0);
          })
          .onFailure(this::fail);
    }

    private LocalClient.Session session() {
      return Check.present(session, "the candidate's session is not open");
    }

    /**
     * Creates the key, or rewrites it if it exists.
     *
     * @param existingCreateRevision the existing key's create revision; 0 if the key is expected
     *     not to exist
     * @param ownedRevision the store revision at which that key was found to be the oldest, or 0
     */
    private void writeKey(long existingCreateRevision, long ownedRevision) {
      if (replies.isClosed()) {
        removeKey();
        return;
      }
      PutRequest.Builder put = PutRequest.newBuilder().setKey(key);
      ByteString value = claim.value();
      if (existingCreateRevision != 0 && value == null) {
        put.setIgnoreValue(true).setIgnoreLease(true);
      } else {
        put.setValue(value == null ? ByteString.EMPTY : value).setLease(leaseId);
      }
      TxnRequest request =
          TxnRequest.newBuilder()
              .addCompare(
                  Compare.newBuilder()
                      .setKey(key)
                      .setTarget(Compare.CompareTarget.CREATE)
                      .setCreateRevision(existingCreateRevision))
              .addSuccess(range(oldest(claim.name())))
              .addSuccess(RequestOp.newBuilder().setRequestPut(put))
              .addFailure(range(RangeRequest.newBuilder().setKey(key)))
              .addFailure(range(oldest(claim.name())))
              .build();
      client
          .txn(session().context(), request)
          .onSuccess(response -> {
            if (response.getSucceeded()) {
              onKeyWritten(existingCreateRevision, ownedRevision, response);
            } else {
              retryWrite(response);
            }
          })
          .onFailure(this::fail);
    }

    /** Retries a write that found the key in an unexpected state. */
    private void retryWrite(TxnResponse response) {
      List<KeyValue> ownKey = rangeResult(response, 0);
      if (ownKey.isEmpty()) {
        writeKey(0, 0);
      } else {
        boolean owned = rangeResult(response, 1).get(0).getKey().equals(key);
        writeKey(ownKey.get(0).getCreateRevision(), owned ? response.getHeader().getRevision() : 0);
      }
    }

    private void onKeyWritten(
        long existingCreateRevision, long ownedRevision, TxnResponse response) {
      List<KeyValue> owner = rangeResult(response, 0);
      boolean owned;
      writtenRevision = response.getHeader().getRevision();
      // An owner that retries gets the revision before this write, because etcd writes nothing in
      // that case.
      enteredRevision = ownedRevision != 0 ? ownedRevision : writtenRevision;
      if (existingCreateRevision == 0) {
        createRevision = writtenRevision;
        owned = owner.isEmpty();
      } else {
        createRevision = existingCreateRevision;
        owned = owner.get(0).getCreateRevision() == existingCreateRevision;
      }
      if (replies.isClosed()) {
        removeKey();
      } else if (owned) {
        succeed(enteredRevision);
      } else {
        readQueue();
      }
    }

    /** Reads the queue, and then either completes the call or waits for the next change. */
    private void readQueue() {
      if (replies.isClosed()) {
        return;
      }
      TxnRequest request =
          TxnRequest.newBuilder()
              .addSuccess(range(RangeRequest.newBuilder().setKey(key)))
              .addSuccess(
                  range(
                      byCreateRevision(claim.name(), RangeRequest.SortOrder.DESCEND)
                          .setMaxCreateRevision(createRevision - 1)))
              .build();
      client
          .txn(session().context(), request)
          .onSuccess(this::onQueueRead)
          .onFailure(cause -> {
            if (LocalClient.isTransient(cause)) {
              call.loop().timer(RETRY_NS, this::readQueue);
            } else {
              fail(cause);
            }
          });
    }

    private void onQueueRead(TxnResponse response) {
      long revision = response.getHeader().getRevision();
      List<KeyValue> ownKey = rangeResult(response, 0);
      List<KeyValue> predecessor = rangeResult(response, 1);
      if (replies.isClosed()) {
        return;
      }
      if (ownKey.isEmpty() || ownKey.get(0).getCreateRevision() != createRevision) {
        writtenRevision = 0;
        fail(claim.keyLostError().exception());
      } else if (predecessor.isEmpty()) {
        succeed(revision);
      } else {
        watch(key, revision + 1);
        watch(predecessor.get(0).getKey(), revision + 1);
      }
    }

    private void watch(ByteString watched, long fromRevision) {
      KeyRange range = KeyRange.of(watched, ByteString.EMPTY);
      watches.add(session().watch(range, fromRevision, this));
    }

    @Override
    public void onEvents(long revision, List<Event> events) {
      if (events.stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
        scheduleReadQueue();
      }
    }

    @Override
    public void onEnd(String rejection) {
      if (rejection.isEmpty()) {
        scheduleReadQueue();
      } else {
        TransportError error = new TransportError(Code.UNKNOWN, rejection);
        call.loop().execute(() -> fail(error.exception()));
      }
    }

    private void scheduleReadQueue() {
      call.loop()
          .execute(() -> {
            // The other watch may have reported a change in the same event loop iteration.
            if (!watches.isEmpty()) {
              closeWatches();
              readQueue();
            }
          });
    }

    private void closeWatches() {
      watches.forEach(LocalClient.Watch::close);
      watches.clear();
    }

    private void succeed(long ownedRevision) {
      replies.send(
          responseBuilder.apply(
              new Ownership(key, leaseId, createRevision, enteredRevision, ownedRevision)));
      // Sending may have revealed that the client is gone.
      if (!replies.isClosed()) {
        succeeded = true;
        replies.end();
      }
    }

    private void fail(Throwable cause) {
      replies.fail(LocalClient.withoutCode(cause));
    }

    /** Called when the call has ended, for any reason. */
    private void onClosed() {
      closeWatches();
      if (!succeeded) {
        removeKey();
      }
    }

    /**
     * Removes what this call has written. The member acts under its own identity, because the user
     * may have lost permission by now. If the lease was granted for this call, it is revoked, which
     * also blocks a key write whose outcome is unknown.
     */
    private void removeKey() {
      Command.Builder command = Command.newBuilder().setByMember(true);
      if (leaseId != claim.leaseId()) {
        command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId));
      } else if (writtenRevision != 0) {
        command.setTxn(
            writtenRevision == createRevision
                ? deleteIfUnchangedTxn()
                : unlessOwner(deleteIfUnchangedTxn()));
      } else {
        return;
      }
      consensus
          .propose(call.loop(), command.build(), CallContext.NO_DEADLINE)
          .onFailure(cause -> {
            if (LocalClient.isTransient(cause)) {
              call.loop().timer(RETRY_NS, this::removeKey);
            }
          });
    }

    /** Returns a transaction that deletes the key, unless another call has written it since. */
    private TxnRequest deleteIfUnchangedTxn() {
      return TxnRequest.newBuilder()
          .addCompare(
              Compare.newBuilder()
                  .setKey(key)
                  .setTarget(Compare.CompareTarget.MOD)
                  .setModRevision(writtenRevision))
          .addSuccess(
              RequestOp.newBuilder()
                  .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)))
          .build();
    }

    /** Wraps a transaction so that it runs only if the queue has a key older than this call's. */
    private TxnRequest unlessOwner(TxnRequest request) {
      Compare.Builder noneIsOlder =
          Compare.newBuilder()
              .setKey(claim.name().concat(SLASH))
              .setRangeEnd(claim.name().concat(AFTER_SLASH))
              .setTarget(Compare.CompareTarget.CREATE)
              .setResult(Compare.CompareResult.GREATER)
              .setCreateRevision(createRevision - 1);
      return TxnRequest.newBuilder()
          .addCompare(noneIsOlder)
          .addFailure(RequestOp.newBuilder().setRequestTxn(request))
          .build();
    }
  }

  /** Returns a keys-only range operation. */
  private static RequestOp range(RangeRequest.Builder request) {
    return RequestOp.newBuilder().setRequestRange(request.setKeysOnly(true)).build();
  }

  private static List<KeyValue> rangeResult(TxnResponse response, int operation) {
    return response.getResponses(operation).getResponseRange().getKvsList();
  }
}
