package io.mooring.dialect.eureka;

import io.mooring.api.error.WireError;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.mooring.registry.web.PresentedCredentials;
import io.mooring.registry.web.RouteTable;
import io.mooring.registry.web.WebApi;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/** The Eureka API on one client event loop: its routes, authentication and request timeout. */
final class EurekaApi implements WebApi {

  /**
   * Kept short, because a request that hangs makes the Java client double the interval between its
   * requests.
   */
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(4);

  private static final String BASE = "/eureka/";
  private static final String BASE_V2 = BASE + "v2/";
  private static final Pattern INSTANCE_PATH_OR_SUBPATH = Pattern.compile(BASE + "apps/[^/]+/.+");

  private final RouteTable routes = new RouteTable();

  EurekaApi(ReadRoutes reads, WriteRoutes writes, HealthRoutes health) {
    reads.addTo(routes);
    writes.addTo(routes);
    health.addTo(routes);
  }

  @Override
  public RouteTable routes() {
    return routes;
  }

  /**
   * Normalizes the path. {@code /eureka/v2/} is equivalent to {@code /eureka/}. Clients append
   * {@code /apps/} to a base URL that may already end with a slash, so extra slashes after the base
   * and at the end are ignored.
   */
  @Override
  public String routedPath(String rawPath) {
    if (!rawPath.startsWith(BASE)) {
      return rawPath;
    }
    int start = rawPath.startsWith(BASE_V2) ? BASE_V2.length() : BASE.length();
    int end = rawPath.length();
    while (start < end && rawPath.charAt(start) == '/') {
      start++;
    }
    while (start < end && rawPath.charAt(end - 1) == '/') {
      end--;
    }
    return BASE + rawPath.substring(start, end);
  }

  /**
   * Extracts HTTP Basic credentials. Eureka has no users of its own, but its clients send the
   * credentials from their URL with every request.
   */
  @Override
  public PresentedCredentials credentialsOf(HttpServerRequest request) {
    return PresentedCredentials.basic(request.getHeader(HttpHeaders.AUTHORIZATION));
  }

  @Override
  public long timeoutNs() {
    return TIMEOUT_NS;
  }

  @Override
  public HttpReply errorReply(WireError error) {
    return ErrorResponses.replyFor(error);
  }

  @Override
  public HttpReply unknownRoute(Exchange exchange, List<String> allowedMethods) {
    String path = routedPath(exchange.rawPath());
    if (!path.startsWith(BASE) || path.equals(BASE)) {
      return HttpReply.text(404, "The Eureka API is served under /eureka/\n");
    }
    if (!exchange.method().equals("GET") && INSTANCE_PATH_OR_SUBPATH.matcher(path).matches()) {
      return HttpReply.empty(405);
    }
    return HttpReply.text(404, "Mooring does not support this Eureka API endpoint\n");
  }
}
