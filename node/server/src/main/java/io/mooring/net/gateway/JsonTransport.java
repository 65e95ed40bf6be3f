package io.mooring.net.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.SlowReaders;
import io.mooring.net.gateway.GatewayRoutes.Route;
import io.mooring.net.grpc.Call;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.grpc.CallTransport;
import io.mooring.net.grpc.ClientAddress;
import io.mooring.net.grpc.GrpcMethod;
import io.mooring.net.grpc.RequestMemoryLimiter;
import io.mooring.service.WatchService;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Carries a call as JSON, converting the client's text to request messages, and responses to text:
 *
 * <pre>
 *   unary    {"header":{…},…}                    error    {"code":3,"message":"…"}
 *   stream   {"result":{"header":{…},…}} \n …    error    {"error":{"code":3,"message":"…"}} \n
 * </pre>
 *
 * <p>Responses are queued as encoded protobuf. They are converted incrementally, and only while the
 * client is reading, so a large response neither monopolizes the event loop nor uses more memory
 * than over gRPC.
 *
 * <p>Confined to the client event loop.
 */
final class JsonTransport implements CallTransport {

  /** How much text to produce before checking again whether the connection is writable. */
  private static final int PIECE_BYTES = 64 << 10;

  /**
   * The HTTP status for oversized requests. etcd sends 429, which clients interpret as an
   * invitation to retry the same request later.
   */
  static final int TOO_LARGE_STATUS = 413;

  /**
   * Text up to this size is covered by the connection's own memory, and is not counted separately.
   */
  private static final int UNCOUNTED_TEXT_BYTES = 4 << 10;

  /** A request is in memory twice: as text and as a message. */
  private static final int COPIES = 2;

  private static final byte[] RESULT = "{\"result\":".getBytes(US_ASCII);
  private static final byte[] RESULT_END = "}\n".getBytes(US_ASCII);
  private static final byte[] NOTHING = {};

  /** A response that is not fully converted yet. */
  private record Reply(WireBuffer message, Promise<Void> written) {}

  private final Route route;
  private final TextChannel channel;
  private final @Nullable SocketAddress client;
  private final ClientIdentity clientIdentity;
  private final int maxMessageBytes;
  private final Call<?> call;

  private final JsonSplitter input;
  private final boolean clientStreaming;
  private final MemoryAccount memory;
  private final SlowReaders slowReaders;
  private long reservedBytes;

  /** Non-null while an incomplete request is counted against the memory account. */
  private SlowReaders.@Nullable Reader stalledSenderMonitor;

  private long bytesSinceProgress;
  private boolean requestDelivered;
  private boolean paused;
  private boolean delivering;

  private final JsonEncoder encoder = new JsonEncoder();
  private final ArrayDeque<Reply> replies = new ArrayDeque<>();
  private Runnable onDrain = () -> {};
  private Runnable onProgress = () -> {};
  private boolean writing;

  /** Whether the head of {@link #replies} is partly converted. */
  private boolean replyPartlyConverted;

  /** Whether any text has been written to the client. */
  private boolean responseStarted;

  /** Whether the call has ended, so that the exchange must close after the last response. */
  private boolean ending;

  private @Nullable WireError error;
  private boolean ended;

  /** Whether the call is ending because the client's text was rejected. */
  private boolean rejected;

  /** Creates the transport and its call. */
  JsonTransport(
      CallDispatcher calls,
      MemoryAccount memory,
      Route route,
      CallMetadata metadata,
      TextChannel channel,
      @Nullable SocketAddress client,
      ClientIdentity clientIdentity) {
    this.clientIdentity = clientIdentity;
    this.client = client;
    this.memory = memory;
    this.slowReaders = calls.slowReaders();
    this.route = route;
    this.channel = channel;
    this.maxMessageBytes = calls.maxMessageBytes();
    this.input = new JsonSplitter(maxTextBytes(calls));
    this.clientStreaming = route.method().kind() == GrpcMethod.Kind.BIDI_STREAM;
    // Only a token authenticates a user here, never the name in a certificate: all clients behind a
    // proxy would otherwise get the proxy's identity.
    this.call =
        calls.create(route.method(), metadata, Credentials.of(metadata.token(), null), this);
  }

