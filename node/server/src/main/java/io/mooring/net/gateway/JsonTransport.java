package io.mooring.net.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.Holder;
import io.mooring.eventloop.SlowReaders;
import io.mooring.net.gateway.GatewayRoutes.Route;
import io.mooring.net.grpc.Call;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.grpc.CallTransport;
import io.mooring.net.grpc.ClientAddress;
import io.mooring.net.grpc.DecodedRequests;
import io.mooring.net.grpc.GrpcMethod;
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
 * Carries a call as JSON. The text of the client becomes request messages, and replies become text:
 *
 * <pre>
 *   unary    {"header":{…},…}                    error    {"code":3,"message":"…"}
 *   stream   {"result":{"header":{…},…}} \n …    error    {"error":{"code":3,"message":"…"}} \n
 * </pre>
 *
 * <p>Replies wait here in their encoded form. They are converted piece by piece and only while the
 * client reads, so a large reply neither occupies the loop nor takes more memory than over gRPC.
 *
 * <p>Confined to the client loop.
 */
final class JsonTransport implements CallTransport {

  /** Text that is produced before the connection is asked again whether it takes more. */
  private static final int PIECE_BYTES = 64 << 10;

  /**
   * The HTTP status for requests above the limit. Clients take 429, which etcd sends, for an
   * invitation to send the same request again later.
   */
  static final int TOO_LARGE = 413;

  /** Text up to this size counts as a part of its connection. */
  private static final int FREE_TEXT_BYTES = 4 << 10;

  /** A request is held as text, and as a message. */
  private static final int COPIES = 2;

  private static final byte[] RESULT = "{\"result\":".getBytes(US_ASCII);
  private static final byte[] RESULT_END = "}\n".getBytes(US_ASCII);
  private static final byte[] NOTHING = {};

  /** A reply that has not been converted completely. */
  private record Reply(WireBuffer message, Promise<Void> written) {}

  private final Route route;
  private final TextChannel channel;
  private final @Nullable SocketAddress client;
  private final Holder holder;
  private final int maxMessageBytes;
  private final Call<?> call;

  private final JsonSplitter input;
  private final boolean severalRequests;
  private final MemoryAccount memory;
  private final SlowReaders slowClients;
  private long heldBytes;

  /** Not null while text that counts waits for its end. */
  private SlowReaders.@Nullable Reader sender;

  private long bytesSinceProgress;
  private boolean requestTaken;
  private boolean paused;
  private boolean delivering;

  private final JsonEncoder encoder = new JsonEncoder();
  private final ArrayDeque<Reply> replies = new ArrayDeque<>();
  private Runnable onDrain = () -> {};
  private Runnable onProgress = () -> {};
  private boolean writing;

  /** Whether the first of the {@link #replies} is converted in part. */
  private boolean inReply;

  /** Whether the client has got any text. */
  private boolean begun;

  /** Whether the call has ended, so that the exchange ends after the last reply. */
  private boolean ending;

  private @Nullable WireError error;
  private boolean ended;

  /** Whether the call ends because of the text that the client sent. */
  private boolean refused;

  /** Creates the transport of a new call, and the call. */
  JsonTransport(
      CallDispatcher calls,
      MemoryAccount memory,
      Route route,
      CallMetadata metadata,
      TextChannel channel,
      @Nullable SocketAddress client,
      Holder holder) {
    this.holder = holder;
    this.client = client;
    this.memory = memory;
    this.slowClients = calls.slowReaders();
    this.route = route;
    this.channel = channel;
    this.maxMessageBytes = calls.maxMessageBytes();
    this.input = new JsonSplitter(maxTextBytes(calls));
    this.severalRequests = route.method().kind() == GrpcMethod.Kind.BIDI_STREAM;
    // Only a token proves a user here, never the name in a certificate: a proxy's certificate would
    // give its name to all its clients.
    this.call =
        calls.create(route.method(), metadata, Credentials.of(metadata.token(), null), this);
  }

  /** Returns the longest text of a message. Base64 takes a third more than the bytes. */
  static int maxTextBytes(CallDispatcher calls) {
    return Math.toIntExact(Math.min(Integer.MAX_VALUE, 2L * calls.maxMessageBytes()));
  }

  @Override
  public Holder holder() {
    return holder;
  }

  @Override
  public String clientAddress() {
    return ClientAddress.of(client);
  }

  /** Starts the call. */
  void start() {
    channel.open(this);
    call.start();
  }

  /** Takes text from the client. */
  void received(Buffer text) {
    // What follows the request of a unary call is ignored, as in etcd.
    if (!requestTaken && !call.isClosed()) {
      input.add(text);
      if (countInput()) {
        deliver();
        watchSender(text.length());
      } else {
        call.holder().refused(BackPressure.Reason.HTTP_MEMORY);
        call.refuseMessage(DecodedRequests.NO_MEMORY);
      }
    }
  }

