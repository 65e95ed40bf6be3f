package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.LeaderWatchdog;
import io.mooring.service.call.ReplyStream;
import io.mooring.service.call.RequestHandler;
import io.mooring.service.call.StreamRetries;
import io.mooring.watch.WatchClient;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchSession;
import io.mooring.watch.WatchSpec;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * etcd's Watch service. It decodes requests and checks permissions. {@link WatchQueues} limits the
 * responses queued for slow clients, and the event loop's {@link WatchHub} does everything else.
 * Each client event loop has its own instance.
 */
public final class WatchService {

  /** The error that ends a stream whose first watcher is rejected. */
  public static final WireError TOO_MANY_WATCHERS =
      new TransportError(Code.UNAVAILABLE, MooringError.TOO_MANY_WATCHERS.error().text());

  private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

  /** Interval between permission checks of the open streams. */
  private static final long PERMISSION_CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

  private final Consensus consensus;
  private final AccessControl access;
  private final WatchHub hub;
  private final Bounds bounds;
  private final WatchQueues queues;
  private final StreamRetries retries = new StreamRetries();
  private final Set<Stream> streams = new HashSet<>();

  /** The users and roles against which the open watchers were last checked. */
  private AuthTable checkedAuth = AuthTable.DISABLED;

  private final CoalescingTask nextCheck;

  /**
   * Limits on queued responses, and the leader check interval.
   *
   * @param maxStreamResponses the maximum number of responses queued for one stream
   * @param maxStreamBytes the maximum bytes queued for one stream
   * @param leaderCheckIntervalNs the interval between checks for a leader; an election timeout
   */
  public record Bounds(int maxStreamResponses, long maxStreamBytes, long leaderCheckIntervalNs) {

    /** Returns the production limits. */
    public static Bounds of(long leaderCheckIntervalNs) {
      return new Bounds(Limits.WATCH_RESPONSES, Limits.WATCH_RESPONSE_BYTES, leaderCheckIntervalNs);
    }
  }

  /** Creates the service for the hub's event loop. All loops share {@code memory}. */
  public WatchService(
      Consensus consensus,
      AccessControl access,
      WatchHub hub,
      Bounds bounds,
      MemoryAccount memory) {
    this.consensus = consensus;
    this.access = access;
    this.hub = hub;
    this.nextCheck =
        CoalescingTask.after(hub.loop(), PERMISSION_CHECK_INTERVAL_NS, this::checkStreams);
    this.bounds = bounds;
    this.queues = new WatchQueues(hub.loop(), bounds, memory);
  }

  /** Serves Watch.Watch. */
  public RequestHandler<WatchRequest> watch(CallContext context, ReplyStream replies) {
    return new Stream(context, replies);
  }

  /** Returns the bytes queued for this event loop's clients. Thread-safe. */
  public long queuedBytes() {
    return queues.queuedBytes();
  }

  /**
   * Cancels watchers whose users may no longer read their keys. In etcd, such watchers continue
   * indefinitely.
   */
  private void checkStreams() {
    AuthTable auth = consensus.view().auth();
    boolean authChanged = auth != checkedAuth;
    checkedAuth = auth;
    if (authChanged) {
      // Iterate over a copy, because a stream may close meanwhile.
      List.copyOf(streams).forEach(Stream::cancelDenied);
    }
    scheduleCheck();
  }

  private void scheduleCheck() {
    if (!streams.isEmpty()) {
      nextCheck.schedule();
    }
  }

  /**
   * One watch stream. It stays open after the client half-closes it, because the client is still
   * reading.
   */
  private final class Stream implements RequestHandler<WatchRequest>, WatchClient {

    private final CallContext context;
    private final ReplyStream replies;
    private final WatchSession session;
    private final WatchQueues.Queue queue;
    private boolean paused;

    /** Whether the stream's credentials have been accepted for at least one watcher. */
    private boolean everAuthorized;

    /** The most recently authenticated user of the stream. */
    private volatile String user = "";

    Stream(CallContext context, ReplyStream replies) {
      this.context = context;
      this.replies = replies;
      this.queue = queues.open(replies, this::onWritable);
      this.session = hub.open(queue);
      session.setClient(this);
      session.setMask(key -> Authorizer.maskFor(consensus.view().auth(), user).appliesTo(key));
      replies.onDrain(this::onWritable);
      replies.onClose(this::onClosed);
      streams.add(this);
      scheduleCheck();
      LeaderWatchdog.begin(context, replies, consensus, bounds.leaderCheckIntervalNs());
    }

    @Override
    public String address() {
      return replies.clientAddress();
    }

    @Override
    public String user() {
      return user;
    }

    private void onClosed() {
      streams.remove(this);
      session.close();
    }

    @Override
    public void onRequest(WatchRequest request) {
      switch (request.getRequestUnionCase()) {
        case CREATE_REQUEST -> create(request.getCreateRequest());
        case CANCEL_REQUEST -> session.cancel(request.getCancelRequest().getWatchId());
        case PROGRESS_REQUEST -> session.requestProgress();
        case REQUESTUNION_NOT_SET -> {} // ignored, as in etcd
      }
      if (!paused && !replies.isClosed() && !acceptsRequests()) {
        paused = true;
        replies.pauseRequests();
      }
    }

