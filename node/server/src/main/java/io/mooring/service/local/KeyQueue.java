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
 * Queues for the ownership of a name, which is a lock or the leadership of an election. Each
 * candidate has a key below the name. The key ends with the candidate's lease and disappears with
 * it. The oldest key owns the name:
 *
 * <pre>
 *   name/694d9a   created at revision 7    the owner
 *   name/694d9c   created at revision 9    waits until 694d9a is gone
 *   name/694d9f   created at revision 12   waits until 694d9c is gone
 * </pre>
 *
 * <p>A waiting call watches its own key and the one before it. The end of an owner therefore wakes
 * one call, however many wait. A call that has waited succeeds after a linearizable read that has
 * found its key, with no older one (P26).
 *
 * <p>A call that ends without success removes its key. It must not do so if the client has sent the
 * request again meanwhile, perhaps to another member, and now owns the name with the same key.
 * Therefore each call writes the key, even if it exists, and removes it only if no later call has
 * written it. etcd does not write an existing key. The calls may also arrive in the other order, so
 * one that has found the key in place removes it only while an older key exists. The repeated call
 * then fails, but no owner loses its name.
 *
 * <p>A key may thus stay until its lease ends: if its turn comes before such a call has removed it,
 * or if its write times out with an unknown outcome.
 *
 * <p>One for each client loop, and confined to it.
 */
public final class KeyQueue {

  private static final ByteString SLASH = ByteString.copyFromUtf8("/");

  /** The byte after a slash. It ends the range of the keys below a name. */
  private static final ByteString AFTER_SLASH = ByteString.copyFromUtf8("0");

  /** Pause before a request is repeated that has failed for a temporary reason. */
  public static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LocalClient client;
  private final Consensus consensus;

  /** Creates the queues of a loop, over the client of that loop. */
  public KeyQueue(LocalClient client, Consensus consensus) {
    this.client = client;
    this.consensus = consensus;
  }

  /**
   * What a call wants to own.
   *
   * @param leaseId for the key; 0 for a new lease
   * @param value for the key; null keeps the value of an existing key
   * @param lost the error when the key disappears while the call waits
   */
  public record Claim(ByteString name, long leaseId, @Nullable ByteString value, EtcdError lost) {}

  /**
   * A name that a call has come to own.
   *
   * @param key in the queue
   * @param leaseId of the key
   * @param createRevision of the key; larger for each later owner
   * @param enteredRevision store revision when the call entered the queue
   * @param ownedRevision store revision at which the key was the oldest, and so a fencing token
   */
  public record Ownership(
      ByteString key,
      long leaseId,
      long createRevision,
      long enteredRevision,
      long ownedRevision) {}

  /** Returns the range of all keys below a name. */
  public static KeyRange below(ByteString name) {
    return KeyRange.of(name.concat(SLASH), name.concat(AFTER_SLASH));
  }

  /** Returns the request for the oldest key below a name. */
  public static RangeRequest.Builder oldest(ByteString name) {
    return byAge(name, RangeRequest.SortOrder.ASCEND);
  }

  private static RangeRequest.Builder byAge(ByteString name, RangeRequest.SortOrder order) {
    return RangeRequest.newBuilder()
        .setKey(name.concat(SLASH))
        .setRangeEnd(name.concat(AFTER_SLASH))
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(order)
        .setLimit(1);
  }

  /**
   * Waits until a call owns a name, and answers it. A call that ends in any other way removes its
   * key where that is safe.
   *
   * @param answer makes the reply
   */
  public void enter(
      CallContext call, Claim claim, ReplyStream replies, Function<Ownership, ReplyBuffer> answer) {
    new Candidate(call, claim, replies, answer).enter();
  }

  /** A call from its arrival to its end. */
  private final class Candidate implements LocalClient.WatchListener {

    private final CallContext call;
    private final Claim claim;
    private final ReplyStream replies;
    private final Function<Ownership, ReplyBuffer> answer;
    private final List<LocalClient.Watch> watches = new ArrayList<>(2);
    private LocalClient.@Nullable Session session;
    private long leaseId;
    private ByteString key = ByteString.EMPTY;
    private long createRevision;
    private long enteredRevision;

    /** Revision at which this call has written the key; 0 if it must not remove the key. */
    private long writtenRevision;

    private boolean succeeded;

    Candidate(
        CallContext call,
        Claim claim,
        ReplyStream replies,
        Function<Ownership, ReplyBuffer> answer) {
      this.call = call;
      this.claim = claim;
      this.replies = replies;
      this.answer = answer;
      this.leaseId = claim.leaseId();
    }

    void enter() {
      replies.onClose(this::closed);
      client
          .open(call, below(claim.name()))
          .compose(
              opened -> {
                session = opened;
                return client.lease(opened.context(), claim.leaseId());
              })
          .onSuccess(
              granted -> {
                leaseId = granted;
                String suffix = Long.toString(granted, 16);
                key = claim.name().concat(SLASH).concat(ByteString.copyFromUtf8(suffix));
                writeKey(0, 0);
              })
          .onFailure(this::fail);
    }

    private LocalClient.Session session() {
      return Check.present(session, "a candidate without a session");
    }

    /**
     * Creates the key, or writes it again if it exists.
     *
     * @param existing create revision of the key that exists; 0 if there should be none
     * @param ownedRevision store revision at which that key was found to be the oldest; else 0
     */
    private void writeKey(long existing, long ownedRevision) {
      if (replies.isClosed()) {
        remove();
        return;
      }
      PutRequest.Builder put = PutRequest.newBuilder().setKey(key);
      ByteString value = claim.value();
      if (existing != 0 && value == null) {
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
                      .setCreateRevision(existing))
              .addSuccess(range(oldest(claim.name())))
              .addSuccess(RequestOp.newBuilder().setRequestPut(put))
              .addFailure(range(RangeRequest.newBuilder().setKey(key)))
              .addFailure(range(oldest(claim.name())))
              .build();
      client
          .txn(session().context(), request)
          .onSuccess(
              response -> {
                if (response.getSucceeded()) {
                  entered(existing, ownedRevision, response);
                } else {
                  writeAgain(response);
                }
              })
          .onFailure(this::fail);
    }

