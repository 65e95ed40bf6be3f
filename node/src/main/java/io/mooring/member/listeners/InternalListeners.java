package io.mooring.member.listeners;

import io.mooring.base.MemberUrl;
import io.mooring.base.ParseFailure;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.http.RebindingGuard;
import io.mooring.net.tls.TlsSupport;
import io.mooring.peer.ResetCodes;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import java.net.URI;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP listeners for the peer and metrics URLs, which don't serve clients. */
public final class InternalListeners {

  private static final Logger LOG = LoggerFactory.getLogger(InternalListeners.class);

  private static final int MAX_HEADER_BYTES = 16 << 10;

  /**
   * With the default 64 KiB window, a 10 ms round trip would limit a snapshot to 6 MB per second.
   */
  private static final int WINDOW_BYTES = 4 << 20;

  /** The idle connection timeout. Members ping each other far more often. */
  private static final int IDLE_TIMEOUT_SECONDS = 120;

  private final List<HttpServer> servers;

  private InternalListeners(List<HttpServer> servers) {
    this.servers = servers;
  }

  /**
   * Listens on every peer URL. Browsers can reach these only by an IP address or as localhost.
   *
   * @param loop runs the handler
   * @param tls used for {@code https} URLs
   * @return fails with a {@link StartupException} that names the URL if one cannot be bound
   */
  public static Future<InternalListeners> start(
      VertxLoop loop, List<URI> urls, TlsSupport tls, Handler<HttpServerRequest> handler) {
    return start(loop, urls, tls, IDLE_TIMEOUT_SECONDS, RebindingGuard.NO_NAMES.protect(handler));
  }

  /** Listens on every metrics URL, where browsers may use the same names as on client URLs. */
  public static Future<InternalListeners> startMetrics(
      VertxLoop loop, NodeConfig config, TlsSupport tls, Handler<HttpServerRequest> handler) {
    RebindingGuard guard = new RebindingGuard(config.http().browserHosts());
    return start(
        loop, config.urls().listenMetrics(), tls, IDLE_TIMEOUT_SECONDS, guard.protect(handler));
  }

  public static Future<InternalListeners> start(
      VertxLoop loop,
      List<URI> urls,
      TlsSupport tls,
      int idleTimeoutSeconds,
      Handler<HttpServerRequest> handler) {
    List<Future<HttpServer>> listening =
        urls.stream().map(url -> listen(loop, url, tls, idleTimeoutSeconds, handler)).toList();
    return Future.all(listening)
        .map(all -> new InternalListeners(listening.stream().map(Future::result).toList()));
  }

  private static Future<HttpServer> listen(
      VertxLoop loop,
      URI url,
      TlsSupport tls,
      int idleTimeoutSeconds,
      Handler<HttpServerRequest> handler) {
    HttpServerOptions options =
        new HttpServerOptions()
            .setMaxHeaderSize(MAX_HEADER_BYTES)
            .setIdleTimeout(idleTimeoutSeconds)
            .setIdleTimeoutUnit(TimeUnit.SECONDS);
    options.setHttp2ConnectionWindowSize(WINDOW_BYTES);
    options.getInitialSettings().setInitialWindowSize(WINDOW_BYTES);
    HttpServer server =
        loop.context()
            .owner()
            .createHttpServer(MemberUrl.isSecure(url) ? tls.enableTls(options) : options)
            .connectionHandler(connection -> {
              connection.exceptionHandler(cause ->
                  LOG.debug(
                      "connection at {} failed: {}",
                      url,
                      ParseFailure.describeConnectionFailure(cause)));
              ResetCodes.install(connection);
            })
            .requestHandler(handler);
    Promise<HttpServer> bound = loop.promise();
    // A server runs on the context on which listen() is called.
    loop.context().runOnContext(v -> server.listen(ListenAddresses.of(url)).onComplete(bound));
    return bound
        .future()
        .recover(cause ->
            Future.failedFuture(
                new StartupException(url + ": cannot listen: " + cause.getMessage())));
  }

  /** Returns the bound ports, in the order of the URLs. */
  List<Integer> ports() {
    return servers.stream().map(HttpServer::actualPort).toList();
  }

  public Future<Void> close() {
    return Future.join(servers.stream().map(HttpServer::close).toList()).mapEmpty();
  }

  /** Responds to an unknown path in the same way as Go's HTTP server. */
  public static void notFound(HttpServerRequest request) {
    request
        .response()
        .setStatusCode(404)
        .putHeader("Content-Type", "text/plain; charset=utf-8")
        .end("404 page not found\n");
  }
}
