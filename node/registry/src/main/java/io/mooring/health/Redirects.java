package io.mooring.health;

import io.mooring.catalogue.Endpoint;
import io.mooring.catalogue.Probe;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Resolves redirect locations as leniently as browsers and Go's HTTP client do. */
final class Redirects {

  /** Matches the scheme and authority of a URI reference, either of which may be absent. */
  private static final Pattern ORIGIN = Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*:)?(//[^/?#]*)?");

  /**
   * Matches characters that are illegal in a URI but that servers leave unescaped, such as a space
   * or a vertical bar.
   */
  private static final Pattern ILLEGAL =
      Pattern.compile("[^\\w.~!$&'()*+,;=:@/?%-]|%(?!\\p{XDigit}{2})");

  private Redirects() {}

  /**
   * Returns the probe for a redirect's target, or null if the location is not a valid HTTP or HTTPS
   * URL.
   */
  static @Nullable Probe follow(Probe probe, String location) {
    Endpoint from = probe.target();
    // URI.resolve would drop the last path segment if the reference is only a query.
    String reference =
        location.startsWith("?") ? probe.path().split("\\?", 2)[0] + location : location;
    try {
      String url =
          parse(from.scheme() + "://" + from.address() + probe.path())
              .resolve(parse(reference))
              .toString();
      Endpoint to = Endpoint.parse(url);
      if (to == null || !to.scheme().startsWith("http")) {
        return null;
      }
      // Headers may contain credentials, so they must not be sent to another server.
      Probe.Options crossOriginOptions =
          new Probe.Options("GET", Map.of(), "", true, probe.options().verifyCertificate(), "");
      Probe next = probe.withUrl(url, crossOriginOptions);
      if (probe.isOnBehalfOfTarget()) {
        next =
            next.onBehalfOf(
                from.host()); // A server that is addressed as localhost may also redirect to
        // localhost.
      }
      return next.target().equals(from) ? next.withUrl(next.url(), probe.options()) : next;
    } catch (URISyntaxException | IllegalArgumentException malformed) {
      return null;
    }
  }

  /**
   * Parses a URI reference, dropping its fragment. Each character of a header value represents one
   * byte.
   */
  private static URI parse(String reference) throws URISyntaxException {
    Matcher origin = ORIGIN.matcher(reference);
    int pathStart = origin.lookingAt() ? origin.end() : 0;
    String pathAndQuery = reference.substring(pathStart).split("#", 2)[0];
    return new URI(
        reference.substring(0, pathStart)
            + ILLEGAL
                .matcher(pathAndQuery)
                .replaceAll(illegal ->
                    String.format(Locale.ROOT, "%%%02X", illegal.group().charAt(0) & 0xff)));
  }
}
