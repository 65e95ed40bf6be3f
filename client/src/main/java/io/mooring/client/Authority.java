package io.mooring.client;

import java.net.URI;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and the port of a URL. {@link URI} finds neither if the host has an underscore, as the
 * names of containers do.
 *
 * @param host an IPv6 address has its brackets; empty if there is none
 * @param port -1 if there is none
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

  /** Returns a URL of HTTP or HTTPS with its port spelled out, and any other text as it is. */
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
