package io.mooring.bench.client;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of a server.
 *
 * @param host a name or an address
 * @param port the port that answers etcd's API
 * @param tls whether the server expects TLS
 */
public record Endpoint(String host, int port, boolean tls) {

  private static final int DEFAULT_PORT = 2379;

  /** Scheme, host, port. {@code java.net.URI} finds no host in a name such as {@code kv_1}. */
  private static final Pattern FORM =
      Pattern.compile("(?:(https?)://)?([\\w.-]+|\\[[\\w:.%]+])(?::(\\d{1,5}))?(?:/(?!/).*)?");

  /**
   * Reads {@code host}, {@code host:port} or {@code http[s]://host:port}.
   *
   * @throws IllegalArgumentException names what is wrong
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
