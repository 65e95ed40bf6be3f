package io.mooring.net.grpc;

import com.google.protobuf.Message;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.eventloop.Holder;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.Origin;
import io.mooring.service.call.StreamRetries;
import io.vertx.core.Future;
import io.vertx.grpc.common.GrpcStatus;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of an RPC, from its metadata to its end: what {@link UnaryCall} and {@link StreamCall}
 * have in common. It decodes requests, writes replies, enforces the deadline and counts. A {@link
 * CallTransport} connects it to the client.
 *
 * <p>A call closes once, by its reply, its deadline or its client. Vert.x throws when a message is
 * written to a stream that the client has left, so the call drops everything after its end.
 *
 * <p>Confined to the client loop.
 *
 * @param <Q> the request message
 */
public abstract class Call<Q extends Message> implements Origin {

  private static final Logger LOG = LoggerFactory.getLogger(Call.class);

  private static final long UNREAD_REPLY_NS = TimeUnit.SECONDS.toNanos(Limits.UNREAD_REPLY_SECONDS);

  private final CallDispatcher calls;
  private final GrpcRoutes.Route<Q> route;
  private final MethodStats stats;
  private final CallTransport transport;
  private final CallContext context;
  private @Nullable WireError refusal;
  private Holder holder;
  private boolean goClient;

  /** Not null while the {@link LeaderGate} holds the call. */
  private LeaderGate.@Nullable Waiter held;

  private boolean closed;
  private long beganNs;

  /** What {@link DecodedRequests} counts for the requests that the service still has. */
  private long requestBytes;

  /** Request bytes not yet counted for the client, whose user is known only after decoding. */
  private long uncountedBytes;

  private Loop.@Nullable Timer deadlineTimer;

  /**
   * Creates the call.
   *
   * @param refusal what its metadata is refused with, or null
   */
  Call(
      CallDispatcher calls,
      GrpcRoutes.Route<Q> route,
      CallTransport transport,
      CallContext context,
      @Nullable WireError refusal) {
    this.calls = calls;
    this.route = route;
    this.transport = transport;
    this.holder = transport.holder();
    this.context = context;
    this.refusal = refusal;
    this.stats = calls.stats().method(route.method());
  }

  @Override
  public final String callName() {
    GrpcMethod method = route.method();
    return method.service().substring(method.service().lastIndexOf('.') + 1) + "/" + method.name();
  }

  @Override
  public final String clientAddress() {
    return transport.clientAddress();
  }

  @Override
  public final Holder holder() {
    return holder;
  }

  @Override
  public final boolean isGoClient() {
    return goClient;
  }

  final void setGoClient(boolean value) {
    goClient = value;
  }

  @Override
  public final void authenticated(String user) {
    holder = holder.as(user);
  }

  @Override
  public final Credentials credentials() {
    return context.credentials();
  }

  /** Called once before the first message, when {@link #refusal} is settled. */
  abstract void onStart();

  /** Handles a request message. Not called after the call has closed. */
  abstract void onMessage(Q message);

  /** Called when the client has sent its last request message. */
  abstract void onRequestEnd();

  /** Called once, when the call has closed for any reason. */
  abstract void onClosed();

  /** Whether the call has no end of its own, like a watch: only the client ends it. */
  abstract boolean endless();

  /** The text with which grpc-go begins a decoding error in this kind of call. */
  abstract String decodeErrorPrefix();

  /**
   * Starts the call and its deadline. The transport calls this once, when it is ready to report
   * requests. The call may end before this returns.
   */
  public final void start() {
    context.setOrigin(this);
    stats.started.increment();
    if (calls.stats().timed()) {
      beganNs = calls.loop().nowNs();
    }
    calls.opened(this);
    if (closed) {
      return; // the member is stopping
    }
    if (context.deadlineNs() != CallContext.NO_DEADLINE) {
      deadlineTimer =
          calls.deadlines().at(context.deadlineNs(), () -> finish(EtcdError.DEADLINE_EXCEEDED));
    }
    if (refusal == null && context.requireLeader() && !calls.leaderGate().hasLeader()) {
      held = this::released;
      transport.pauseRequests();
      calls.leaderGate().hold(held);
    } else {
      onStart();
    }
  }

