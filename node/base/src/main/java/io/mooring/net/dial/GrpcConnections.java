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
 * A gRPC client with one connection for each URL. The pool of Vert.x cannot take its place: it
 * resolves names itself, and uses only their first address. Any thread.
 */
public final class GrpcConnections {

  private static final int PING_BYTES = 8;

  /** HTTP/2 has 2^30 stream ids for a client, and Vert.x keeps a connection that has none left. */
  private static final int MAX_CALLS = 1 << 29;

  /**
   * The default of Vert.x, which only its pool applies. It is far above what one stream may leave
   * unread, so that a paused watch does not hold up the responses of other calls.
   */
  private static final int CONNECTION_WINDOW_BYTES = 16 << 20;

  private final Vertx vertx;
  private final int maxCalls;
  private final Connector connector;
  private final GrpcClientOptions options;

  /** Connections that are open or being opened, and accept new calls. */
  private final Map<URI, Future<Connection>> connections = new ConcurrentHashMap<>();

  /**
   * An open connection.
   *
   * @param forget makes later calls open another connection
   */
  private record Connection(
      HttpClientConnection http,
      GrpcClient grpc,
      Runnable forget,
      AtomicInteger calls,
      AtomicBoolean pinging) {}

  /**
   * Creates a client without connections.
   *
   * @param connector opens connections of HTTP/2; closed with this client
   * @param maxMessageBytes size of the largest message that it accepts
   */
  public GrpcConnections(Vertx vertx, Connector connector, int maxMessageBytes) {
    this(vertx, connector, maxMessageBytes, MAX_CALLS);
  }

  GrpcConnections(Vertx vertx, Connector connector, int maxMessageBytes, int maxCalls) {
    this.vertx = vertx;
    this.maxCalls = maxCalls;
    this.connector = connector;
    this.options = new GrpcClientOptions().setMaxMessageSize(maxMessageBytes);
  }

  /** Begins a call, on a new connection if there is none to the URL. */
  public <I, O> Future<GrpcClientRequest<I, O>> request(URI url, ServiceMethod<O, I> method) {
    Future<Connection> connection = connections.get(url);
    return (connection == null ? connect(url) : connection)
        .compose(
            open -> {
              if (open.calls.incrementAndGet() == maxCalls) {
                open.forget.run(); // it closes when it is idle, or with this client
              }
              return open.grpc.request(method);
            });
  }

  private Future<Connection> connect(URI url) {
    Promise<Connection> opened = VertxContext.promiseOfCaller(vertx);
    Future<Connection> raced = connections.putIfAbsent(url, opened.future());
    if (raced != null) {
      return raced;
    }
    Runnable forget = () -> connections.remove(url, opened.future());
    Future.succeededFuture(url)
        .compose(connector::connect) // also fails when the files for TLS cannot be read
        .map(
            http -> {
              // Unlike a handler of Vert.x, this also runs if the connection has closed already.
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
   * Closes the connection to a URL unless it answers a ping in time. TCP needs a quarter of an hour
   * to give up on a machine that has vanished, whose name may have another address by then.
   */
  public void closeIfSilent(URI url, long timeoutNs) {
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
          .onFailure(
              silent -> {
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
