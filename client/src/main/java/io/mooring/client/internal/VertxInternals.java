package io.mooring.client.internal;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.Closeable;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.impl.UnpooledHttpClientConnection;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientOptions;
import io.vertx.grpc.client.impl.GrpcClientImpl;

/** Everything that the client needs from Vert.x beyond its public API. */
final class VertxInternals {

  private static final int MAX_DEFERRED_FLUSHES = 1024;

  private VertxInternals() {}

  /**
   * Creates a new context, because the caller's may be a worker context and is closed with its
   * verticle.
   */
  static Context newEventLoopContext(Vertx vertx) {
    return ((VertxInternal) vertx).createEventLoopContext();
  }

  /** Runs a hook before the Vert.x instance closes. Returns an action that removes the hook. */
  static Runnable beforeClose(Vertx vertx, Closeable hook) {
    ((VertxInternal) vertx).addCloseHook(hook);
    return () -> ((VertxInternal) vertx).removeCloseHook(hook);
  }

  /**
   * Creates a gRPC client on a connection. No public factory takes both a connection and options.
   */
  static GrpcClient newGrpcClient(Vertx vertx, HttpClientConnection http, int maxMessageBytes) {
    GrpcClientOptions options = new GrpcClientOptions().setMaxMessageSize(maxMessageBytes);
    return new GrpcClientImpl(vertx, options, http, false) {};
  }

  /**
   * Consolidates the writes of one event loop iteration into a single system call, where Vert.x
   * would make three per gRPC call. Also calls {@code onRead} for every read, and {@code onClose}
   * when the channel closes or if it is already closed.
   */
  static void instrument(HttpClientConnection http, Runnable onRead, Runnable onClose) {
    ChannelPipeline pipeline =
        ((ConnectionBase) ((UnpooledHttpClientConnection) http).unwrap()).channel().pipeline();
    pipeline.addLast(
        new FlushConsolidationHandler(MAX_DEFERRED_FLUSHES, true) {
          // Netty would flush here, possibly between the two buffers of a HEADERS frame. The HTTP/2
          // codec would then write its queued DATA frames into the middle of that frame.
          @Override
          public void channelWritabilityChanged(ChannelHandlerContext context) {
            context.fireChannelWritabilityChanged();
          }
        });
    pipeline.addFirst(
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object message) {
            onRead.run();
            context.fireChannelRead(message);
          }
        });
    var _ = pipeline.channel().closeFuture().addListener(closed -> onClose.run());
  }

  /**
   * Closes the connection immediately. The public close method sends GOAWAY first, and waits for a
   * peer that may be gone.
   */
  static void abort(HttpClientConnection http) {
    ChannelPipeline pipeline =
        ((ConnectionBase) ((UnpooledHttpClientConnection) http).unwrap()).channel().pipeline();
    ChannelHandlerContext first = pipeline.firstContext();
    if (first != null) {
      var _ = first.close();
    }
  }
}
