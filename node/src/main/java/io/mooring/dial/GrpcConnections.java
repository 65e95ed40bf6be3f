package io.mooring.dial;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.internal.VertxInternal;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientOptions;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.client.impl.GrpcClientImpl;
import io.vertx.grpc.common.ServiceMethod;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A gRPC client with one connection for each URL. The pool of Vert.x cannot take its place: it
 * resolves names itself, and uses only their first address. Any thread.
 */
public final class GrpcConnections {

  private static final int PING_BYTES = 8;

  private final Vertx vertx;
  private final Connector connector;
  private final GrpcClientOptions options;

  /** Connections that are open or being opened, and accept new calls. */
  private final Map<URI, Future<Connection>> connections = new ConcurrentHashMap<>();

  private record Connection(HttpClientConnection http, GrpcClient grpc) {}

  /**
   * Creates a client without connections.
   *
   * @param connector opens connections of HTTP/2; closed with this client
   * @param maxMessageBytes size of the largest message that it accepts
   */
  public GrpcConnections(Vertx vertx, Connector connector, int maxMessageBytes) {
    this.vertx = vertx;
    this.connector = connector;
    this.options = new GrpcClientOptions().setMaxMessageSize(maxMessageBytes);
  }

  /** Begins a call, on a new connection if there is none to the URL. */
  public <I, O> Future<GrpcClientRequest<I, O>> request(URI url, ServiceMethod<O, I> method) {
    Future<Connection> connection = connections.get(url);
    return (connection == null ? connect(url) : connection)
        .compose(open -> open.grpc.request(method));
  }

  private Future<Connection> connect(URI url) {
    Promise<Connection> opened = ((VertxInternal) vertx).promise();
    Future<Connection> raced = connections.putIfAbsent(url, opened.future());
    if (raced != null) {
      return raced;
    }
    Runnable forget = () -> connections.remove(url, opened.future());
    Future.succeededFuture(url)
        .compose(connector::connect) // also fails when the files for TLS cannot be read
        .map(
            http -> {
              http.closeHandler(closed -> forget.run());
              http.goAwayHandler(goAway -> forget.run());
              // No public factory takes both a connection and options.
              return new Connection(http, new GrpcClientImpl(vertx, options, http, false) {});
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
    HttpClientConnection http = connection.result().http;
    http.ping(Buffer.buffer(new byte[PING_BYTES]))
        .timeout(timeoutNs, TimeUnit.NANOSECONDS)
        .onFailure(
            silent -> {
              connections.remove(url, connection);
              http.close();
            });
  }

  /** Closes all connections. */
  public Future<Void> close() {
    return connector.close();
  }
}