  /** Adjusts the account to the text; false if that does not fit. A single request always does. */
  private boolean countInput() {
    long bytes = input.capacity() <= FREE_TEXT_BYTES ? 0 : (long) COPIES * input.capacity();
    if (bytes < heldBytes) {
      memory.release(heldBytes - bytes);
    } else if (bytes > heldBytes && memory.usedBytes() == heldBytes) {
      memory.acquire(bytes - heldBytes);
    } else if (bytes > heldBytes && !memory.tryAcquire(bytes - heldBytes)) {
      return false;
    }
    heldBytes = bytes;
    return true;
  }

  /** A client that stalls within a request holds memory like one that does not read. */
  private void watchSender(int receivedBytes) {
    bytesSinceProgress += receivedBytes;
    boolean waits = heldBytes > 0 && !requestTaken;
    if (sender != null && (!waits || bytesSinceProgress >= SlowReaders.PROGRESS_BYTES)) {
      sender.end();
      sender = null;
    }
    if (waits && sender == null) {
      bytesSinceProgress = 0;
      sender = slowClients.watch(memory, SlowReaders.NO_TIMEOUT, this::reset);
    }
  }

  /** Passes on the requests that have arrived, until the call wants no more for now. */
  private void deliver() {
    if (delivering) {
      return; // The service resumes the requests while it handles one.
    }
    delivering = true;
    try {
      while (!paused && !requestTaken && !call.isClosed()) {
        ByteBuffer object = input.next();
        if (object == null) {
          input.trim();
          countInput();
          watchSender(0);
          return;
        }
        deliver(JsonDecoder.decode(route.request(), object));
      }
    } catch (EtcdException refusal) {
      refuse(refusal.error());
    } finally {
      delivering = false;
    }
  }

  private void deliver(byte[] message) {
    requestTaken = !severalRequests;
    if (message.length > maxMessageBytes) {
      refused = true;
      call.refuseSize(message.length);
    } else {
      call.receive(message, /* counted= */ !severalRequests);
    }
  }

  private void refuse(WireError reason) {
    refused = true;
    call.refuseMessage(reason);
  }

  /** Called when the client has sent all its text. */
  void requestEnded() {
    if (input.incomplete() && !requestTaken) {
      refuse(JsonDecoder.invalid("unexpected end of JSON input").error());
    } else if (!severalRequests && !requestTaken) {
      deliver(new byte[0]);
    }
    call.requestsEnded();
  }

  /** Called when the connection is lost. */
  void clientLeft() {
    ended = true;
    while (!replies.isEmpty()) {
      replies.remove().written().tryFail("the client disconnected");
    }
    call.clientLeft();
  }

  /** Called when the connection takes more text. */
  void drained() {
    onProgress.run();
    writeReplies();
    if (!ending && !ended && !full()) {
      onDrain.run();
    }
  }

  @Override
  public Future<Void> write(WireBuffer message) {
    Promise<Void> written = Promise.promise();
    replies.add(new Reply(message, written));
    // The reply of a unary call that may wait leaves together with its end.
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
      return; // A write has drained the connection. The loop below goes on by itself.
    }
    writing = true;
    try {
      writeUntilFull();
    } finally {
      writing = false;
    }
  }

  private void writeUntilFull() {
    while (!ended && !channel.full()) {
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
        clientLeft();
      }
    }
  }

  private Future<Void> write(Buffer text, boolean complete) {
    begun = true;
    if (complete) {
      replies.remove();
    }
    ended = complete && ending && error == null && replies.isEmpty();
    return ended ? channel.end(text) : channel.write(text, complete);
  }

  /** Converts the next piece of a reply. Returns whether the reply is complete. */
  private boolean convert(WireBuffer message) {
    boolean stream = route.method().kind() != GrpcMethod.Kind.UNARY;
    if (!inReply) {
      encoder.begin(route.reply(), message, stream ? RESULT : NOTHING);
    }
    boolean complete = encoder.encode(PIECE_BYTES);
    if (complete && stream) {
      encoder.put(RESULT_END);
    } else if (stream && !inReply) {
      channel.beginLongMessage(
          () -> RESULT.length + JsonEncoder.measure(route.reply(), message) + RESULT_END.length);
    }
    inReply = !complete;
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
    if (begun) {
      channel.fail(httpStatus(error), text);
    } else {
      channel.refuse(httpStatus(error), error, text);
    }
  }

  private int httpStatus(WireError reason) {
    if (reason.equals(WatchService.TOO_MANY_WATCHERS)) {
      return JsonErrors.httpStatus(Code.RESOURCE_EXHAUSTED); // its code is meant for gRPC's clients
    }
    Code code = reason.code();
    return refused && code == Code.RESOURCE_EXHAUSTED ? TOO_LARGE : JsonErrors.httpStatus(code);
  }

  @Override
  public void reset() {
    clientLeft();
    channel.reset();
  }

  /** The rest of the request must be read, or its connection could carry no other one. */
  @Override
  public void closed() {
    input.clear();
    countInput();
    watchSender(0);
    if (paused) {
      paused = false;
      channel.resume();
    }
  }

  @Override
  public boolean full() {
    return !replies.isEmpty() || channel.full();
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
