package io.mooring.service.local;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.mvccpb.Event;
import io.mooring.api.storage.EngineException;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchSession;
import io.mooring.watch.WatchSpec;
import io.mooring.watch.WatchStream;
import io.vertx.core.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets locks, elections and the catalogue's control use the services of this member as a remote
 * client would: with the credentials of their caller, through the same checks, and with messages as
 * replies. etcd builds Lock and Election on its client library in the same way.
 *
 * <p>One for each client loop, and confined to it.
 */
public final class LocalClient {

  /** TTL of a lease that a lock or a campaign gets when its request names none. */
  private static final long LEASE_TTL_SECONDS = 60;

  /** How often a call reads its keys while its client gets no further watcher. */
  private static final long POLL_NS = TimeUnit.SECONDS.toNanos(1);

  /** A method of a service that has one reply. */
  public interface Method<Q> {
    Future<ReplyBuffer> call(CallContext context, Q request);
  }

  /** The methods of the services KV and Lease that the client calls. */
  public record Methods(
      Method<RangeRequest> range,
      Method<TxnRequest> txn,
      Method<DeleteRangeRequest> deleteRange,
      Method<LeaseGrantRequest> grant,
      BiFunction<CallContext, Long, Future<Void>> revokeIfEmpty) {}

  private final Consensus consensus;
  private final AccessControl access;
  private final Methods methods;
  private final @Nullable WatchHub hub;

  /**
   * Creates the client of a loop, over the services of that loop.
   *
   * @param hub that of the loop; null for a client that never watches
   */
  public LocalClient(
      Consensus consensus, AccessControl access, Methods methods, @Nullable WatchHub hub) {
    this.consensus = consensus;
    this.access = access;
    this.methods = methods;
    this.hub = hub;
  }

  public Future<TxnResponse> txn(CallContext context, TxnRequest request) {
    return txn(context, request, Integer.MAX_VALUE);
  }

  /**
   * Fails with {@link Code#RESOURCE_EXHAUSTED} instead of parsing a reply of more bytes. No budget
   * counts a parsed reply, which takes several times its size.
   */
  public Future<TxnResponse> txn(CallContext context, TxnRequest request, int maxReplyBytes) {
    return methods
        .txn
        .call(context, request)
        .map(
            reply -> {
              if (reply.size() > maxReplyBytes) {
                reply.close();
                String text = "mooring: the response is larger than " + maxReplyBytes + " bytes";
                throw new TransportError(Code.RESOURCE_EXHAUSTED, text).exception();
              }
              return parse(reply, TxnResponse.parser());
            });
  }

  public Future<RangeResponse> range(CallContext context, RangeRequest request) {
    return methods.range.call(context, request).map(reply -> parse(reply, RangeResponse.parser()));
  }

  public Future<DeleteRangeResponse> delete(CallContext context, ByteString key) {
    return methods
        .deleteRange
        .call(context, DeleteRangeRequest.newBuilder().setKey(key).build())
        .map(reply -> parse(reply, DeleteRangeResponse.parser()));
  }

  /**
   * Returns the lease that a request names. For 0 it grants a new one, which, as in etcd, lives for
   * 60 s unless the client renews it.
   */
  public Future<Long> lease(CallContext context, long leaseId) {
    return leaseId == 0 ? grant(context, LEASE_TTL_SECONDS) : Future.succeededFuture(leaseId);
  }

  /** Returns the id of a new lease. */
  public Future<Long> grant(CallContext context, long ttlSeconds) {
    return grant(context, 0, ttlSeconds);
  }

