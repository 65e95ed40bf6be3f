package io.mooring.loadclient;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of a server.
 *
 * @param host a host name or IP address
 * @param port the port that serves the etcd API
 * @param tls whether the server expects TLS
 */
public record Endpoint(String host, int port, boolean tls) {

  private static final int DEFAULT_PORT = 2379;

  /**
   * Captures scheme, host and port. {@code java.net.URI} cannot parse a host name such as {@code
   * kv_1}.
   */
  private static final Pattern FORM =
      Pattern.compile("(?:(https?)://)?([\\w.-]+|\\[[\\w:.%]+])(?::(\\d{1,5}))?(?:/(?!/).*)?");

  /**
   * Parses {@code host}, {@code host:port} or {@code http[s]://host:port}.
   *
   * @throws IllegalArgumentException if the text has none of these forms
   */
  public static Endpoint parse(String text) {
    Matcher url = FORM.matcher(text);
    if (!url.matches()) {
      throw new IllegalArgumentException(
          "not an address; expected [http[s]://]host[:port], such as http://127.0.0.1:2379");
    }
    int port = url.group(3) == null ? DEFAULT_PORT : Integer.parseInt(url.group(3));
    return new Endpoint(url.group(2), port, "https".equals(url.group(1)));
  }

  @Override
  public String toString() {
    return (tls ? "https://" : "http://") + host + ":" + port;
  }
}
