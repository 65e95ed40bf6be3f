package io.mooring.net.http;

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
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects the server from web pages. A page of any web site can make the browser that shows it
 * send requests to a server inside the network, or to one on the same machine. Browsers say which
 * site a request comes from, and four rules follow from that:
 *
 * <ul>
 *   <li>A request that may change something must come from a page of this server, or from a web
 *       site that {@code --cors} names.
 *   <li>Only pages of the sites that {@code --cors} names may read responses.
 *   <li>Only a page of this server may open a WebSocket with cookies, whatever {@code --cors} says.
 *       The gateway accepts a token there, and browsers attach cookies for any page.
 *   <li>Without TLS, the host name of a request must be one of {@code --host-whitelist}. Otherwise
 *       a site could point its own name to this server, and so pass for a page of it (DNS
 *       rebinding).
 * </ul>
 *
 * <p>Other programs send none of these headers and are not affected.
 *
 * <p>This is the first route of the {@link HttpRouter} of a client loop. The {@code CorsHandler} of
 * vertx-web cannot take its place: it refuses every request from a site that is not listed, also a
 * GET and the server's own pages, and answers a preflight with 204 or 403, where etcd says 200.
 */
public final class BrowserGuard implements Handler<RoutingContext> {

  private static final Logger LOG = LoggerFactory.getLogger(BrowserGuard.class);
  private static final String ANY = "*";

  /**
   * The console sends this header. A page of another origin cannot: the browser would ask first,
   * and {@link #allowPages} never permits it. So it proves that the page has the origin of the
   * request, also where a proxy changes Host.
   */
  public static final String CONSOLE_HEADER = "Mooring-Console";

  /** Marks a request in its routing context. */
  private static final String OTHER_SITE = "other-site";

  /** No web site can point these to a server of its choice. */
  private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|.*:.*|localhost");

  private final Set<String> origins;
  private final Set<String> hosts;

  /**
   * Creates the guard of a loop.
   *
   * @param origins web sites such as {@code https://console.example}, or {@code *} for all
   * @param hosts host names without ports, or {@code *} for all
   */
  public BrowserGuard(Set<String> origins, Set<String> hosts) {
    this.origins = origins.stream().map(BrowserGuard::normal).collect(Collectors.toSet());
    this.hosts = hosts;
  }

  @Override
  public void handle(RoutingContext context) {
    HttpServerRequest request = context.request();
    String host = hostName(request.authority());
    if (!request.isSSL() && !hosts.contains(ANY) && !hosts.contains(host)) {
      refuseHost(request, host);
      return;
    }
    String origin = request.getHeader(HttpHeaders.ORIGIN);
    boolean allowed = origins.contains(ANY) || (origin != null && origins.contains(normal(origin)));
    if (allowed) {
      allowPages(request.response(), origins.contains(ANY) ? ANY : String.valueOf(origin));
    }
    boolean otherSite = isOtherSite(request);
    if (otherSite) {
      context.put(OTHER_SITE, true);
    }
    if (request.getHeader(HttpHeaders.UPGRADE) != null
        && (otherSite || !isTrustedWithCookies(origin, request))) {
      request.headers().remove(HttpHeaders.COOKIE);
    }
    if (request.method().equals(HttpMethod.OPTIONS)) {
      request.response().end();
    } else if (!allowed && mayChange(request) && otherSite) {
      refuseOrigin(request, String.valueOf(origin));
    } else {
      context.next();
    }
  }

  /**
   * Whether an origin that matches this server's host proves where a WebSocket comes from. Browsers
   * always send one, so a proxy may have removed a missing one. An HTTP page must not use the
   * cookies of the HTTPS site with the same name, because anyone on the network can forge it.
   */
  private static boolean isTrustedWithCookies(@Nullable String origin, HttpServerRequest request) {
    boolean secure =
        request.isSSL() || "https".equalsIgnoreCase(request.getHeader("X-Forwarded-Proto"));
    return origin != null && (!secure || normal(origin).startsWith("https:"));
  }

