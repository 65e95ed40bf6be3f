package io.mooring.service;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.base.Limits;
import io.mooring.base.WireBuffer;
import io.mooring.error.EtcdError;
import io.mooring.error.EtcdException;
import io.mooring.error.WireError;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.raft.Consensus;
import io.mooring.read.ReplyBuffer;
import io.mooring.watch.WatchHub;
import io.mooring.watch.WatchSession;
import io.mooring.watch.WatchSpec;
import io.mooring.watch.WatchStream;
import io.vertx.core.Future;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * etcd's Watch service. It decodes requests, checks permissions, and limits the responses that wait
 * for slow clients. Everything else happens in the loop's {@link WatchHub}. One for each client
 * loop.
 */
public final class WatchService {

  /** A stream may have so much queued even when all streams together exceed their limit. */
  private static final long GUARANTEED_BYTES = 64 << 10;

  private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

  /** Pause between two checks whether the open watchers are still permitted. */
  private static final long PERMISSION_CHECK_NS = TimeUnit.SECONDS.toNanos(5);

  private final Consensus consensus;
  private final AccessControl access;
  private final WatchHub hub;
  private final Bounds bounds;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final Set<Stream> streams = new HashSet<>();

  /** The users and roles against which the open watchers were last checked. */
  private AuthTable checkedAuth = AuthTable.OFF;

  private boolean checkScheduled;

  /**
   * Limits for the responses that wait for clients, and the interval of leader checks.
   *
   * @param streamResponses responses queued for one stream
   * @param streamBytes bytes queued for one stream
   * @param totalBytes bytes queued for all streams of the loop; above this, each stream is limited
   *     to 64 KiB
   * @param leaderCheckNs between two checks for a leader: an election timeout
   */
  public record Bounds(int streamResponses, long streamBytes, long totalBytes, long leaderCheckNs) {

    /** Divides an eighth of the heap between the client loops. */
    public static Bounds of(int loopCount, long leaderCheckNs) {
      long heapBytes = Limits.ofHeap(Limits.WATCH_RESPONSE_BYTES_HEAP_PART);
      return new Bounds(
          Limits.WATCH_RESPONSES,
          Limits.WATCH_RESPONSE_BYTES,
          Math.max(16L << 20, heapBytes / loopCount),
          leaderCheckNs);
    }
  }

  /** Creates the service of a loop, over the hub of that loop. */
  public WatchService(Consensus consensus, AccessControl access, WatchHub hub, Bounds bounds) {
    this.consensus = consensus;
    this.access = access;
    this.hub = hub;
    this.bounds = bounds;
  }

  /** Serves Watch.Watch. */
  public RequestHandler<WatchRequest> watch(CallContext context, ReplyStream replies) {
    return new Stream(context, replies);
  }

  /** Bytes that wait for the clients of this loop. Any thread. */
  public long queuedBytes() {
    return queuedBytes.get();
  }

  /**
   * Cancels the watchers whose users may not read their keys any more. This differs from etcd,
   * where they go on for ever.
   */
  private void checkPermissions() {
    checkScheduled = false;
    AuthTable auth = consensus.view().auth();
    if (auth != checkedAuth) {
      checkedAuth = auth;
      // A write may close its stream.
      List.copyOf(streams).forEach(Stream::cancelDenied);
    }
    schedulePermissionCheck();
  }

  private void schedulePermissionCheck() {
    if (!checkScheduled && !streams.isEmpty()) {
      checkScheduled = true;
      hub.loop().timer(PERMISSION_CHECK_NS, this::checkPermissions);
    }
  }

  /** One stream. It stays open when the client half-closes it, since the client still reads. */
  private final class Stream implements WatchStream, RequestHandler<WatchRequest> {

    private final CallContext context;
    private final ReplyStream replies;
    private final WatchSession session;
    private final AtomicInteger responses = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean wasFull;
    private boolean paused;

    /** The user of the stream; the last one, if its token was replaced. */
    private String user = "";

    Stream(CallContext context, ReplyStream replies) {
      this.context = context;
      this.replies = replies;
      this.session = hub.open(this);
      replies.onDrain(this::drained);
      replies.onClose(this::closed);
      streams.add(this);
      schedulePermissionCheck();
      LeaderWatchdog.begin(context, replies, consensus, bounds.leaderCheckNs());
    }

