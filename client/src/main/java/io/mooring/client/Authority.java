package io.mooring.client;

import java.net.URI;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of a URL. {@link URI} parses neither if the host contains an underscore, as
 * container names do.
 *
 * @param host the host, in brackets if it is an IPv6 address; empty if there is none
 * @param port the port, or -1 if there is none
 */
record Authority(String host, int port) {

  private static final Pattern NAME = Pattern.compile("(?:[^@]*@)?([\\w.-]+)(?::([0-9]{1,5}))?");
  private static final Pattern HTTP_WITHOUT_PORT =
      Pattern.compile("(?i)http(s?)://(?:[^/?#@]*+@)?+(?:\\[[^]]*+]|[^/?#:]++)(?=[/?#]|$)");

  static Authority of(URI url) {
    if (url.getHost() != null) {
      return new Authority(url.getHost(), url.getPort());
    }
    Matcher parts = NAME.matcher(Objects.requireNonNullElse(url.getRawAuthority(), ""));
    if (!parts.matches()) {
      return new Authority("", -1);
    }
    String port = parts.group(2);
    return new Authority(parts.group(1), port == null ? -1 : Integer.parseInt(port));
  }

  /**
   * Adds the default port to an HTTP or HTTPS URL that has none. Any other text is returned
   * unchanged.
   */
  static String withDefaultPort(String url) {
    Matcher start = HTTP_WITHOUT_PORT.matcher(url);
    return start.lookingAt()
        ? start.group() + (start.group(1).isEmpty() ? ":80" : ":443") + url.substring(start.end())
        : url;
  }

  boolean isComplete() {
    return !host.isEmpty() && port >= 1 && port <= 65_535;
  }
}
