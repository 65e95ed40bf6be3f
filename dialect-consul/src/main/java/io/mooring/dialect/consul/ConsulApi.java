package io.mooring.dialect.consul;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.mooring.dialect.RegistryAccess;
import io.mooring.service.call.PasswordLogins;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Finds the route of a request on one client loop, and puts errors into Consul's words. */
final class ConsulApi implements Dialect.Handler {

  private static final String ROOT = "/v1/";
  private static final int MAX_ROUTE_CHARS = 64;
  private static final String BEARER = "Bearer ";
  static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(7);

  interface Route {
    Future<HttpReply> serve(Call call);
  }

  private final RegistryAccess registry;
  private final ConsulSettings site;
  private final BlockingQueries blocking;

  /** By path and method. A path that ends with a slash takes any rest. */
  private final Map<String, Map<String, Route>> routes = new HashMap<>();

  private boolean closed;

  ConsulApi(RegistryAccess registry, ConsulSettings site, BlockingQueries blocking) {
    this.registry = registry;
    this.site = site;
    this.blocking = blocking;
  }

  BlockingQueries blocking() {
    return blocking;
  }

  void add(String method, String path, Route route) {
    routes.computeIfAbsent(ROOT + path, any -> new TreeMap<>()).put(method, route);
  }

  @Override
  public @Nullable String login(HttpServerRequest request) {
    String token = request.getHeader("X-Consul-Token");
    String authorization = request.getHeader(HttpHeaders.AUTHORIZATION);
    if (token == null || token.isEmpty()) {
      token =
          authorization != null && authorization.startsWith(BEARER)
              ? authorization.substring(BEARER.length()).strip()
              : PasswordLogins.ofBasic(authorization);
    }
    if ((token == null || token.isEmpty()) && request.query() != null) {
      try {
        token = request.getParam("token");
      } catch (IllegalArgumentException e) {
        throw Exchange.invalid("the query has a malformed escape");
      }
    }
    return token == null || token.isEmpty() ? null : token;
  }

  @Override
  public long timeoutNs() {
    return TIMEOUT_NS;
  }

  @Override
  public Future<HttpReply> serve(Exchange exchange) {
    String path = exchange.rawPath();
    int end = Math.min(path.length(), MAX_ROUTE_CHARS);
    while (end > 0 && !routes.containsKey(path.substring(0, end))) {
      end = path.lastIndexOf('/', end - 2) + 1;
    }
    Map<String, Route> methods = routes.get(path.substring(0, end));
    if (methods == null) {
      return Future.succeededFuture(
          path.startsWith(ROOT + "acl/")
              ? HttpReply.text(401, "ACL support disabled: a token is USER:PASSWORD of Mooring")
              : HttpReply.text(404, "Mooring does not have this part of Consul's API"));
    }
    Route route = methods.get(exchange.method());
    if (route == null) {
      return Future.succeededFuture(
          HttpReply.text(405, "method " + exchange.method() + " not allowed")
              .with("Allow", String.join(",", methods.keySet())));
    }
    Call call =
        new Call(exchange, site, Exchange.decode(path.substring(end)), exchange.parameters());
    check(call);
    return route.serve(call);
  }

  private void check(Call call) {
    site.check(call.text("dc"), call.text("partition"), call.text("peer"));
    if (call.has("stale") && call.has("consistent")) {
      throw Exchange.invalid("Cannot specify ?stale with ?consistent, conflicting semantics.");
    }
  }

  @Override
  public HttpReply refusal(WireError error) {
    if (error == EtcdError.AUTH_FAILED) {
      return HttpReply.text(403, "ACL not found");
    }
    if (error == EtcdError.USER_EMPTY || error.code() == Code.PERMISSION_DENIED) {
      return HttpReply.text(403, "Permission denied");
    }
    if (error == EtcdError.TOO_MANY_REQUESTS) {
      return HttpReply.text(429, error.text());
    }
    if (!(error instanceof TransportError)) {
      return HttpReply.text(500, registry.leaderId() == 0 ? "No cluster leader" : error.text());
    }
    int status =
        switch (error.code()) {
          case INVALID_ARGUMENT, FAILED_PRECONDITION -> 400;
          case NOT_FOUND -> 404;
          case OUT_OF_RANGE -> 413;
          default -> 500;
        };
    return HttpReply.text(status, error.text());
  }

  boolean isClosed() {
    return closed;
  }

  @Override
  public void drain() {
    closed = true;
    blocking.close();
  }
}
