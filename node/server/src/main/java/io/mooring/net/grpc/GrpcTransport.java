package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.util.RegionHeader;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.StatusMapper.Trailers;
import io.mooring.net.http2.HeaderBlock;
import io.mooring.net.http2.ServerStream;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.Http2Error;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Carries a {@link Call} over an HTTP/2 stream. A response consists of headers, messages, and
 * trailers that contain the status. Each message has gRPC's prefix:
 *
 * <pre>
 * | 0 not compressed | length, 4 | message |
 * </pre>
 */
final class GrpcTransport implements CallTransport, ServerStream.Listener, MessageReader.Receiver {
  static final String CONTENT_TYPE = "application/grpc";

  private static final List<String> RESPONSE_FIELDS =
      List.of(":status", "200", "content-type", CONTENT_TYPE);
  static final HeaderBlock HEADERS = HeaderBlock.of(RESPONSE_FIELDS.toArray(String[]::new));
  private static final HeaderBlock OK = statusHeaders(List.of(), Trailers.OK);

  /** Pre-encoded, because most calls end with this status under overload. */
  private static final HeaderBlock OVERLOADED =
      statusHeaders(RESPONSE_FIELDS, StatusMapper.of(EtcdError.TOO_MANY_REQUESTS));

  private static final Runnable NOTHING = () -> {};
  private static final int NO_PREFIX = -1;

  private static final WireError COMPRESSED_WITHOUT_ENCODING =
      new TransportError(
          Code.INTERNAL, "grpc: compressed flag set with identity or empty encoding");

  private final ServerStream stream;
  private final HeaderBlock responseHeaders;
  private final boolean gzip;
  private final int maxMessageBytes;
  private final MessageReader messages;
  private Runnable onDrain = NOTHING;

  @SuppressWarnings("NullAway.Init") // Set by deliverTo.
  private Call<?> call;

  /**
   * Creates the transport for one request.
   *
   * @param responseHeaders sent before the first response message
   * @param gzip whether request messages may be compressed
   * @param largeRequests limits request messages
   */
  GrpcTransport(
      ServerStream stream,
      HeaderBlock responseHeaders,
      boolean gzip,
      LargeRequestQueue largeRequests,
      Loop loop) {
    this.stream = stream;
    this.responseHeaders = responseHeaders;
    this.gzip = gzip;
    this.maxMessageBytes = largeRequests.maxMessageBytes();
    this.messages = new MessageReader(stream, largeRequests, loop, this);
  }

  /** Returns {@link #HEADERS} with the {@link RegionHeader} added. */
  static HeaderBlock headersWithRegion(String region) {
    List<String> fields = new ArrayList<>(RESPONSE_FIELDS);
    Collections.addAll(fields, RegionHeader.NAME, region);
    return HeaderBlock.of(fields.toArray(String[]::new));
  }

  // From the client to the call

  /** Starts delivering the stream's messages and events to the call. */
  void deliverTo(Call<?> receiver) {
    call = receiver;
    stream.setListener(this);
  }

  @Override
  public void onData(ByteBuf data, boolean last) {
    messages.read(data, last);
  }

  @Override
  public void onReset() {
    call.onClientDisconnected();
  }

  @Override
  public void onMessage(byte[] message, boolean compressed) {
    if (call.route().bidi() == null) {
      messages.stop(); // A second message would be ignored.
    }
    if (call.route().unary() != null) {
      deliver(message, compressed, messages.hasReservation() && !compressed);
    } else {
      deliver(message, compressed, /* counted= */ false);
      messages.releaseReservation();
    }
  }

  private void deliver(byte[] message, boolean compressed, boolean counted) {
    if (compressed && !gzip) {
      call.rejectMessage(COMPRESSED_WITHOUT_ENCODING);
      return;
    }
    try {
      call.receive(compressed ? GrpcFraming.gunzip(message, maxMessageBytes) : message, counted);
    } catch (EtcdException rejection) {
      call.rejectMessage(rejection.error());
    }
  }

  @Override
  public void onOversized(long bytes) {
    call.rejectSize(bytes);
  }

  @Override
  public void onError(WireError receiveError) {
    call.rejectMessage(receiveError);
  }

  @Override
  public void onEnd() {
    call.onHalfClose();
  }

  @Override
  public void pauseRequests() {
    messages.pause();
  }

  @Override
  public void resumeRequests() {
    messages.resume();
  }