  /** Returns the maximum JSON size of a message, allowing for Base64's one-third overhead. */
  static int maxTextBytes(CallDispatcher calls) {
    return Math.toIntExact(Math.min(Integer.MAX_VALUE, 2L * calls.maxMessageBytes()));
  }

  @Override
  public ClientIdentity clientIdentity() {
    return clientIdentity;
  }

  @Override
  public String clientAddress() {
    return ClientAddress.of(client);
  }

  void start() {
    channel.open(this);
    call.start();
  }

  /** Handles text received from the client. */
  void onData(Buffer text) {
    // As in etcd, anything after a unary call's request is ignored.
    if (!requestDelivered && !call.isClosed()) {
      input.add(text);
      if (reserveInputMemory()) {
        deliver();
        monitorStalledSender(text.length());
      } else {
        call.clientIdentity().recordRejection(BackPressure.Reason.HTTP_MEMORY);
        call.rejectMessage(RequestMemoryLimiter.NO_MEMORY);
      }
    }
  }

  /**
   * Resizes this call's memory reservation to match the input buffer. Returns false if the buffer
   * does not fit. It always fits if no other request uses the account.
   */
  private boolean reserveInputMemory() {
    long bytes = input.capacity() <= UNCOUNTED_TEXT_BYTES ? 0 : (long) COPIES * input.capacity();
    if (bytes < reservedBytes) {
      memory.release(reservedBytes - bytes);
    } else if (bytes > reservedBytes && memory.usedBytes() == reservedBytes) {
      memory.acquire(bytes - reservedBytes);
    } else if (bytes > reservedBytes && !memory.tryAcquire(bytes - reservedBytes)) {
      return false;
    }
    reservedBytes = bytes;
    return true;
  }

  /**
   * Monitors a client that stalls mid-request, because it ties up memory just like a slow reader.
   */
  private void monitorStalledSender(int receivedBytes) {
    bytesSinceProgress += receivedBytes;
    boolean awaitingMoreInput = reservedBytes > 0 && !requestDelivered;
    if (stalledSenderMonitor != null
        && (!awaitingMoreInput || bytesSinceProgress >= SlowReaders.PROGRESS_BYTES)) {
      stalledSenderMonitor.stopMonitoring();
      stalledSenderMonitor = null;
    }
    if (awaitingMoreInput && stalledSenderMonitor == null) {
      bytesSinceProgress = 0;
      stalledSenderMonitor = slowReaders.monitor(memory, SlowReaders.NO_TIMEOUT, this::reset);
    }
  }

  /** Delivers the buffered requests until the call pauses or accepts no more. */
  private void deliver() {
    if (delivering) {
      return; // Reentrant call: the service resumed requests while handling one.
    }
    delivering = true;
    try {
      while (!paused && !requestDelivered && !call.isClosed()) {
        ByteBuffer object = input.next();
        if (object == null) {
          input.trim();
          reserveInputMemory();
          monitorStalledSender(0);
          return;
        }
        deliver(JsonDecoder.decode(route.request(), object));
      }
    } catch (EtcdException rejection) {
      reject(rejection.error());
    } finally {
      delivering = false;
    }
  }

  private void deliver(byte[] message) {
    requestDelivered = !clientStreaming;
    if (message.length > maxMessageBytes) {
      rejected = true;
      call.rejectSize(message.length);
    } else {
      call.receive(message, /* counted= */ !clientStreaming);
    }
  }

  private void reject(WireError reason) {
    rejected = true;
    call.rejectMessage(reason);
  }

  /** Called when the client has sent all its text. */
  void onRequestEnd() {
    if (input.hasPartialObject() && !requestDelivered) {
      reject(JsonDecoder.invalid("unexpected end of JSON input").error());
    } else if (!clientStreaming && !requestDelivered) {
      deliver(new byte[0]);
    }
    call.onHalfClose();
  }

  /** Called when the connection is lost. */
  void onClientDisconnected() {
    ended = true;
    while (!replies.isEmpty()) {
      replies.remove().written().tryFail("the client disconnected");
    }
    call.onClientDisconnected();
  }