    private void closed() {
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
      if (full() && !paused) {
        // Each request may add a response, so a client that does not read may not send more.
        paused = true;
        replies.pauseRequests();
      }
    }

    private void create(WatchCreateRequest request) {
      ByteString key = request.getKey().isEmpty() ? LOWEST_KEY : request.getKey();
      KeyRange range = KeyRange.of(key, request.getRangeEnd());
      WatchSpec spec =
          new WatchSpec(
              request.getWatchId(),
              range,
              request.getStartRevision(),
              request.getFiltersValueList().contains(WatchCreateRequest.FilterType.NOPUT_VALUE),
              request.getFiltersValueList().contains(WatchCreateRequest.FilterType.NODELETE_VALUE),
              request.getPrevKv(),
              request.getProgressNotify(),
              request.getFragment());
      if (!access.enabled()) {
        session.create(spec);
        return;
      }
      Future<Caller> allowed = access.callerWith(context, consensus.view(), Access.reading(range));
      boolean waits = !allowed.isComplete();
      if (waits) {
        // The token is newer than this member's state. Requests are handled in their order.
        replies.pauseRequests();
      }
      allowed.onComplete(
          done -> {
            if (replies.isClosed()) {
              return;
            }
            if (done.succeeded()) {
              user = done.result().user();
              session.create(spec);
            } else {
              session.reject(refusalText(done.cause()));
            }
            if (waits && !paused) {
              replies.resumeRequests();
            }
          });
    }

    private void cancelDenied() {
      if (!user.isEmpty()) {
        cancelDenied(consensus.view().auth());
        return;
      }
      // The watchers date from before authentication was enabled, so their user is not known yet.
      access
          .authenticate(context)
          .onComplete(
              done -> {
                if (done.succeeded()) {
                  user = done.result().user();
                }
                cancelDenied(consensus.view().auth());
              });
    }

    private void cancelDenied(AuthTable auth) {
      Caller caller = new Caller(user, auth.revision());
      session.cancelIf(
          range -> {
            WireError refusal = Authorizer.check(auth, caller, Access.reading(range));
            return refusal == null ? null : refusalText(refusal.exception());
          });
    }

    @Override
    public boolean full() {
      if (replies.full()) {
        return true;
      }
      if (!over(1)) {
        return false;
      }
      wasFull = true;
      // Check again: if the last response left before wasFull was set, nothing would resume this
      // stream.
      return over(1);
    }

    /** Whether the stream has reached its limits, each divided by {@code divisor}. */
    private boolean over(int divisor) {
      long queued = bytes.get();
      return responses.get() >= bounds.streamResponses() / divisor
          || queued >= bounds.streamBytes() / divisor
          || (queued >= GUARANTEED_BYTES / divisor && queuedBytes.get() >= bounds.totalBytes());
    }

    @Override
    public void write(WireBuffer response) {
      int size = response.size();
      responses.incrementAndGet();
      bytes.addAndGet(size);
      queuedBytes.addAndGet(size);
      replies.send(ReplyBuffer.of(response, () -> sent(size)));
    }

    /** Called when a response has been written or never will be. Any thread. */
    private void sent(int size) {
      responses.decrementAndGet();
      bytes.addAndGet(-size);
      queuedBytes.addAndGet(-size);
      if (wasFull && !over(2)) {
        wasFull = false;
        context.loop().execute(this::drained);
      }
    }

    private void drained() {
      if (!replies.isClosed() && !full()) {
        if (paused) {
          paused = false;
          replies.resumeRequests();
        }
        session.drained();
      }
    }
  }

  /**
   * Formats a refusal like a Go error with a gRPC status, which etcd puts into the response: {@code
   * rpc error: code = PermissionDenied desc = …}.
   */
  private static String refusalText(Throwable cause) {
    WireError refusal =
        cause instanceof EtcdException refused ? refused.error() : EtcdError.PERMISSION_DENIED;
    StringBuilder text = new StringBuilder("rpc error: code = ");
    boolean upper = true;
    String name = refusal.code().name();
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c == '_') {
        upper = true;
      } else {
        text.append(upper ? c : Character.toLowerCase(c));
        upper = false;
      }
    }
    return text.append(" desc = ").append(refusal.text()).toString();
  }
}
