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

/** Finds where a redirect leads, as tolerantly as browsers and Go's client do. */
final class Redirects {

  /** The scheme and the host of a reference, either of which may be absent. */
  private static final Pattern ORIGIN = Pattern.compile("([A-Za-z][A-Za-z0-9+.-]*:)?(//[^/?#]*)?");

  /** What servers leave unescaped although a URI may not have it, such as a space or a bar. */
  private static final Pattern ILLEGAL =
      Pattern.compile("[^\\w.~!$&'()*+,;=:@/?%-]|%(?!\\p{XDigit}{2})");

  private Redirects() {}

  /** Returns the probe of the place to which a response leads; null if that is no HTTP URL. */
  static @Nullable Probe follow(Probe probe, String location) {
    Endpoint from = probe.target();
    // URI would drop the last segment of the path before a reference that is only a query.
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
      // Headers may hold a password, and must not reach another server.
      Probe.Options elsewhere =
          new Probe.Options("GET", Map.of(), "", true, probe.options().verify(), "");
      Probe next = probe.at(url, elsewhere);
      if (probe.isOnBehalfOfTarget()) {
        next = next.onBehalfOf(from.host()); // a server that was called localhost redirects to that
      }
      return next.target().equals(from) ? next.at(next.url(), probe.options()) : next;
    } catch (URISyntaxException | IllegalArgumentException malformed) {
      return null;
    }
  }

  /** Parses a reference without its fragment. A header has one character for each byte. */
  private static URI parse(String reference) throws URISyntaxException {
    Matcher origin = ORIGIN.matcher(reference);
    int pathStart = origin.lookingAt() ? origin.end() : 0;
    String pathAndQuery = reference.substring(pathStart).split("#", 2)[0];
    return new URI(
        reference.substring(0, pathStart)
            + ILLEGAL
                .matcher(pathAndQuery)
                .replaceAll(
                    illegal ->
                        String.format(Locale.ROOT, "%%%02X", illegal.group().charAt(0) & 0xff)));
  }
}
