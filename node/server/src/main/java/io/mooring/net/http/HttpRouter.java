package io.mooring.net.http;

import io.mooring.net.vertx.VertxAdapters;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The vertx-web router for all of a listener's HTTP requests. On client URLs its routes are the
 * {@link BrowserGuard}, the JSON gateway, the console and the {@link StatusPages}. gRPC calls never
 * get here, because {@link ClientVerticle} diverts them by content type. Each event loop has its
 * own instance.
 */
public final class HttpRouter implements Handler<HttpServerRequest> {

  private final Router router;

  /**
   * Creates a router. An unmatched request gets the same 404 as from Go's HTTP server.
   *
   * @param routes adds the routes, in matching order
   */
  public HttpRouter(Vertx vertx, Consumer<Router> routes) {
    this(vertx, routes, Map.of());
  }

  /**
   * Creates a router whose 404 explains why an API is missing.
   *
   * @param disabledErrors the JSON error for each disabled API, by path prefix
   */
  public HttpRouter(Vertx vertx, Consumer<Router> routes, Map<String, String> disabledErrors) {
    router = Router.router(vertx);
    routes.accept(router);
    router.route().handler(context -> notFound(context, disabledErrors));
  }

  private static void notFound(RoutingContext context, Map<String, String> disabledErrors) {
    for (Map.Entry<String, String> api : disabledErrors.entrySet()) {
      if (context.request().path().startsWith(api.getKey())) {
        StatusPages.respond(context, 404, StatusPages.JSON, api.getValue());
        return;
      }
    }
    StatusPages.notFound(context);
  }

  /** Returns the path of each route in matching order, or {@code *} if it has no fixed path. */
  public List<String> paths() {
    return router.getRoutes().stream()
        .map(route -> Objects.requireNonNullElse(route.getPath(), "*"))
        .toList();
  }

  /** Like Go's server, responds directly to a request that has no routable path. */
  @Override
  public void handle(HttpServerRequest request) {
    if (isWellFormed(request.path())) {
      // Load balancers often check /health without a Host header.
      router.handle(VertxAdapters.withAnyHost(request));
    } else if (request.method().equals(HttpMethod.OPTIONS) && "*".equals(request.path())) {
      request.response().end();
    } else {
      request.response().setStatusCode(400).end(); // The router would log an error.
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
