package io.mooring.net.http;

import io.mooring.net.vertx.VertxAdapters;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The router of vertx-web that carries all HTTP of a listener: on client URLs the {@link
 * BrowserGuard}, the JSON gateway, the console and the {@link StatusPages}. gRPC calls do not come
 * here; {@link ClientVerticle} has sorted them out by their content type. One for each event loop.
 */
public final class HttpRouter implements Handler<HttpServerRequest> {

  private final Router router;

  /**
   * Creates a router. A request that no route answers gets the 404 of Go's HTTP server.
   *
   * @param routes adds the routes, in the order in which they get a request
   */
  public HttpRouter(Vertx vertx, Consumer<Router> routes) {
    router = Router.router(vertx);
    routes.accept(router);
    router.route().handler(StatusPages::notFound);
  }

  /** Like Go's server, this answers by itself if a request has no path that could be routed. */
  @Override
  public void handle(HttpServerRequest request) {
    if (isWellFormed(request.path())) {
      // Load balancers often check /health without a Host header.
      router.handle(VertxAdapters.withAnyHost(request));
    } else if (request.method().equals(HttpMethod.OPTIONS) && "*".equals(request.path())) {
      request.response().end();
    } else {
      request.response().setStatusCode(400).end(); // the router would log an error
    }
  }

  private static boolean isWellFormed(@Nullable String path) {
    try {
      return path != null
          && path.startsWith("/")
          && QueryStringDecoder.decodeComponent(path) != null;
    } catch (IllegalArgumentException badEscape) {
      return false;
    }
  }
}
