package io.mooring.net.http;

import static io.mooring.net.http.RebindingGuard.hostName;

import io.mooring.api.error.Secrets;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.HostAndPort;
import io.vertx.ext.web.RoutingContext;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects the server from cross-site requests. Any web page can make the visitor's browser send
 * requests to a server on the internal network or on the same machine. Browsers report which site a
 * request comes from, and this class uses that to enforce four rules:
 *
 * <ul>
 *   <li>A request that may change state must come from one of this server's pages, or from a site
 *       listed in {@code --cors}.
 *   <li>Another site may read responses only if it is listed in {@code --cors}.
 *   <li>Only this server's own pages may open a WebSocket with cookies, regardless of {@code
 *       --cors}. The gateway accepts a token in a cookie, and browsers attach cookies for any page.
 *   <li>A browser must use a host name that the {@link RebindingGuard} allows, unless {@code
 *       --cors} lets its page call this server anyway.
 * </ul>
 *
 * <p>Clients other than browsers do not report an origin. Without TLS, {@code --host-whitelist}
 * restricts the host names of all clients, as in etcd.
 *
 * <p>This is the first route of each client event loop's {@link HttpRouter}. The {@code
 * CorsHandler} of vertx-web cannot replace it: that handler rejects every request from an unlisted
 * site, including GET requests and those from the server's own pages, and responds to a preflight
 * with 204 or 403 where etcd responds with 200.
 */
public final class BrowserGuard implements Handler<RoutingContext> {

  private static final Logger LOG = LoggerFactory.getLogger(BrowserGuard.class);
  private static final String ANY = "*";

  /**
   * A header that the console sends. A cross-origin page cannot send it, because the browser would
   * first make a preflight request and {@link #addCorsHeaders} never permits this header. It
   * therefore proves that a request is same-origin, even behind a proxy that rewrites {@code Host}.
   */
  public static final String CONSOLE_HEADER = "Mooring-Console";

  /** The routing context key that marks a cross-site request. */
  private static final String CROSS_SITE = "other-site";

  private final Set<String> origins;
  private final Set<String> hosts;
  private final RebindingGuard rebinding;

  /**
   * Creates the guard for one event loop.
   *
   * @param origins allowed origins such as {@code https://console.example}, or {@code *} for all
   * @param hosts allowed host names without ports, or {@code *} for all
   * @param rebinding decides which of those names browsers may use
   */
  public BrowserGuard(Set<String> origins, Set<String> hosts, RebindingGuard rebinding) {
    this.origins = origins.stream().map(BrowserGuard::normalizeOrigin).collect(Collectors.toSet());
    this.hosts = hosts;
    this.rebinding = rebinding;
  }

  @Override
  public void handle(RoutingContext context) {
    HttpServerRequest request = context.request();
    String host = hostName(request.authority());
    if (!request.isSSL() && !hosts.contains(ANY) && !hosts.contains(host)) {
      RebindingGuard.reject(request, "--host-whitelist");
      return;
    }
    String origin = request.getHeader(HttpHeaders.ORIGIN);
    boolean allowed =
        origins.contains(ANY) || (origin != null && origins.contains(normalizeOrigin(origin)));
    boolean crossSite = detectCrossSite(request);
    if (!(allowed && crossSite) && !rebinding.allows(request)) {
      RebindingGuard.reject(request, "--browser-hosts");
      return;
    }
    if (allowed) {
      addCorsHeaders(request.response(), origins.contains(ANY) ? ANY : String.valueOf(origin));
    }
    if (crossSite) {
      context.put(CROSS_SITE, true);
    }
    if (request.getHeader(HttpHeaders.UPGRADE) != null
        && (crossSite || !isTrustedWithCookies(origin, request))) {
      request.headers().remove(HttpHeaders.COOKIE);
    }
    if (request.method().equals(HttpMethod.OPTIONS)) {
      request.response().end();
    } else if (!allowed && mayChangeState(request) && crossSite) {
      rejectOrigin(request, String.valueOf(origin));
    } else {
      context.next();
    }
  }

