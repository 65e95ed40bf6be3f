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
import io.mooring.machine.mvcc.CredentialMask;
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
 * Lets locks, elections and the catalog's write operations use this member's services as a remote
 * client would: with their caller's credentials, through the same checks, and with parsed messages
 * as responses. etcd builds Lock and Election on its client library in the same way.
 *
 * <p>Each client event loop has its own instance, confined to that loop.
 */
public final class LocalClient {

  /** The TTL of the lease granted to a lock or campaign request that does not specify one. */
  private static final long DEFAULT_LEASE_TTL_SECONDS = 60;

  /** How often a call polls its keys if its client cannot get another watcher. */
  private static final long POLL_NS = TimeUnit.SECONDS.toNanos(1);

  /** A unary service method. */
  public interface Method<Q> {
    Future<ReplyBuffer> call(CallContext context, Q request);
  }

  /** The KV and Lease service methods that the client calls. */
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
   * Creates the client for one event loop, using that loop's services.
   *
   * @param hub the loop's watch hub; null for a client that never watches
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
   * Runs a transaction, but fails with {@link Code#RESOURCE_EXHAUSTED} instead of parsing a
   * response larger than {@code maxReplyBytes}. A parsed response takes several times its encoded
   * size, and no memory account covers it.
   */
  public Future<TxnResponse> txn(CallContext context, TxnRequest request, int maxReplyBytes) {
    return methods
        .txn
        .call(context, request)
        .map(reply -> {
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
   * Returns {@code leaseId}, or grants a new lease if it is 0. As in etcd, the new lease expires
   * after 60 s unless the client renews it.
   */
  public Future<Long> leaseOrGrant(CallContext context, long leaseId) {
    return leaseId == 0
        ? grant(context, DEFAULT_LEASE_TTL_SECONDS)
        : Future.succeededFuture(leaseId);
  }

  /** Grants a lease and returns its ID. */
  public Future<Long> grant(CallContext context, long ttlSeconds) {
    return grant(context, 0, ttlSeconds);
  }

  /** Grants a lease and returns its ID. If {@code leaseId} is 0, the member chooses the ID. */
  public Future<Long> grant(CallContext context, long leaseId, long ttlSeconds) {
    return methods
        .grant
        .call(context, LeaseGrantRequest.newBuilder().setID(leaseId).setTTL(ttlSeconds).build())
        .map(reply -> parse(reply, LeaseGrantResponse.parser()).getID());
  }

  /** Revokes a lease, unless keys are attached to it in this member's state. */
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
   * Converts an error to the form that etcd's Lock and Election services report: without its status
   * code, because it has passed through the client library. Only the caller's own deadline and
   * cancellation keep their codes.
   */
  public static Throwable withoutCode(Throwable cause) {
    if (!(cause instanceof EtcdException rejected)) {
      return cause;
    }
    Code code = rejected.error().code();
    return code == Code.DEADLINE_EXCEEDED || code == Code.CANCELLED
        ? cause
        : new TransportError(Code.UNKNOWN, rejected.error().text()).exception();
  }

  /**
   * Returns whether a {@link Session} request failed with a transient error, such as a lost leader.
   * A long-running call should retry such a request.
   */
  public static boolean isTransient(Throwable cause) {
    if (cause instanceof EngineException fault) {
      // The member installed a Raft snapshot, and closed the engine that was being read.
      return fault.kind() == EngineException.Kind.CLOSED;
    }
    if (!(cause instanceof EtcdException rejected) || rejected.error() == EtcdError.STOPPED) {
      return false;
    }
    return switch (rejected.error().code()) {
      // The session sets no deadline, so DEADLINE_EXCEEDED comes only from the server's own
      // timeouts. OUT_OF_RANGE means that the revision was compacted during the read.
      case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, OUT_OF_RANGE -> true;
      default -> rejected.error() == EtcdError.TOO_MANY_REQUESTS;
    };
  }

  /**
   * Opens a session for a call that may last for hours.
   *
   * @param keys the keys that the call reads; the future fails if its user may not read them
   */
  public Future<Session> open(CallContext call, KeyRange keys) {
    return access
        .authenticateAndAuthorize(call, Access.reading(keys))
        .map(caller -> new Session(call, caller, keys));
  }

  /**
   * The requests of one call that may last for hours, and so outlive its token. The token is
   * therefore verified only when the call begins, but the user's permissions are checked on every
   * request.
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
     * Returns the context for the next request. It has no deadline, because the outcome of a write
     * that has left this member matters even after the client gives up: a key may have to be
     * removed again.
     */
    public CallContext context() {
      Credentials credentials =
          caller.user().isEmpty() ? call.credentials() : Credentials.of(currentCaller());
      return call.subrequest(credentials);
    }

    private Caller currentCaller() {
      // A call that began while authentication was disabled has no user, but may have a
      // certificate.
      String certificateUser = call.credentials().certificateName();
      String user =
          caller.user().isEmpty() && certificateUser != null ? certificateUser : caller.user();
      return Caller.neverOutdated(user);
    }

    /** Returns whether the user may still read the session's keys. */
    public boolean mayRead() {
      return Authorizer.check(consensus.view().auth(), currentCaller(), Access.reading(keys))
          == null;
    }

    /**
     * Watches keys that the session may read.
     *
     * @param fromRevision the first revision to report; must be positive
     */
    public Watch watch(KeyRange watched, long fromRevision, WatchListener listener) {
      return new Watch(
          Check.present(hub, "cannot watch: this client has no watch hub"),
          call,
          watched,
          fromRevision,
          key -> Authorizer.maskFor(consensus.view().auth(), currentCaller().user()).appliesTo(key),
          listener);
    }
  }

  /**
   * Receives the events of a {@link Watch}. The hub calls it while dispatching events, so the
   * listener may close the watch immediately, but must defer all other requests to a later event
   * loop iteration.
   */
  public interface WatchListener {

    /** Returns whether event delivery must pause until {@link Watch#onDrained}. */
    default boolean isFull() {
      return false;
    }

    /**
     * Handles events, in order.
     *
     * @param revision the response's store revision
     */
    void onEvents(long revision, List<Event> events);

    /**
     * Called when the watch ends without being closed.
     *
     * @param rejection why the watch cannot be served. Empty if the listener should read again,
     *     because the next events were compacted or the client could not get a watcher
     */
    void onEnd(String rejection);
  }

  /** A watch inside this member. The caller must close it. */
  public static final class Watch implements WatchStream {

    private final WatchListener listener;
    private final WatchSession session;
    private boolean closed;

    private Watch(
        WatchHub hub,
        CallContext call,
        KeyRange keys,
        long fromRevision,
        CredentialMask mask,
        WatchListener listener) {
      this.listener = listener;
      this.session = hub.open(this);
      session.setMask(mask);
      // Use fragments, so that a large revision is never entirely in memory.
      WatchSpec spec = new WatchSpec(0, keys, fromRevision, false, false, false, false, true);
      if (!session.tryCreate(spec, call.clientIdentity())) {
        call.loop().timer(POLL_NS, this::poll);
      }
    }

    /**
     * Ends the watch so that the listener reads its keys again. A call that cannot get a watcher
     * polls this way, so that it keeps its place in a lock or election queue.
     */
    private void poll() {
      if (!closed) {
        close();
        listener.onEnd("");
      }
    }

    @Override
    public boolean isFull() {
      return listener.isFull();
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

    /** Resumes delivery after the listener was {@link WatchListener#isFull}. */
    public void onDrained() {
      session.onDrained();
    }

    /** Closes the watch. Further calls have no effect. */
    public void close() {
      closed = true;
      session.close();
    }
  }
}
