package io.mooring.peer;

import io.mooring.base.Check;
import io.mooring.net.dial.Connector;
import io.mooring.net.dial.GrpcConnections;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.tls.TlsFailures;
import io.mooring.net.tls.TlsSupport;
import io.mooring.net.vertx.NettyChannel;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.common.ServiceMethod;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Connects to other members, using TLS for {@code https} URLs. Confined to one event loop. */
final class PeerClient {

  private static final int SWITCHING_PROTOCOLS = 101;

  /**
   * Half the listener's idle timeout, so that the listener never closes a connection just as a call
   * starts.
   */
  private static final int IDLE_TIMEOUT_SECONDS = 60;

  /** With the default 64 KiB, an 80 ms round trip would limit a snapshot to 0.8 MB per second. */
  private static final int WINDOW_BYTES = 4 << 20;

  /** The server responded to the upgrade request with a status other than 101. */
  private static final class NotUpgradedException extends Exception {

    private static final long serialVersionUID = 1;

    NotUpgradedException(int status) {
      super("not a Mooring peer URL: status " + status, null, false, false);
    }
  }

  private final TlsSupport tls;
  private final PeerWarnings warnings;
  private final long connectTimeoutNs;
  private final GrpcConnections grpcConnections;
  private final Connector upgradeConnector;

  /**
   * Creates a client.
   *
   * @param tls authenticates this member to its peers and verifies their certificates
   * @param maxMessageBytes the maximum size of an incoming message
   */
  PeerClient(
      Vertx vertx,
      TlsSupport tls,
      HostResolver resolver,
      PeerWarnings warnings,
      int maxMessageBytes,
      long connectTimeoutNs) {
    this.tls = tls;
    this.warnings = warnings;
    this.connectTimeoutNs = connectTimeoutNs;
    this.grpcConnections =
        new GrpcConnections(
            vertx,
            new Connector(vertx, resolver, secure -> options(HttpVersion.HTTP_2, secure)),
            maxMessageBytes);
    this.upgradeConnector =
        new Connector(vertx, resolver, secure -> options(HttpVersion.HTTP_1_1, secure));
  }

  /** Starts a gRPC call to a peer URL. */
  <I, O> Future<GrpcClientRequest<I, O>> request(URI url, ServiceMethod<O, I> method) {
    return grpcConnections
        .request(url, method)
        .onFailure(cause -> reportMisconfiguration(url, cause));
  }

  /** Starts a gRPC call to the first URL that accepts the connection. */
  <I, O> Future<GrpcClientRequest<I, O>> request(List<URI> urls, ServiceMethod<O, I> method) {
    Future<GrpcClientRequest<I, O>> first = request(urls.get(0), method);
    return urls.size() == 1
        ? first
        : first.recover(cause -> request(urls.subList(1, urls.size()), method));
  }

  /** Closes the connection to a URL if it is unresponsive, so that later calls reconnect. */
  void closeIfUnresponsive(URI url) {
    grpcConnections.closeIfUnresponsive(url, connectTimeoutNs);
  }

  /** See {@link Connector#resolve}. */
  Future<List<SocketAddress>> resolve(URI url) {
    return upgradeConnector.resolve(url);
  }

  /**
   * Opens a connection to one address of a peer URL, and upgrades it for a {@link FrameChannel}.
   */
  Future<Channel> upgrade(URI url, SocketAddress address, String path) {
    Future<Channel> upgraded =
        upgradeConnector.connect(url, address).compose(connection -> upgrade(connection, path));
    return path.equals(FrameChannel.PATH)
        ? upgraded.onFailure(cause -> reportMisconfiguration(url, cause))
        : upgraded;
  }

  private Future<Channel> upgrade(HttpClientConnection connection, String path) {
    RequestOptions upgrade =
        new RequestOptions()
            .setURI(path)
            .putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE)
            .putHeader(HttpHeaders.UPGRADE, FrameChannel.PROTOCOL);
    return connection
        .request(upgrade)
        .compose(request ->
            request
                .exceptionHandler(cause -> {}) // the response future reports the failure too
                .idleTimeout(TimeUnit.NANOSECONDS.toMillis(connectTimeoutNs))
                .connect())
        .compose(response -> {
          response.exceptionHandler(cause -> {}); // the response body never completes
          return response.statusCode() == SWITCHING_PROTOCOLS
              ? Future.succeededFuture(Check.present(NettyChannel.of(connection), "no channel"))
              : Future.failedFuture(new NotUpgradedException(response.statusCode()));
        })
        .onFailure(cause -> connection.close());
  }

  private HttpClientOptions options(HttpVersion version, boolean secure) {
    HttpClientOptions options = new HttpClientOptions();
    options
        .setProtocolVersion(version)
        .setHttp2ClearTextUpgrade(false)
        .setTcpNoDelay(true)
        .setIdleTimeout(IDLE_TIMEOUT_SECONDS)
        .setConnectTimeout((int) TimeUnit.NANOSECONDS.toMillis(connectTimeoutNs));
    options.setHttp2ConnectionWindowSize(WINDOW_BYTES);
    options.getInitialSettings().setInitialWindowSize(WINDOW_BYTES);
    return secure ? tls.enableTls(options) : options;
  }

  /**
   * Logs TLS and upgrade failures immediately, because they won't clear when the peer finishes
   * starting.
   */
  private void reportMisconfiguration(URI url, Throwable cause) {
    if (TlsFailures.isTlsError(cause)) {
      warnings.warn("TLS connection to " + url + " failed: " + TlsFailures.reason(cause));
    } else if (cause instanceof NotUpgradedException) {
      warnings.warn(url + " is " + cause.getMessage());
    }
  }

  /** Closes all connections. */
  void close() {
    grpcConnections.close();
    upgradeConnector.close();
  }
}