  /** Returns a host without brackets around an IPv6 address. */
  private static String hostName(@Nullable HostAndPort authority) {
    String host = authority == null ? "" : authority.host();
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /** Tells the browser that pages of a site may send requests and read the responses. */
  private static void allowPages(HttpServerResponse response, String origin) {
    response
        .putHeader("Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE")
        .putHeader("Access-Control-Allow-Origin", origin)
        .putHeader("Access-Control-Allow-Headers", "accept, content-type, authorization");
    if (!origin.equals(ANY)) {
      response.putHeader(HttpHeaders.VARY, "Origin");
    }
  }

  /** Whether a request can do more than read. A WebSocket opens with GET and can do anything. */
  private static boolean mayChange(HttpServerRequest request) {
    HttpMethod method = request.method();
    boolean reads = method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD);
    return !reads || request.getHeader(HttpHeaders.UPGRADE) != null;
  }

  /** Whether the guard has found that a page of another site has made a request. */
  public static boolean isFromOtherSite(RoutingContext context) {
    return context.get(OTHER_SITE, false);
  }

  private boolean isOtherSite(HttpServerRequest request) {
    // Browsers send this to https and to localhost only. It is right even behind a proxy that
    // replaces the host name.
    String site = request.getHeader("Sec-Fetch-Site");
    if (site != null) {
      return !site.equals("same-origin") && !site.equals("none");
    }
    String origin = request.getHeader(HttpHeaders.ORIGIN);
    if (origin == null
        || (request.getHeader(CONSOLE_HEADER) != null && isOwnName(origin, request))) {
      return false;
    }
    HostAndPort here = request.authority();
    String scheme = origin.substring(0, Math.max(0, origin.indexOf("://")));
    return here == null || !normal(scheme + "://" + here).equals(normal(origin));
  }

  /**
   * Whether the host of an origin stands for this server. A site that points its own name to a
   * proxy may send {@link #CONSOLE_HEADER}, too. If the proxy replaces that name in Host, the check
   * of Host has not seen it, and so it must be listed.
   */
  private boolean isOwnName(String origin, HttpServerRequest request) {
    int start = origin.indexOf("://");
    HostAndPort page =
        start < 0 ? null : HostAndPort.parseAuthority(origin.substring(start + 3), -1);
    if (page == null) {
      return false;
    }
    String name = hostName(page);
    return name.equalsIgnoreCase(hostName(request.authority()))
        || hosts.contains(name)
        || ADDRESS.matcher(name).matches();
  }

  /** Returns an origin in lower case and without the port that its scheme implies. */
  private static String normal(String origin) {
    String lower = origin.toLowerCase(Locale.ROOT);
    String port = lower.startsWith("https:") ? ":443" : ":80";
    return lower.endsWith(port) ? lower.substring(0, lower.length() - port.length()) : lower;
  }

  private void refuseHost(HttpServerRequest request, String host) {
    LOG.warn("rejected a request for host {}; see --host-whitelist", Secrets.plainPart(host));
    request
        .response()
        .setStatusCode(421)
        .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
        .putHeader("X-Content-Type-Options", "nosniff")
        .end(
            """
            The host name "%s" is not allowed.

            Add the name to --host-whitelist, or use TLS. The check protects against web sites that
            point their own name to this server (DNS rebinding, CVE-2018-5702).
            """
                .formatted(Secrets.plainPart(host)));
  }

  private void refuseOrigin(HttpServerRequest request, String origin) {
    LOG.warn("rejected a cross-origin request from {}; see --cors", Secrets.plainPart(origin));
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
                        + Secrets.plainPart(origin)
                        + " are not allowed; see --cors. If this is a proxy's address, make the"
                        + " proxy forward the Host header with its port, or add its name to"
                        + " --host-whitelist")
                .toBuffer());
  }
}
