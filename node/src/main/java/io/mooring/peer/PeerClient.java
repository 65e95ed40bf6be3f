package io.mooring.peer;

import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import io.mooring.eventloop.NettyChannel;
import io.mooring.peer.PeerGrpc.PeerUnavailableException;
import io.mooring.tls.Tls;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientOptions;
import io.vertx.grpc.client.GrpcClientRequest;
import io.vertx.grpc.common.ServiceMethod;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects to other members, with TLS for URLs that say so. Confined to one event loop. */
final class PeerClient {

  private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

  private static final int SWITCHING_PROTOCOLS = 101;

  private final Vertx vertx;
  private final Tls tls;
  private final PeerWarnings warnings;
  private final int maxMessageBytes;
  private final long connectTimeoutNs;

  // The clients that have been needed so far, by whether they use TLS.
  private final Map<Boolean, GrpcClient> callers = new HashMap<>();
  private final Map<Boolean, HttpClient> upgraders = new HashMap<>();

  /**
   * Creates a client.
   *
   * @param tls proves this member to the others, and checks their certificates
   * @param maxMessageBytes size of the largest message that it accepts
   */
  PeerClient(
      Vertx vertx, Tls tls, PeerWarnings warnings, int maxMessageBytes, long connectTimeoutNs) {
    this.vertx = vertx;
    this.tls = tls;
    this.warnings = warnings;
    this.maxMessageBytes = maxMessageBytes;
    this.connectTimeoutNs = connectTimeoutNs;
  }

  /**
   * Begins a call at a peer URL. A fault of the connection also fails the call, and the caller
   * reports it there; without a handler on the connection, Vert.x would log an error without any
   * message.
   */
  <I, O> Future<GrpcClientRequest<I, O>> request(URI url, ServiceMethod<O, I> method) {
    return callers
        .computeIfAbsent(MemberUrl.isSecure(url), this::newCaller)
        .request(address(url), method)
        .onFailure(cause -> reportRefusal(url, cause))
        .onSuccess(
            call ->
                call.connection()
                    .exceptionHandler(cause -> LOG.debug("connection to {} failed", url, cause)));
  }

  /** Opens a connection to a peer URL, and upgrades it for a {@link FrameChannel}. */
  Future<Channel> upgrade(URI url) {
    RequestOptions upgrade =
        new RequestOptions()
            .setServer(address(url))
            .setConnectTimeout(TimeUnit.NANOSECONDS.toMillis(connectTimeoutNs)) // also in the pool
            .setURI(FrameChannel.PATH)
            .putHeader(HttpHeaders.CONNECTION, HttpHeaders.UPGRADE)
            .putHeader(HttpHeaders.UPGRADE, FrameChannel.PROTOCOL);
    return upgraders
        .computeIfAbsent(MemberUrl.isSecure(url), this::newUpgrader)
        .request(upgrade)
        .compose(request -> upgrade(url, request))
        .onFailure(cause -> reportRefusal(url, cause));
  }

  private Future<Channel> upgrade(URI url, HttpClientRequest request) {
    HttpConnection connection = request.connection();
    connection.exceptionHandler(cause -> LOG.debug("connection to {} failed", url, cause));
    request.exceptionHandler(cause -> {}); // a failure before the response fails the future, too
    return request
        .idleTimeout(TimeUnit.NANOSECONDS.toMillis(connectTimeoutNs))
        .connect()
        .compose(
            response -> {
              response.exceptionHandler(cause -> {}); // its body never ends
              if (response.statusCode() == SWITCHING_PROTOCOLS) {
                return Future.succeededFuture(
                    Check.present(NettyChannel.of(connection), "no channel"));
              }
              String text = url + " is not a Mooring peer URL: status " + response.statusCode();
              warnings.warn(text);
              return Future.failedFuture(new PeerUnavailableException(text));
            })
        .onFailure(cause -> connection.close());
  }

  private static SocketAddress address(URI url) {
    String path = MemberUrl.socketPath(url);
    return path == null
        ? SocketAddress.inetSocketAddress(MemberUrl.port(url), MemberUrl.host(url))
        : SocketAddress.domainSocketAddress(path);
  }

  private GrpcClient newCaller(boolean secure) {
    return GrpcClient.client(
        vertx,
        new GrpcClientOptions().setMaxMessageSize(maxMessageBytes),
        options(HttpVersion.HTTP_2, secure));
  }

  private HttpClient newUpgrader(boolean secure) {
    return vertx.createHttpClient(options(HttpVersion.HTTP_1_1, secure));
  }

  private HttpClientOptions options(HttpVersion version, boolean secure) {
    HttpClientOptions options = new HttpClientOptions();
    options
        .setProtocolVersion(version)
        .setHttp2ClearTextUpgrade(false)
        .setTcpNoDelay(true)
        .setConnectTimeout((int) TimeUnit.NANOSECONDS.toMillis(connectTimeoutNs));
    return secure ? tls.secure(options) : options;
  }

  /** Other failures only mean that the member is down, which the log says elsewhere. */
  private void reportRefusal(URI url, Throwable cause) {
    if (cause instanceof SSLException) {
      warnings.warn("no TLS connection to " + url + ": " + Tls.reason(cause));
    }
  }

  /** Closes all connections. */
  void close() {
    callers.values().forEach(GrpcClient::close);
    upgraders.values().forEach(HttpClient::close);
  }
}