  /**
   * Returns whether an origin that matches this server's host is enough to trust a WebSocket with
   * cookies. Browsers always send an origin, so a missing one may have been stripped by a proxy. An
   * HTTP page must not use the cookies of the HTTPS site with the same name, because anyone on the
   * network can forge that page.
   */
  private static boolean isTrustedWithCookies(@Nullable String origin, HttpServerRequest request) {
    boolean secure =
        request.isSSL() || "https".equalsIgnoreCase(request.getHeader("X-Forwarded-Proto"));
    return origin != null && (!secure || normalizeOrigin(origin).startsWith("https:"));
  }

  /** Adds the CORS headers that let an origin's pages send requests and read the responses. */
  private static void addCorsHeaders(HttpServerResponse response, String origin) {
    response
        .putHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
        .putHeader("Access-Control-Allow-Origin", origin)
        .putHeader("Access-Control-Allow-Headers", "accept, content-type, authorization");
    if (!origin.equals(ANY)) {
      response.putHeader(HttpHeaders.VARY, "Origin");
    }
  }

  /**
   * Returns whether a request may change state. A WebSocket opens with GET but can then do
   * anything.
   */
  private static boolean mayChangeState(HttpServerRequest request) {
    HttpMethod method = request.method();
    boolean readOnly = method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
    return !readOnly || request.getHeader(HttpHeaders.UPGRADE) != null;
  }

  /** Returns whether the guard has marked the request as cross-site. */
  public static boolean isCrossSite(RoutingContext context) {
    return context.get(CROSS_SITE, false);
  }

  private boolean detectCrossSite(HttpServerRequest request) {
    // Browsers send this header only to HTTPS and localhost. It is accurate even behind a proxy
    // that rewrites the host name.
    String site = request.getHeader("Sec-Fetch-Site");
    if (site != null) {
      return !site.equals("same-origin") && !site.equals("none");
    }
    String origin = request.getHeader(HttpHeaders.ORIGIN);
    if (origin == null
        || (request.getHeader(CONSOLE_HEADER) != null && isOwnHost(origin, request))) {
      return false;
    }
    HostAndPort requestAuthority = request.authority();
    String scheme = origin.substring(0, Math.max(0, origin.indexOf("://")));
    return requestAuthority == null
        || !normalizeOrigin(scheme + "://" + requestAuthority).equals(normalizeOrigin(origin));
  }

  /**
   * Returns whether the origin's host denotes this server. A site that points its own name at a
   * proxy can also send {@link #CONSOLE_HEADER}. If the proxy rewrites {@code Host}, the host check
   * never sees that name, so this method requires the name to be listed.
   */
  private boolean isOwnHost(String origin, HttpServerRequest request) {
    int start = origin.indexOf("://");
    HostAndPort page =
        start < 0 ? null : HostAndPort.parseAuthority(origin.substring(start + 3), -1);
    if (page == null) {
      return false;
    }
    String name = hostName(page);
    return name.equalsIgnoreCase(hostName(request.authority())) || rebinding.isOwnName(name);
  }

  /** Returns the origin in lowercase, without its scheme's default port. */
  private static String normalizeOrigin(String origin) {
    String lower = origin.toLowerCase(Locale.ROOT);
    String port = lower.startsWith("https:") ? ":443" : ":80";
    return lower.endsWith(port) ? lower.substring(0, lower.length() - port.length()) : lower;
  }

  private void rejectOrigin(HttpServerRequest request, String origin) {
    LOG.warn("rejected a cross-origin request from {}; see --cors", Secrets.safePrefix(origin));
    request
        .response()
        .setStatusCode(403)
        .putHeader(HttpHeaders.CONTENT_TYPE, StatusPages.JSON)
        .end(
            new JsonObject()
                .put("code", 7)
                .put(
                    "message",
                    "mooring: cross-origin requests from "
                        + Secrets.safePrefix(origin)
                        + " are not allowed; see --cors. If this is a proxy's address, make the"
                        + " proxy forward the Host header with its port, or add its name to"
                        + " --browser-hosts")
                .toBuffer());
  }
}
