package io.mooring.net.grpc;

import com.google.protobuf.Message;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CallOrigin;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.StreamRetries;
import io.vertx.core.Future;
import io.vertx.grpc.common.GrpcStatus;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One RPC call, from its metadata to its final status; the base class of {@link UnaryCall} and
 * {@link StreamCall}. It decodes requests, writes responses, enforces the deadline and updates
 * metrics. A {@link CallTransport} connects it to the client.
 *
 * <p>A call closes exactly once, when it responds, its deadline expires or its client disconnects.
 * Vert.x throws on a write to a disconnected client's stream, so a closed call discards all writes.
 *
 * <p>Confined to the client event loop.
 *
 * @param <Q> the request message
 */
public abstract class Call<Q extends Message> implements CallOrigin {

  private static final Logger LOG = LoggerFactory.getLogger(Call.class);

  private static final long UNREAD_REPLY_TIMEOUT_NS =
      TimeUnit.SECONDS.toNanos(Limits.UNREAD_REPLY_SECONDS);

  private final CallDispatcher calls;
  private final GrpcRoutes.Route<Q> route;
  private final MethodStats stats;
  private final CallTransport transport;
  private final CallContext context;
  private @Nullable WireError rejection;
  private ClientIdentity clientIdentity;
  private boolean goClient;

  /** Non-null while the call waits in the {@link LeaderGate}. */
  private LeaderGate.@Nullable Waiter leaderWaiter;

  private boolean closed;
  private long startNs;

  /**
   * The memory acquired from {@link RequestMemoryLimiter} for requests that the service still uses.
   */
  private long requestBytes;

  /** Request bytes not yet counted for the client, whose user is known only after decoding. */
  private long uncountedBytes;

  private Loop.@Nullable Timer deadlineTimer;

