package io.mooring.net.http;

import io.mooring.api.error.Secrets;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects a listener from DNS rebinding, in which a website points its own name at the server so
 * that its page counts as same-origin. Only the host name gives such a page away, so a browser must
 * use a name that the server knows. Other clients may use any name, and so may a browser over TLS,
 * where the certificate proves the name. Immutable.
 */
public final class RebindingGuard {

  /** Accepts only IP addresses and localhost from browsers. */
  public static final RebindingGuard NO_NAMES = new RebindingGuard(Set.of());

  private static final Logger LOG = LoggerFactory.getLogger(RebindingGuard.class);

  /** IP addresses and localhost, which no website can point at a server of its choice. */
  private static final Pattern IP_OR_LOCALHOST = Pattern.compile("[0-9.]+|.*:.*|localhost");

  private final Set<String> names;

  /**
   * Creates a guard.
   *
   * @param names the host names that browsers may use, without ports, or {@code *} for all
   */
  public RebindingGuard(Set<String> names) {
    this.names =
        names.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
  }

  /** Returns a handler that passes on the requests that this guard allows. */
  public Handler<HttpServerRequest> protect(Handler<HttpServerRequest> next) {
    return request -> {
      if (allows(request)) {
        next.handle(request);
      } else {
        reject(request, "--browser-hosts");
      }
    };
  }

  boolean allows(HttpServerRequest request) {
    return request.isSSL()
        || !isFromBrowser(request)
        || isFromSecurePage(request)
        || names.contains("*")
        || isOwnName(hostName(request.authority()));
  }

  /** Returns whether a host name is known to denote this server. {@code *} does not count. */
  boolean isOwnName(String host) {
    String name = host.toLowerCase(Locale.ROOT);
    return names.contains(name) || IP_OR_LOCALHOST.matcher(name).matches();
  }

  /**
   * A page's own GET requests have no origin, and it can omit the referrer and, in Firefox, replace
   * the user agent. It can also replace {@code Accept-Language}, but not remove it. Conversely,
   * WebSocket libraries send an origin, PowerShell calls itself Mozilla, and Node.js sends a
   * language.
   */
  private static boolean isFromBrowser(HttpServerRequest request) {
    boolean mozilla = startsWith(request, HttpHeaders.USER_AGENT, "Mozilla/");
    if (has(request, HttpHeaders.ACCEPT_LANGUAGE) && (mozilla || hasBrowserSpelling(request))) {
      return true;
    }
    return has(request, HttpHeaders.ORIGIN)
        ? mozilla || !has(request, HttpHeaders.UPGRADE)
        : mozilla && has(request, HttpHeaders.REFERER);
  }

  /**
   * A page in Firefox can send the same header values as Node.js. It cannot change these two
   * headers, though, and Node.js and Deno write their names in lowercase. Go's proxies capitalize
   * all names, but remove {@code Connection}.
   */
  private static boolean hasBrowserSpelling(HttpServerRequest request) {
    return has(request, HttpHeaders.CONNECTION)
        && request.headers().names().stream().anyMatch("Accept-Encoding"::equals);
  }

  /**
   * Recognizes a browser that reaches a proxy over TLS or on localhost. Only then does it send the
   * {@code Sec-Fetch} headers, which a page cannot set; {@code X-Forwarded-Proto} could be forged.
   * Chrome omits them for a WebSocket, but an HTTPS page can open one only over TLS.
   */
  private static boolean isFromSecurePage(HttpServerRequest request) {
    return has(request, "Sec-Fetch-Site")
        || has(request, "Sec-Fetch-Mode")
        || (has(request, HttpHeaders.UPGRADE) && startsWith(request, HttpHeaders.ORIGIN, "https:"));
  }

  private static boolean has(HttpServerRequest request, CharSequence header) {
    return request.headers().contains(header);
  }

  private static boolean startsWith(HttpServerRequest request, CharSequence header, String prefix) {
    String value = request.getHeader(header);
    return value != null && value.startsWith(prefix);
  }

  /** Returns the host, without the brackets around an IPv6 address. */
  static String hostName(@Nullable HostAndPort authority) {
    String host = authority == null ? "" : authority.host();
    return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
  }

  /**
   * Rejects a request because of its host name.
   *
   * @param flag the flag that would allow the name
   */
  static void reject(HttpServerRequest request, String flag) {
    String host = Secrets.safePrefix(hostName(request.authority()));
    LOG.warn("rejected a request for host {}; see {}", host, flag);
    request
        .response()
        .setStatusCode(421)
        .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
        .putHeader("X-Content-Type-Options", "nosniff")
        .end(
            """
            The host name "%s" is not allowed.

            Add the name to %s, or use TLS. The check protects against web sites that
            point their own name to this server (DNS rebinding, CVE-2018-5702).
            """
                .formatted(host, flag));
  }
}
