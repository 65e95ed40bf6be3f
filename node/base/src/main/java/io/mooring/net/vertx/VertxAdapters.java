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

/** Objects of Vert.x for which it has no public factory. */
public final class VertxAdapters {

  private VertxAdapters() {}

  /** Returns a buffer over the first bytes of an array. {@link Buffer#buffer} would copy them. */
  public static Buffer wrap(byte[] bytes, int length) {
    return BufferInternal.buffer(Unpooled.wrappedBuffer(bytes, 0, length));
  }

  /** Returns a buffer over the readable bytes of one on the heap, which needs no release. */
  public static Buffer wrap(ByteBuf bytes) {
    return BufferInternal.buffer(bytes.slice());
  }

  /** Returns a gRPC client with options, which uses one connection and does not own it. */
  public static GrpcClient grpcClient(
      Vertx vertx, GrpcClientOptions options, HttpClientConnection connection) {
    return new GrpcClientImpl(vertx, options, connection, false) {};
  }

  /** Returns a request that vertx-web routes even if its Host header is missing or malformed. */
  public static HttpServerRequest withAnyHost(HttpServerRequest request) {
    return new HttpServerRequestWrapper((HttpServerRequestInternal) request) {
      @Override
      public boolean isValidAuthority() {
        return true;
      }
    };
  }

  /**
   * Returns a request that ignores flow control after its end, where that of Vert.x throws.
   * vertx-grpc queues the end like a message: it pauses the request if that fills its queue, and
   * resumes it when the queue has drained.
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
