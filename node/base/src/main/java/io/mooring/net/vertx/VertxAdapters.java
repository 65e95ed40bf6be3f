package io.mooring.net.vertx;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.internal.buffer.BufferInternal;
import io.vertx.core.internal.http.HttpServerRequestInternal;
import io.vertx.core.internal.http.HttpServerRequestWrapper;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientOptions;
import io.vertx.grpc.client.impl.GrpcClientImpl;
import java.nio.ByteBuffer;

/** Creates Vert.x objects that have no public factory method. */
public final class VertxAdapters {

  private VertxAdapters() {}

  /** Wraps the first {@code length} bytes of an array. {@link Buffer#buffer} would copy them. */
  public static Buffer wrap(byte[] bytes, int length) {
    return BufferInternal.buffer(Unpooled.wrappedBuffer(bytes, 0, length));
  }

  /** Wraps the readable bytes of a heap buffer that does not need to be released. */
  public static Buffer wrap(ByteBuf bytes) {
    return BufferInternal.buffer(bytes.slice());
  }

  /** Returns a view of a buffer's bytes. {@link Buffer#getBytes()} would copy them. */
  public static ByteBuffer view(Buffer buffer) {
    return ((BufferInternal) buffer).getByteBuf().nioBuffer();
  }

  /**
   * Returns a gRPC client with the given options that uses a single connection without owning it.
   */
  public static GrpcClient grpcClient(
      Vertx vertx, GrpcClientOptions options, HttpClientConnection connection) {
    return new GrpcClientImpl(vertx, options, connection, false) {};
  }

  /**
   * Wraps a request so that vertx-web routes it even if its Host header is missing or malformed.
   */
  public static HttpServerRequest withAnyHost(HttpServerRequest request) {
    return new HttpServerRequestWrapper((HttpServerRequestInternal) request) {
      @Override
      public boolean isValidAuthority() {
        return true;
      }
    };
  }

  /**
   * Wraps a request so that {@code pause} and {@code resume} do nothing once it has ended. Vert.x
   * would throw instead. vertx-grpc queues the end of the request like a message, so it pauses the
   * request if the end fills its queue, and resumes it once the queue has drained.
   */
  public static HttpServerRequest pausableAfterEnd(HttpServerRequest request) {
    return new HttpServerRequestWrapper((HttpServerRequestInternal) request) {
      @Override
      public HttpServerRequest pause() {
        return isEnded() ? this : super.pause();
      }

      @Override
      public HttpServerRequest resume() {
        return isEnded() ? this : super.resume();
      }
    };
  }
}
