package io.mooring.client.internal;

import io.mooring.api.error.Secrets;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A member's address. It is not parsed with {@link java.net.URI}, which finds no host in names such
 * as {@code kv_1}.
 *
 * @param host a host name, an IP address without brackets, or {@code localhost} for a Unix socket
 * @param socketPath the path of a Unix socket, or null for TCP
 */
public record Endpoint(boolean secure, String host, int port, @Nullable String socketPath) {

  private static final int DEFAULT_PORT = 2379;
  private static final int MAX_PORT = 65_535;
  private static final Pattern UNIX = Pattern.compile("(?i)unix(s?):(?://)?(\\P{Cntrl}+)");
  private static final Pattern TCP =
      Pattern.compile("(?i)(?:http(s?)://)?(?:([\\w.-]+)|\\[([\\w:.%-]+)])(?::(\\d{1,5}))?/?");

  /**
   * Parses an endpoint.
   *
   * @param secure whether an endpoint without a scheme uses TLS
   * @throws IllegalArgumentException if the text is not a valid endpoint
   */
  public static Endpoint parse(String text, boolean secure) {
    Matcher unix = UNIX.matcher(text);
    if (unix.matches() && !unix.group(2).equals("//")) {
      return new Endpoint(!unix.group(1).isEmpty(), "localhost", DEFAULT_PORT, unix.group(2));
    }
    Matcher tcp = TCP.matcher(text);
    if (tcp.matches()) {
      int port = tcp.group(4) == null ? DEFAULT_PORT : Integer.parseInt(tcp.group(4));
      String host = tcp.group(2) == null ? tcp.group(3) : tcp.group(2).toLowerCase(Locale.ROOT);
      if (port > 0 && port <= MAX_PORT) {
        return new Endpoint(
            tcp.group(1) == null ? secure : !tcp.group(1).isEmpty(), host, port, null);
      }
    }
    String shown = Secrets.safePrefix(text).replaceAll("\\p{Cntrl}", "?");
    throw new IllegalArgumentException(
        "invalid endpoint \""
            + shown
            + "\": must be host:port, http://host:port, https://host:port or unix:///path");
  }

  /** Returns the host's address if it is an IP literal, or null if it is a name. */
  @Nullable InetAddress ipLiteral() {
    // An address with a zone ID refers to an interface, which only the JDK can look up.
    return host.contains("%") ? null : NetUtil.createInetAddressFromIpAddressString(host);
  }

  /**
   * Returns whether the host is localhost or a loopback address, and so means something different
   * on each machine.
   */
  boolean isLocal() {
    InetAddress literal = ipLiteral();
    return literal == null ? host.equals("localhost") : literal.isLoopbackAddress();
  }

  @Override
  public String toString() {
    if (socketPath != null) {
      return (secure ? "unixs://" : "unix://") + socketPath;
    }
    String name = host.contains(":") ? "[" + host + "]" : host;
    return (secure ? "https://" : "http://") + name + ":" + port;
  }
}