    private void create(WatchCreateRequest request) {
      ByteString key = request.getKey().isEmpty() ? LOWEST_KEY : request.getKey();
      KeyRange range = KeyRange.of(key, request.getRangeEnd());
      if (!access.isAuthEnabled()) {
        createOrReject(specOf(request, range));
        return;
      }
      ServiceLookup lookup = ServiceLookup.of(key, request.getRangeEnd());
      Future<Caller> allowed =
          access.authenticateAndAuthorize(
              context, Access.reading(lookup == null ? range : lookup.directory()));
      boolean authorizationPending = !allowed.isComplete();
      if (authorizationPending) {
        // The token or the permission may be newer than this member's state. Pause, so that
        // requests are handled in order.
        replies.pauseRequests();
      }
      allowed.onComplete(done -> {
        if (replies.isClosed()) {
          return;
        }
        if (done.succeeded()) {
          user = done.result().user();
          KeyRange keys = lookup == null ? range : lookup.rangeFor(consensus.view().auth(), user);
          createOrReject(specOf(request, keys));
        } else {
          rejectOrRetry(done.cause());
        }
        if (authorizationPending && !paused && !replies.isClosed()) {
          replies.resumeRequests();
        }
      });
    }

    private static WatchSpec specOf(WatchCreateRequest request, KeyRange range) {
      return new WatchSpec(
          request.getWatchId(),
          range,
          request.getStartRevision(),
          request.getFiltersValueList().contains(WatchCreateRequest.FilterType.NOPUT_VALUE),
          request.getFiltersValueList().contains(WatchCreateRequest.FilterType.NODELETE_VALUE),
          request.getPrevKv(),
          request.getProgressNotify(),
          request.getFragment());
    }

    /**
     * If a retry can succeed, fails the stream so that the client reopens it. Otherwise, or if
     * reopening would lose an existing watcher to compaction, rejects only the new watcher.
     */
    private void rejectOrRetry(Throwable cause) {
      WireError retry = retryError(cause);
      if (retry != null && session.isResumable()) {
        replies.fail(retry);
      } else {
        session.reject(rejectionText(cause));
      }
    }

    /** Returns an error that makes the client reopen the stream, or null if that cannot help. */
    private @Nullable WireError retryError(Throwable cause) {
      return cause instanceof EtcdException failure
              && (StreamRetries.isTransient(failure.error())
                  || retries.shouldRetryWithNewToken(context, failure.error(), everAuthorized))
          ? StreamRetries.retryable(failure.error())
          : null;
    }

    /**
     * Creates a watcher, or fails the stream if there are too many. etcd's Go client gives up on a
     * rejected watcher but reopens a failed stream, possibly on another member. If failing the
     * stream would interrupt other watchers, only the new one is rejected.
     */
    private void createOrReject(WatchSpec spec) {
      everAuthorized = true;
      if (session.tryCreate(spec, context.clientIdentity())) {
        return;
      }
      if (session.watcherCount() == 0) {
        replies.fail(TOO_MANY_WATCHERS);
      } else {
        session.reject(TOO_MANY_WATCHERS.text());
      }
    }

    private void cancelDenied() {
      if (!user.isEmpty()) {
        cancelDenied(consensus.view().auth());
        return;
      }
      if (session.watcherCount() == 0 || !access.isAuthEnabled()) {
        return;
      }
      // These watchers were created before authentication was enabled, so their user is not known
      // yet.
      access
          .authenticate(context)
          .onComplete(done -> {
            user = done.succeeded() ? done.result().user() : "";
            Throwable cause = done.failed() ? done.cause() : EtcdError.USER_EMPTY.exception();
            WireError retry = user.isEmpty() ? retryError(cause) : null;
            if (retry != null) {
              replies.fail(retry);
            } else {
              cancelDenied(consensus.view().auth());
            }
          });
    }

    private void cancelDenied(AuthTable auth) {
      Caller caller = new Caller(user, auth.revision());
      session.cancelIf(range -> {
        WireError rejection = Authorizer.check(auth, caller, Access.reading(range));
        if (rejection == EtcdError.PERMISSION_DENIED) {
          access.logDenial(context, user, Access.reading(range));
        }
        return rejection == null ? null : rejectionText(rejection.exception());
      });
    }

    /**
     * Each request may add a response, so requests are not read while a client has too many
     * responses queued.
     */
    private boolean acceptsRequests() {
      if (session.deferredResponses() >= bounds.maxStreamResponses()) {
        queue.drainAfterNextResponse();
        return false;
      }
      return !queue.isFull();
    }

    private void onWritable() {
      if (!replies.isClosed() && !queue.isFull()) {
        if (paused && acceptsRequests()) {
          paused = false;
          replies.resumeRequests();
        }
        session.onDrained();
      }
    }
  }

  /**
   * Formats a rejection like a Go error with a gRPC status, which is what etcd puts in the
   * response: {@code rpc error: code = PermissionDenied desc = …}.
   */
  private static String rejectionText(Throwable cause) {
    WireError rejection =
        cause instanceof EtcdException rejected ? rejected.error() : EtcdError.PERMISSION_DENIED;
    StringBuilder text = new StringBuilder("rpc error: code = ");
    boolean upper = true;
    String name = rejection.code().name();
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c == '_') {
        upper = true;
      } else {
        text.append(upper ? c : Character.toLowerCase(c));
        upper = false;
      }
    }
    return text.append(" desc = ").append(rejection.text()).toString();
  }
}