    /** Goes on after a write that has found the key other than expected. */
    private void writeAgain(TxnResponse response) {
      List<KeyValue> own = found(response, 0);
      if (own.isEmpty()) {
        writeKey(0, 0);
      } else {
        boolean owned = found(response, 1).get(0).getKey().equals(key);
        writeKey(own.get(0).getCreateRevision(), owned ? response.getHeader().getRevision() : 0);
      }
    }

    private void entered(long existing, long ownedRevision, TxnResponse response) {
      List<KeyValue> owner = found(response, 0);
      boolean owned;
      writtenRevision = response.getHeader().getRevision();
      // An owner that asks again gets the revision before its write, since etcd writes nothing.
      enteredRevision = ownedRevision != 0 ? ownedRevision : writtenRevision;
      if (existing == 0) {
        createRevision = writtenRevision;
        owned = owner.isEmpty();
      } else {
        createRevision = existing;
        owned = owner.get(0).getCreateRevision() == existing;
      }
      if (replies.isClosed()) {
        remove();
      } else if (owned) {
        succeed(enteredRevision);
      } else {
        check();
      }
    }

    /** Reads the state of the queue, and waits for its next change unless the call can end. */
    private void check() {
      if (replies.isClosed()) {
        return;
      }
      TxnRequest request =
          TxnRequest.newBuilder()
              .addSuccess(range(RangeRequest.newBuilder().setKey(key)))
              .addSuccess(
                  range(
                      byAge(claim.name(), RangeRequest.SortOrder.DESCEND)
                          .setMaxCreateRevision(createRevision - 1)))
              .build();
      client
          .txn(session().context(), request)
          .onSuccess(this::decide)
          .onFailure(
              cause -> {
                if (LocalClient.isTemporary(cause)) {
                  call.loop().timer(RETRY_NS, this::check);
                } else {
                  fail(cause);
                }
              });
    }

    private void decide(TxnResponse response) {
      long revision = response.getHeader().getRevision();
      List<KeyValue> own = found(response, 0);
      List<KeyValue> before = found(response, 1);
      if (replies.isClosed()) {
        return;
      }
      if (own.isEmpty() || own.get(0).getCreateRevision() != createRevision) {
        writtenRevision = 0;
        fail(claim.lost().exception());
      } else if (before.isEmpty()) {
        succeed(revision);
      } else {
        watch(key, revision + 1);
        watch(before.get(0).getKey(), revision + 1);
      }
    }

    private void watch(ByteString watched, long fromRevision) {
      KeyRange range = KeyRange.of(watched, ByteString.EMPTY);
      watches.add(session().watch(range, fromRevision, this));
    }

    @Override
    public void onEvents(long revision, List<Event> events) {
      if (events.stream().anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
        checkLater();
      }
    }

    @Override
    public void onEnd(String refusal) {
      if (refusal.isEmpty()) {
        checkLater();
      } else {
        TransportError error = new TransportError(Code.UNKNOWN, refusal);
        call.loop().execute(() -> fail(error.exception()));
      }
    }

    private void checkLater() {
      call.loop()
          .execute(
              () -> {
                // The other watch may have found a change in the same turn.
                if (!watches.isEmpty()) {
                  closeWatches();
                  check();
                }
              });
    }

    private void closeWatches() {
      watches.forEach(LocalClient.Watch::close);
      watches.clear();
    }

    private void succeed(long ownedRevision) {
      replies.send(
          answer.apply(
              new Ownership(key, leaseId, createRevision, enteredRevision, ownedRevision)));
      // Sending may have shown that the client is gone.
      if (!replies.isClosed()) {
        succeeded = true;
        replies.end();
      }
    }

    private void fail(Throwable cause) {
      replies.fail(LocalClient.withoutCode(cause));
    }

    /** Called when the call has ended, for any reason. */
    private void closed() {
      closeWatches();
      if (!succeeded) {
        remove();
      }
    }

    /**
     * Removes what this call has written. The member does so in its own name: the user may have
     * lost the permission by now. If the lease was granted for this call it is revoked, which also
     * stops a write of the key whose outcome is unknown.
     */
    private void remove() {
      Command.Builder command = Command.newBuilder().setByMember(true);
      if (leaseId != claim.leaseId()) {
        command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(leaseId));
      } else if (writtenRevision != 0) {
        command.setTxn(writtenRevision == createRevision ? removal() : unlessOwner(removal()));
      } else {
        return;
      }
      consensus
          .propose(call.loop(), command.build(), CallContext.NO_DEADLINE)
          .onFailure(
              cause -> {
                if (LocalClient.isTemporary(cause)) {
                  call.loop().timer(RETRY_NS, this::remove);
                }
              });
    }

    /** Deletes the key, unless another call has written it after this one. */
    private TxnRequest removal() {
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

    /** Runs a transaction only if the queue has an older key than this call's. */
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

  /** Returns the operation that reads a range without its values. */
  private static RequestOp range(RangeRequest.Builder request) {
    return RequestOp.newBuilder().setRequestRange(request.setKeysOnly(true)).build();
  }

  private static List<KeyValue> found(TxnResponse response, int operation) {
    return response.getResponses(operation).getResponseRange().getKvsList();
  }
}
