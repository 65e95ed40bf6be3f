package io.mooring.net.gateway;

import io.mooring.api.error.Code;
import io.mooring.api.error.WireError;
import io.mooring.net.vertx.NettyChannel;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries a call over one HTTP request and its response. A response stream has one object per line
 * and, with HTTP/1.1, one per chunk.
 */
final class HttpChannel implements TextChannel {

  private static final CharSequence JSON = HttpHeaders.createOptimized("application/json");

  /** etcd's gateway forwards this gRPC response header, and clients may look for it. */
  private static final CharSequence GRPC_CONTENT_TYPE =
      HttpHeaders.createOptimized("Grpc-Metadata-Content-Type");

  private static final CharSequence GRPC = HttpHeaders.createOptimized("application/grpc");

  /**
   * How much of a rejected request's body is read and discarded. Many clients read the response
   * only after sending everything, and could miss the response if the connection closed earlier.
   */
  private static final long MAX_DROPPED_BYTES = 16 << 20;

  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private long droppedBytes;

  /** Null until the channel is opened. A request that is rejected earlier has no call. */
  private @Nullable JsonTransport transport;

  HttpChannel(HttpServerRequest request) {
    this.request = request;
    this.response = request.response();
    request.handler(this::onData);
  }

  private void onData(Buffer text) {
    if (transport != null && !response.ended()) {
      transport.onData(text);
    } else {
      drop(text.length());
    }
  }

  @Override
  public void open(JsonTransport newTransport) {
    transport = newTransport;
    response.exceptionHandler(cause -> newTransport.onClientDisconnected());
    response.closeHandler(closed -> newTransport.onClientDisconnected());
    response.drainHandler(drained -> newTransport.onWritable());
    request.exceptionHandler(cause -> newTransport.onClientDisconnected());
    request.endHandler(end -> newTransport.onRequestEnd());
    if ("100-continue".equalsIgnoreCase(request.getHeader(HttpHeaders.EXPECT))) {
      response.writeContinue();
    }
  }

  private void drop(int byteCount) {
    droppedBytes += byteCount;
    if (droppedBytes > MAX_DROPPED_BYTES) {
      if (request.version() == HttpVersion.HTTP_2) {
        // Other requests share the connection, so stop this one with flow control.
        request.pause();
      } else {
        request.connection().close();
      }
    }
  }

  @Override
  public void beginLongMessage(LongSupplier lengthBytes) {
    if (request.version() == HttpVersion.HTTP_1_1) {
      setResponseHeaders();
      ChunkJoiner.beginChunk(request, lengthBytes.getAsLong());
    }
  }

  @Override
  public Future<Void> write(Buffer text, boolean last) {
    setResponseHeaders();
    return response.write(text);
  }

  @Override
  public Future<Void> end(Buffer text) {
    setResponseHeaders();
    return response.end(text);
  }

  private void setResponseHeaders() {
    if (!response.headWritten()) {
      response.putHeader(HttpHeaders.CONTENT_TYPE, JSON).putHeader(GRPC_CONTENT_TYPE, GRPC);
    }
  }

  @Override
  public Future<Void> reject(int httpStatus, WireError error, Buffer text) {
    if (error.code() == Code.UNAUTHENTICATED) {
      response.putHeader("WWW-Authenticate", error.text());
    }
    return response.setStatusCode(httpStatus).putHeader(HttpHeaders.CONTENT_TYPE, JSON).end(text);
  }

  @Override
  public void reset() {
    NettyChannel.reset(request);
  }

  @Override
  public boolean isFull() {
    return response.writeQueueFull();
  }

  @Override
  public void pause() {
    // An HTTP/2 request throws if it is paused or resumed after it has ended.
    if (!request.isEnded()) {
      request.pause();
    }
  }

  @Override
  public void resume() {
    if (!request.isEnded()) {
      request.resume();
    }
  }
}