  /**
   * Creates the call.
   *
   * @param rejection the error with which to reject the call because of its metadata, or null
   */
  Call(
      CallDispatcher calls,
      GrpcRoutes.Route<Q> route,
      CallTransport transport,
      CallContext context,
      @Nullable WireError rejection) {
    this.calls = calls;
    this.route = route;
    this.transport = transport;
    this.clientIdentity = transport.clientIdentity();
    this.context = context;
    this.rejection = rejection;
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
  public final ClientIdentity clientIdentity() {
    return clientIdentity;
  }

  @Override
  public final boolean isGoClient() {
    return goClient;
  }

  final void setGoClient(boolean value) {
    goClient = value;
  }

  @Override
  public final void onAuthenticated(String user) {
    clientIdentity = clientIdentity.withUser(user);
  }

  @Override
  public final Credentials credentials() {
    return context.credentials();
  }

  /** Called once before the first message, when {@link #rejection} is final. */
  abstract void onStart();

  /** Handles a request message. Not called after the call has closed. */
  abstract void onMessage(Q message);

  /** Called when the client has sent its last request message. */
  abstract void onRequestEnd();

  /** Called once, when the call has closed for any reason. */
  abstract void onClosed();

  /** Returns whether the call runs until the client ends it, as a watch does. */
  abstract boolean isLongLived();

  /** Returns grpc-go's prefix for a decoding error in this kind of call. */
  abstract String decodeErrorPrefix();

  /**
   * Starts the call and its deadline timer. The transport calls this once, when it is ready to
   * deliver requests. The call may close before this method returns.
   */
  public final void start() {
    context.setOrigin(this);
    stats.started.increment();
    if (calls.stats().recordsDurations()) {
      startNs = calls.loop().nowNs();
    }
    calls.onCallOpened(this);
    if (closed) {
      return; // The member is shutting down.
    }
    if (context.deadlineNs() != CallContext.NO_DEADLINE) {
      deadlineTimer =
          calls.deadlines().at(context.deadlineNs(), () -> finish(EtcdError.DEADLINE_EXCEEDED));
    }
    if (rejection == null && context.requireLeader() && !calls.leaderGate().hasLeader()) {
      leaderWaiter = this::onLeaderWaitEnded;
      transport.pauseRequests();
      calls.leaderGate().awaitLeader(leaderWaiter);
    } else {
      onStart();
    }
  }

  private void onLeaderWaitEnded(boolean hasLeader) {
    leaderWaiter = null;
    if (!hasLeader) {
      rejection = EtcdError.NO_LEADER;
    }
    onStart();
    if (!closed) {
      transport.resumeRequests();
    }
  }

  /**
   * Receives a request message from the client.
   *
   * @param bytes uncompressed, encoded protobuf; the call takes ownership of the array
   * @param counted whether the transport accounts for the array's memory until the call closes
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
              .requestMemoryLimiter()
              .acquire(size, counted ? 0 : bytes.length, route.unary() == null, clientIdentity);
      decoded = route.request().decode(bytes, decodeErrorPrefix());
    } catch (EtcdException rejection) {
      rejectMessage(rejection.error());
      return;
    }
    try {
      onMessage(decoded);
    } catch (RuntimeException unexpected) {
      finishWithFailure(unexpected);
    }
    if (route.bidi() != null) {
      countRequest();
    }
  }

  /** Each message of a bidirectional stream counts as one request. Any other call counts once. */
  private void countRequest() {
    clientIdentity.countRequest(uncountedBytes);
    uncountedBytes = 0;
  }

  /** Releases the memory of all requests received so far, once the service no longer needs them. */
  final void releaseRequests() {
    if (requestBytes > 0) {
      calls.requestMemoryLimiter().release(requestBytes);
      requestBytes = 0;
    }
  }

  /** Ends the call because of a request message that the transport could not read. */
  public final void rejectMessage(WireError error) {
    if (!closed) {
      stats.receiveFailures.increment();
      @SuppressWarnings("ReferenceEquality") // the constant is a sentinel
      boolean overloaded =
          error.equals(RequestMemoryLimiter.NO_MEMORY) || error == MessageReader.ARRIVAL_TIMEOUT;
      boolean goStream = route.bidi() != null && goClient;
      finish(overloaded && goStream ? StreamRetries.retryable(error) : error);
    }
  }

  /** Ends the call because a message exceeds the size limit, with grpc-go's error text. */
  public final void rejectSize(long messageBytes) {
    rejectMessage(
        MooringError.MESSAGE_TOO_LARGE.error(
            " (" + messageBytes + " vs. " + calls.maxMessageBytes() + ")"));
  }

  /** Reports that the client has sent its last request message. It may still read responses. */
  public final void onHalfClose() {
    if (!closed) {
      onRequestEnd();
    }
  }

  /** Reports that the client has canceled the call or lost its connection. */
  public final void onClientDisconnected() {
    if (!closed) {
      close(GrpcStatus.CANCELLED);
    }
  }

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
   * Returns the error with which to reject the call because of its metadata, or null. As in etcd's
   * interceptors, the {@link LearnerGuard} check takes precedence over this error.
   */
  final @Nullable WireError rejection() {
    return rejection;
  }

  /** Writes one stream message. Takes ownership of {@code reply}. */
  final void write(ReplyBuffer reply) {
    if (closed) {
      reply.close();
      return;
    }
    countSent(reply);
    SlowReaders.@Nullable Reader readMonitor =
        isLongLived() && reply.account() == null ? null : monitorUnread(reply);
    Future<Void> written = send(() -> transport.write(reply.bytes()));
    closeWhenWritten(reply, written, readMonitor);
    if (written.failed()) {
      onClientDisconnected();
    }
  }

  /**
   * Writes part of a stream message; see {@link CallTransport#writePart}. Takes ownership of {@code
   * part}.
   */
  final void writePart(ReplyBuffer part, int messageBytes) {
    if (closed) {
      part.close();
      return;
    }
    if (messageBytes > 0) {
      stats.sent.increment();
    }
    calls.stats().sentBytes.add(part.size());
    clientIdentity.countSent(part.size());
    Future<Void> written = send(() -> transport.writePart(part.bytes(), messageBytes));
    closeWhenWritten(part, written, null);
    if (written.failed()) {
      onClientDisconnected();
    }
  }

  /**
   * Writes the call's only message and ends the call with status OK. Takes ownership of {@code
   * reply}.
   */
  final void finish(ReplyBuffer reply) {
    if (closed) {
      reply.close();
      return;
    }
    close(GrpcStatus.OK);
    countSent(reply);
    SlowReaders.@Nullable Reader readMonitor = monitorUnread(reply);
    Runnable progress = readMonitor == null ? () -> {} : readMonitor::recordProgress;
    closeWhenWritten(reply, send(() -> transport.finish(reply.bytes(), progress)), readMonitor);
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
   * Ends the call at shutdown. Resets the stream if the client is slow, because the status would be
   * queued behind its unread data.
   */
  final void endAtShutdown() {
    if (!closed && transport.isFull()) {
      resetUnread();
    } else {
      finish(EtcdError.STOPPED);
    }
  }

  /** Ends the call with the status that corresponds to {@code failure}. */
  final void finishWithFailure(Throwable failure) {
    clientIdentity.recordIfRejected(failure);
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
   * client has disconnected and the call has not been notified yet. The exception must not reach
   * the caller, which may be responding to many calls in a loop.
   */
  private static Future<Void> send(Supplier<Future<Void>> write) {
    try {
      return write.get();
    } catch (RuntimeException disconnected) {
      return Future.failedFuture(disconnected);
    }
  }

  private void countSent(ReplyBuffer reply) {
    stats.sent.increment();
    calls.stats().sentBytes.add(reply.size());
    clientIdentity.countSent(reply.size());
  }

  /**
   * If a response occupies memory, registers it with {@link SlowReaders} until the client has read
   * it.
   */
  private SlowReaders.@Nullable Reader monitorUnread(ReplyBuffer reply) {
    if (!reply.needsClose()) {
      return null;
    }
    long timeoutNs = isLongLived() ? SlowReaders.NO_TIMEOUT : UNREAD_REPLY_TIMEOUT_NS;
    return calls.slowReaders().monitor(reply.account(), timeoutNs, this::resetUnread);
  }

  /** Aborts the call because its client is not reading. */
  final void resetUnread() {
    LOG.debug("a client is not reading its response");
    transport.reset();
    onClientDisconnected();
  }

  private static void closeWhenWritten(
      ReplyBuffer reply, Future<Void> written, SlowReaders.@Nullable Reader readMonitor) {
    if (reply.needsClose()) {
      written.onComplete(done -> {
        if (done.succeeded()) {
          reply.close();
        } else {
          reply.abandon();
        }
        if (readMonitor != null) {
          readMonitor.stopMonitoring();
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
    if (leaderWaiter != null) {
      calls.leaderGate().cancel(leaderWaiter);
    }
    stats.recordHandled(status);
    if (route.bidi() == null) {
      countRequest();
    }
    if (calls.stats().recordsDurations()) {
      stats.handlingNs.record(calls.loop().nowNs() - startNs);
    }
    calls.onCallClosed(this);
    transport.onCallClosed();
    onClosed();
  }
}