  /** Called when the connection becomes writable again. */
  void onWritable() {
    onProgress.run();
    writeReplies();
    if (!ending && !ended && !isFull()) {
      onDrain.run();
    }
  }

  @Override
  public Future<Void> write(WireBuffer message) {
    Promise<Void> written = Promise.promise();
    replies.add(new Reply(message, written));
    // A unary response is held back, and sent together with the end of the call.
    if (route.method().kind() != GrpcMethod.Kind.UNARY) {
      writeReplies();
    }
    return written.future();
  }

  @Override
  public Future<Void> finish(WireBuffer message, Runnable progress) {
    onProgress = progress;
    Future<Void> written = write(message);
    end(null);
    return written;
  }

  @Override
  public Future<Void> end(@Nullable WireError reason) {
    ending = true;
    error = reason;
    writeReplies();
    return Future.succeededFuture();
  }

  private void writeReplies() {
    if (writing) {
      return; // Reentrant call: a write drained the connection. The outer write loop will continue.
    }
    writing = true;
    try {
      writeUntilFull();
    } finally {
      writing = false;
    }
  }

  private void writeUntilFull() {
    while (!ended && !channel.isFull()) {
      Reply reply = replies.peek();
      if (reply == null) {
        if (ending) {
          writeEnd();
        }
        return;
      }
      boolean complete = convert(reply.message());
      Future<Void> written = write(encoder.take(), complete);
      if (complete) {
        written.onComplete(reply.written());
      }
      if (written.failed()) {
        onClientDisconnected();
      }
    }
  }

  private Future<Void> write(Buffer text, boolean complete) {
    responseStarted = true;
    if (complete) {
      replies.remove();
    }
    ended = complete && ending && error == null && replies.isEmpty();
    return ended ? channel.end(text) : channel.write(text, complete);
  }

  /** Converts the next piece of a response, and returns whether the response is complete. */
  private boolean convert(WireBuffer message) {
    boolean stream = route.method().kind() != GrpcMethod.Kind.UNARY;
    if (!replyPartlyConverted) {
      encoder.begin(route.reply(), message, stream ? RESULT : NOTHING);
    }
    boolean complete = encoder.encode(PIECE_BYTES);
    if (complete && stream) {
      encoder.put(RESULT_END);
    } else if (stream && !replyPartlyConverted) {
      channel.beginLongMessage(
          () -> RESULT.length + JsonEncoder.measure(route.reply(), message) + RESULT_END.length);
    }
    replyPartlyConverted = !complete;
    return complete;
  }

  private void writeEnd() {
    ended = true;
    if (error == null) {
      channel.end(Buffer.buffer());
      return;
    }
    Buffer text =
        route.method().kind() == GrpcMethod.Kind.UNARY
            ? JsonErrors.ofUnary(error)
            : JsonErrors.ofStream(error);
    if (responseStarted) {
      channel.fail(httpStatus(error), text);
    } else {
      channel.reject(httpStatus(error), error, text);
    }
  }

  private int httpStatus(WireError reason) {
    if (reason.equals(WatchService.TOO_MANY_WATCHERS)) {
      // The error's own status code is chosen for gRPC clients, and does not suit HTTP.
      return JsonErrors.httpStatus(Code.RESOURCE_EXHAUSTED);
    }
    Code code = reason.code();
    return rejected && code == Code.RESOURCE_EXHAUSTED
        ? TOO_LARGE_STATUS
        : JsonErrors.httpStatus(code);
  }

  @Override
  public void reset() {
    onClientDisconnected();
    channel.reset();
  }

  /**
   * Resumes reading, because the connection cannot be reused until the rest of the request is
   * consumed.
   */
  @Override
  public void onCallClosed() {
    input.clear();
    reserveInputMemory();
    monitorStalledSender(0);
    if (paused) {
      paused = false;
      channel.resume();
    }
  }

  @Override
  public boolean isFull() {
    return !replies.isEmpty() || channel.isFull();
  }

  @Override
  public void onDrain(Runnable action) {
    onDrain = action;
  }

  @Override
  public void pauseRequests() {
    paused = true;
    channel.pause();
  }

  @Override
  public void resumeRequests() {
    paused = false;
    deliver();
    if (!paused) {
      channel.resume();
    }
  }
}