  private void released(boolean hasLeader) {
    held = null;
    if (!hasLeader) {
      refusal = EtcdError.NO_LEADER;
    }
    onStart();
    if (!closed) {
      transport.resumeRequests();
    }
  }

  /**
   * Takes a request message from the client.
   *
   * @param bytes encoded protobuf, uncompressed; the call keeps the array
   * @param counted whether the transport counts the array as memory until the call closes
   */
  public final void receive(byte[] bytes, boolean counted) {
    if (closed) {
      return;
    }
    uncountedBytes += bytes.length;
    Q decoded;
    try {
      stats.received.increment();
      calls.stats().receivedBytes.add(bytes.length);
      RequestType.Size size = route.request().measure(bytes, decodeErrorPrefix());
      requestBytes +=
          calls
              .decodedRequests()
              .acquire(size, counted ? 0 : bytes.length, route.unary() == null, holder);
      decoded = route.request().decode(bytes, decodeErrorPrefix());
    } catch (EtcdException refusal) {
      refuseMessage(refusal.error());
      return;
    }
    try {
      onMessage(decoded);
    } catch (RuntimeException defect) {
      finishAfter(defect);
    }
    if (route.bidi() != null) {
      countRequest();
    }
  }

  /** Counts each message of a bidirectional stream as a request, and any other call as one. */
  private void countRequest() {
    holder.countRequest(uncountedBytes);
    uncountedBytes = 0;
  }

  /** Returns the memory of the requests so far, which the service no longer needs. */
  final void releaseRequests() {
    if (requestBytes > 0) {
      calls.decodedRequests().release(requestBytes);
      requestBytes = 0;
    }
  }

  /** Ends the call because of a request message that the transport could not read. */
  public final void refuseMessage(WireError error) {
    if (!closed) {
      stats.receiveFailures.increment();
      boolean overloaded = error.equals(DecodedRequests.NO_MEMORY) || error == MessageReader.LATE;
      boolean goStream = route.bidi() != null && goClient;
      finish(overloaded && goStream ? StreamRetries.retryable(error) : error);
    }
  }

  /** Ends the call because of a message above the limit, with the text of grpc-go. */
  public final void refuseSize(long messageBytes) {
    refuseMessage(
        MooringError.MESSAGE_TOO_LARGE.error(
            " (" + messageBytes + " vs. " + calls.maxMessageBytes() + ")"));
  }

  /** Reports that the client has sent its last request message. It may still read replies. */
  public final void requestsEnded() {
    if (!closed) {
      onRequestEnd();
    }
  }

  /** Reports that the client has cancelled the call or lost its connection. */
  public final void clientLeft() {
    if (!closed) {
      close(GrpcStatus.CANCELLED);
    }
  }

  /** Whether the call has ended. */
  public final boolean isClosed() {
    return closed;
  }

  final CallDispatcher calls() {
    return calls;
  }

  final GrpcRoutes.Route<Q> route() {
    return route;
  }

  final CallTransport transport() {
    return transport;
  }

  final CallContext context() {
    return context;
  }

  /**
   * Returns why the call is refused for its metadata, or null. etcd's interceptors check this after
   * the {@link LearnerGuard}.
   */
  final @Nullable WireError refusal() {
    return refusal;
  }

  /** Writes one message of a stream. Takes over the reply. */
  final void write(ReplyBuffer reply) {
    if (closed) {
      reply.close();
      return;
    }
    countSent(reply);
    SlowReaders.@Nullable Reader unread =
        endless() && reply.account() == null ? null : watch(reply);
    Future<Void> written = send(() -> transport.write(reply.bytes()));
    closeWhenWritten(reply, written, unread);
    if (written.failed()) {
      clientLeft();
    }
  }