  @Override
  public void onCallClosed() {
    messages.close();
  }

  // From the call to the client

  @Override
  public Future<Void> write(WireBuffer message) {
    return send(message, NOTHING);
  }

  @Override
  public String clientAddress() {
    return stream.connection().clientAddress();
  }

  @Override
  public ClientIdentity clientIdentity() {
    return ClientIdentities.of(stream.connection().channel());
  }

  @Override
  public boolean supportsParts() {
    return true;
  }

  @Override
  public Future<Void> writePart(WireBuffer part, int messageBytes) {
    if (!stream.responseStarted()) {
      stream.writeHeaders(responseHeaders, false);
    }
    return sendChunks(part, messageBytes > 0 ? messageBytes : NO_PREFIX, NOTHING);
  }

  @Override
  public Future<Void> finish(WireBuffer message, Runnable progress) {
    Future<Void> written = send(message, progress);
    stream.writeHeaders(OK, true);
    return written;
  }

  private Future<Void> send(WireBuffer message, Runnable progress) {
    if (!stream.responseStarted()) {
      stream.writeHeaders(responseHeaders, false);
    }
    int size = message.size();
    byte[] bytes = message.onlyChunk();
    ByteBuf frame =
        bytes == null ? null : stream.tryWriteData(GrpcFraming.FRAME_HEADER_BYTES + size);
    if (frame != null) {
      frame.writeByte(0).writeInt(size).writeBytes(bytes, 0, size);
      return Future.succeededFuture();
    }
    return sendChunks(message, size, progress);
  }

  private Future<Void> sendChunks(WireBuffer bytes, int prefixedSize, Runnable progress) {
    List<ByteBuffer> chunks = bytes.chunks();
    if (prefixedSize != NO_PREFIX) {
      chunks.add(0, ByteBuffer.allocate(GrpcFraming.FRAME_HEADER_BYTES).putInt(1, prefixedSize));
    }
    Promise<Void> written = Promise.promise();
    stream.writeData(chunks, false, new Delivery(written, progress));
    return written.future();
  }

  private record Delivery(Promise<Void> promise, Runnable onProgress)
      implements ServerStream.Delivery {
    @Override
    public void progress() {
      onProgress.run();
    }

    @Override
    public void onDone(boolean written) {
      if (written) {
        promise.complete();
      } else {
        promise.fail("the client disconnected");
      }
    }
  }

  @Override
  public Future<Void> end(@Nullable WireError error) {
    if (!stream.responseStarted() && error == EtcdError.TOO_MANY_REQUESTS) {
      stream.connection().onOverloadRejection();
      stream.writeHeaders(OVERLOADED, true);
    } else if (!stream.responseStarted()) {
      // Trailers-Only: a call that has sent nothing puts its status in the headers.
      Trailers trailers = error == null ? Trailers.OK : StatusMapper.of(error);
      stream.writeHeaders(statusHeaders(RESPONSE_FIELDS, trailers), true);
    } else {
      stream.writeHeaders(
          error == null ? OK : statusHeaders(List.of(), StatusMapper.of(error)), true);
    }
    return Future.succeededFuture();
  }

  /** Rejects a request without creating a call. */
  static void reject(ServerStream stream, BadHeaders reason) {
    List<String> fields =
        List.of(":status", String.valueOf(reason.httpStatus()), "content-type", CONTENT_TYPE);
    stream.writeHeaders(statusHeaders(fields, StatusMapper.of(reason.error())), true);
  }

  private static HeaderBlock statusHeaders(List<String> before, Trailers trailers) {
    List<String> fields = new ArrayList<>(before);
    Collections.addAll(fields, "grpc-status", trailers.status().toString());
    if (!trailers.message().isEmpty()) {
      Collections.addAll(fields, "grpc-message", trailers.message());
    }
    return HeaderBlock.of(fields.toArray(String[]::new));
  }

  @Override
  public void reset() {
    // gRPC reports this code as INTERNAL, after which etcd's clients resume their watches. They
    // give up after ENHANCE_YOUR_CALM or CANCEL, and REFUSED_STREAM would imply that nothing was
    // processed.
    stream.reset(Http2Error.INTERNAL_ERROR.code());
  }

  @Override
  public boolean isFull() {
    return stream.isFull();
  }

  @Override
  public void onDrain(Runnable action) {
    onDrain = action;
  }

  @Override
  public void onDrain() {
    onDrain.run();
  }
}