  /** Grants a lease with an id, and returns that; for 0 the member chooses one. */
  public Future<Long> grant(CallContext context, long leaseId, long ttlSeconds) {
    return methods
        .grant
        .call(context, LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds).build())
        .map(reply -> parse(reply, LeaseGrantResponse.parser()).getID());
  }

  /** Revokes a lease unless it has keys in this member's state. */
  public Future<Void> revokeIfEmpty(CallContext context, long leaseId) {
    return methods.revokeIfEmpty.apply(context, leaseId);
  }

  private static <R extends MessageLite> R parse(ReplyBuffer reply, Parser<R> parser) {
    try (reply) {
      return parse(reply.bytes(), parser);
    }
  }

  private static <R extends MessageLite> R parse(WireBuffer bytes, Parser<R> parser) {
    try {
      return parser.parseFrom(bytes.toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("this member cannot parse its own message", e);
    }
  }

  /**
   * Returns an error as etcd's Lock and Election services report it: without its code, because it
   * has passed through the client library. Only what the caller causes itself, its deadline and its
   * cancellation, keeps the code.
   */
  public static Throwable withoutCode(Throwable cause) {
    if (!(cause instanceof EtcdException refused)) {
      return cause;
    }
    Code code = refused.error().code();
    return code == Code.DEADLINE_EXCEEDED || code == Code.CANCELLED
        ? cause
        : new TransportError(Code.UNKNOWN, refused.error().text()).exception();
  }

  /**
   * Returns whether a request of a {@link Session} has failed for a reason that passes, such as the
   * loss of the leader. A call that waits anyway repeats it then.
   */
  public static boolean isTemporary(Throwable cause) {
    if (cause instanceof EngineException fault) {
      // The member has installed a snapshot, and closed the engine that was being read.
      return fault.kind() == EngineException.Kind.CLOSED;
    }
    if (!(cause instanceof EtcdException refused) || refused.error() == EtcdError.STOPPED) {
      return false;
    }
    return switch (refused.error().code()) {
      // The session sets no deadline, so only the server's own timeouts end its requests. A read is
      // out of range when a compaction has overtaken it.
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, OUT_OF_RANGE -> true;
      default -> refused.error() == EtcdError.TOO_MANY_REQUESTS;
    };
  }

  /**
   * Opens the session of a call that may last for hours.
   *
   * @param keys the call reads them; fails if its user may not
   */
  public Future<Session> open(CallContext call, KeyRange keys) {
    return access
        .callerWith(call, consensus.view(), Access.reading(keys))
        .map(caller -> new Session(call, caller, keys));
  }

  /**
   * The requests of one call that may last for hours, longer than a token. The token is therefore
   * checked only when the call begins. What its user may do is checked at every request.
   */
  public final class Session {

    private final CallContext call;
    private final Caller caller;
    private final KeyRange keys;

    private Session(CallContext call, Caller caller, KeyRange keys) {
      this.call = call;
      this.caller = caller;
      this.keys = keys;
    }

    /**
     * Returns the context of the next request. It has no deadline, because the outcome of a write
     * that has left this member matters even if the client has given up by then: a key may have to
     * be removed again.
     */
    public CallContext context() {
      Credentials credentials =
          caller.user().isEmpty() ? call.credentials() : Credentials.of(callerNow());
      return call.subrequest(credentials);
    }

    private Caller callerNow() {
      // A call that began while authentication was off has no user, but may have a certificate.
      String certified = call.credentials().certificateName();
      String user = caller.user().isEmpty() && certified != null ? certified : caller.user();
      return Caller.timeless(user);
    }

    /** Returns whether the user may still read the keys of the session. */
    public boolean mayRead() {
      return Authorizer.check(consensus.view().auth(), callerNow(), Access.reading(keys)) == null;
    }

    /**
     * Watches keys that the session may read.
     *
     * @param fromRevision the first revision of interest, above 0
     */
    public Watch watch(KeyRange watched, long fromRevision, WatchListener listener) {
      return new Watch(
          Check.present(hub, "a watch without a hub"), call, watched, fromRevision, listener);
    }
  }

  /**
   * Receives what a {@link Watch} finds. The hub calls it in the middle of its work. The listener
   * may close the watch at once, but must leave all other requests to a later turn of the loop.
   */
  public interface WatchListener {

    /** Returns whether events must wait until {@link Watch#drained}. */
    default boolean full() {
      return false;
    }

    /**
     * Handles events, in order.
     *
     * @param revision store revision of the response
     */
    void onEvents(long revision, List<Event> events);

    /**
     * Called when the watch has ended by itself.
     *
     * @param refusal why it cannot be served; empty if the listener should read again, because
     *     compaction has removed the next events or the client has got no watcher
     */
    void onEnd(String refusal);
  }

  /** A watch of this member's own. The caller closes it. */
  public static final class Watch implements WatchStream {

    private final WatchListener listener;
    private final WatchSession session;
    private boolean closed;

    private Watch(
        WatchHub hub, CallContext call, KeyRange keys, long fromRevision, WatchListener listener) {
      this.listener = listener;
      this.session = hub.open(this);
      // With fragments, so that a large revision is never in memory as a whole.
      WatchSpec spec = new WatchSpec(0, keys, fromRevision, false, false, false, false, true);
      if (!session.tryCreate(spec, call.holder())) {
        call.loop().timer(POLL_NS, this::poll);
      }
    }

    /** A call that gets no watcher must not lose its place in a queue, so it reads again. */
    private void poll() {
      if (!closed) {
        close();
        listener.onEnd("");
      }
    }

    @Override
    public boolean full() {
      return listener.full();
    }

    @Override
    public void write(WireBuffer response) {
      if (closed) {
        return;
      }
      WatchResponse parsed = parse(response, WatchResponse.parser());
      if (parsed.getCanceled()) {
        close();
        listener.onEnd(parsed.getCancelReason());
      } else if (parsed.getEventsCount() > 0) {
        listener.onEvents(parsed.getHeader().getRevision(), parsed.getEventsList());
      }
    }

    /** Continues after the listener was {@link WatchListener#full}. */
    public void drained() {
      session.drained();
    }

    /** Ends the watch. Further calls have no effect. */
    public void close() {
      closed = true;
      session.close();
    }
  }
}