  /** Writes a part of a stream's message, see {@link CallTransport#writePart}. Takes it over. */
  final void writePart(ReplyBuffer part, int messageBytes) {
    if (closed) {
      part.close();
      return;
    }
    if (messageBytes > 0) {
      stats.sent.increment();
    }
    calls.stats().sentBytes.add(part.size());
    holder.countSent(part.size());
    Future<Void> written = send(() -> transport.writePart(part.bytes(), messageBytes));
    closeWhenWritten(part, written, null);
    if (written.failed()) {
      clientLeft();
    }
  }

  /** Writes the only message of a call and ends the call with status OK. Takes over the reply. */
  final void finish(ReplyBuffer reply) {
    if (closed) {
      reply.close();
      return;
    }
    close(GrpcStatus.OK);
    countSent(reply);
    SlowReaders.@Nullable Reader unread = watch(reply);
    Runnable progress = unread == null ? () -> {} : unread::progress;
    closeWhenWritten(reply, send(() -> transport.finish(reply.bytes(), progress)), unread);
  }

  /** Ends the call with status OK, after all messages written so far. */
  final void finish() {
    endWith(null);
  }

  /** Ends the call with an error, after all messages written so far. */
  final void finish(WireError error) {
    endWith(error);
  }

  /**
   * Ends the call at shutdown. The status would wait behind whatever a slow client has not read.
   */
  final void interrupt() {
    if (!closed && transport.full()) {
      resetUnread();
    } else {
      finish(EtcdError.STOPPED);
    }
  }

  /** Ends the call with the error for a failure. */
  final void finishAfter(Throwable failure) {
    holder.recordIfRefused(failure);
    finish(StatusMapper.errorOf(failure, route.method().path()));
  }

  private void endWith(@Nullable WireError error) {
    if (closed) {
      return;
    }
    close(error == null ? GrpcStatus.OK : GrpcStatus.valueOf(error.code().number()));
    Future<Void> ended = send(() -> transport.end(error));
    if (ended.failed()) {
      LOG.debug("could not send the response status: the client disconnected", ended.cause());
    }
  }

  /**
   * Writes to the transport and turns an exception into a failed future. Vert.x throws if the
   * client has left and the call has not been notified yet. The exception must not reach the
   * caller, which may be answering many calls in a loop.
   */
  private static Future<Void> send(Supplier<Future<Void>> write) {
    try {
      return write.get();
    } catch (RuntimeException clientLeft) {
      return Future.failedFuture(clientLeft);
    }
  }

  private void countSent(ReplyBuffer reply) {
    stats.sent.increment();
    calls.stats().sentBytes.add(reply.size());
    holder.countSent(reply.size());
  }

  /** Watches a reply that occupies memory until the client has taken it. */
  private SlowReaders.@Nullable Reader watch(ReplyBuffer reply) {
    if (!reply.needsClose()) {
      return null;
    }
    long timeoutNs = endless() ? SlowReaders.NO_TIMEOUT : UNREAD_REPLY_NS;
    return calls.slowReaders().watch(reply.account(), timeoutNs, this::resetUnread);
  }

  /** Ends the call at once, because its client does not take what was written. */
  final void resetUnread() {
    LOG.debug("a client is not reading its response");
    transport.reset();
    clientLeft();
  }

  private static void closeWhenWritten(
      ReplyBuffer reply, Future<Void> written, SlowReaders.@Nullable Reader unread) {
    if (reply.needsClose()) {
      written.onComplete(
          done -> {
            if (done.succeeded()) {
              reply.close();
            } else {
              reply.abandon();
            }
            if (unread != null) {
              unread.end();
            }
          });
    }
  }

  private void close(GrpcStatus status) {
    closed = true;
    if (status != GrpcStatus.OK) {
      context.abandon();
    }
    if (deadlineTimer != null) {
      deadlineTimer.cancel();
    }
    if (held != null) {
      calls.leaderGate().cancel(held);
    }
    stats.callHandled(status);
    if (route.bidi() == null) {
      countRequest();
    }
    if (calls.stats().timed()) {
      stats.handlingNs.record(calls.loop().nowNs() - beganNs);
    }
    calls.closed(this);
    transport.closed();
    onClosed();
  }
}
