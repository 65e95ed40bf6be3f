package io.mooring.net.dial;

import io.mooring.base.Check;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.net.vertx.VertxAdapters;
import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientOptions;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.common.ServiceMethod;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A gRPC client with one connection per URL. The Vert.x connection pool is unsuitable because it
 * resolves names itself and uses only the first address. Thread-safe.
 */
public final class GrpcConnections {

  private static final int PING_BYTES = 8;

  /**
   * A connection is replaced after this many calls. An HTTP/2 client has 2^30 stream IDs, and
   * Vert.x keeps a connection that has exhausted them.
   */
  private static final int MAX_CALLS_PER_CONNECTION = 1 << 29;

  /**
   * The Vert.x default, which Vert.x applies only to pooled connections. It far exceeds what one
   * stream can leave unread, so a paused watch does not block responses to other calls.
   */
  private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

  private final Vertx vertx;
  private final int maxCalls;
  private final Connector connector;
  private final GrpcClientOptions options;

  /** Connections that are open or connecting, and that accept new calls. */
  private final Map<URI, Future<Connection>> connections = new ConcurrentHashMap<>();

  /**
   * An open connection.
   *
   * @param forget makes subsequent calls open a new connection
   */
  private record Connection(
      HttpClientConnection http,
      GrpcClient grpc,
      Runnable forget,
      AtomicInteger calls,
      AtomicBoolean pinging) {}

  /**
   * Creates a client with no connections.
   *
   * @param connector opens HTTP/2 connections; closed with this client
   * @param maxMessageBytes the maximum size of a received message
   */
  public GrpcConnections(Vertx vertx, Connector connector, int maxMessageBytes) {
    this(vertx, connector, maxMessageBytes, MAX_CALLS_PER_CONNECTION);
  }

  GrpcConnections(Vertx vertx, Connector connector, int maxMessageBytes, int maxCalls) {
    this.vertx = vertx;
    this.maxCalls = maxCalls;
    this.connector = connector;
    this.options = new GrpcClientOptions().setMaxMessageSize(maxMessageBytes);
  }

  /** Starts a call, first connecting to the URL if necessary. */
  public <I, O> Future<GrpcClientRequest<I, O>> request(URI url, ServiceMethod<O, I> method) {
    Future<Connection> connection = connections.get(url);
    return (connection == null ? connect(url) : connection)
        .compose(open -> {
          if (open.calls.incrementAndGet() == maxCalls) {
            open.forget.run(); // closes when idle, or with this client
          }
          return open.grpc.request(method);
        });
  }

  private Future<Connection> connect(URI url) {
    Promise<Connection> opened = VertxContext.callerContextPromise(vertx);
    Future<Connection> raced = connections.putIfAbsent(url, opened.future());
    if (raced != null) {
      return raced;
    }
    Runnable forget = () -> connections.remove(url, opened.future());
    Future.succeededFuture(url)
        .compose(connector::connect) // also fails if the TLS files are unreadable
        .map(http -> {
          // Unlike a Vert.x close handler, this also runs if the connection is already closed.
          Check.present(NettyChannel.of(http), "no channel")
              .closeFuture()
              .addListener(closed -> forget.run());
          http.setWindowSize(CONNECTION_WINDOW_BYTES);
          http.goAwayHandler(goAway -> forget.run());
          GrpcClient grpc = VertxAdapters.grpcClient(vertx, options, http);
          return new Connection(http, grpc, forget, new AtomicInteger(), new AtomicBoolean());
        })
        .onFailure(cause -> forget.run())
        .onComplete(opened);
    return opened.future();
  }

  /**
   * Pings the connection to a URL, and closes it if there is no timely response. TCP takes 15
   * minutes to give up on a vanished host, whose name may resolve to a new address by then.
   */
  public void closeIfUnresponsive(URI url, long timeoutNs) {
    Future<Connection> connection = connections.get(url);
    if (connection == null || !connection.succeeded()) {
      return;
    }
    Connection open = connection.result();
    if (open.pinging.compareAndSet(false, true)) {
      open.http
          .ping(Buffer.buffer(new byte[PING_BYTES]))
          .timeout(timeoutNs, TimeUnit.NANOSECONDS)
          .onSuccess(pong -> open.pinging.set(false))
          .onFailure(noResponse -> {
            open.forget.run();
            open.http.close();
          });
    }
  }

  /** Closes all connections. */
  public Future<Void> close() {
    return connector.close();
  }
}
