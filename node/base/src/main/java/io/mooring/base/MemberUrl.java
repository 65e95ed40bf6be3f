package io.mooring.base;

import java.net.URI;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Rules for the URLs at which a member is reached: {@code http} and {@code https} with a host and a
 * port, and {@code unix} and {@code unixs} with the path of a Unix socket. The letter {@code s}
 * stands for TLS in both.
 *
 * <p>As in etcd, everything behind the two slashes is the path of the socket: {@code
 * unix:///run/etcd.sock} is an absolute path, and {@code unix://etcd.sock:1} is a file in the
 * working directory.
 *
 * <p>Read a URL with {@link #host} and {@link #port}. {@link URI} follows RFC 2396, and finds
 * neither in {@code http://kv_1:2379} or {@code http://kv.3rd:2379}, whose names resolvers accept.
 */
public final class MemberUrl {

  private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");
  private static final int MAX_PORT = 65_535;

  /** An authority that {@link URI} has not split: user, name, port. */
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:[^@]*@)?([\\w.-]+)(?::(\\d{1,9})?)?");

  private MemberUrl() {}

  /** Whether connections to a URL use TLS. */
  public static boolean isSecure(URI url) {
    return "https".equals(url.getScheme()) || "unixs".equals(url.getScheme());
  }

  /** Returns the path of a Unix socket; null for a URL with a host and a port. */
  public static @Nullable String socketPath(URI url) {
    String scheme = String.valueOf(url.getScheme());
    if (!scheme.equals("unix") && !scheme.equals("unixs")) {
      return null;
    }
    String authority = url.getAuthority() == null ? "" : url.getAuthority();
    return authority + (url.getPath() == null ? "" : url.getPath());
  }

  /** Returns the host, an IPv6 address without its brackets; empty when the URL has none. */
  public static String host(URI url) {
    String host = url.getHost();
    if (host != null) {
      return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }
    Matcher authority = authority(url);
    return authority.matches() ? authority.group(1) : "";
  }

  /** Returns the port; -1 when the URL has none. */
  public static int port(URI url) {
    if (url.getHost() != null) {
      return url.getPort();
    }
    Matcher authority = authority(url);
    return authority.matches() && authority.group(2) != null
        ? Integer.parseInt(authority.group(2))
        : -1;
  }

  /** Whether the host is an IP address, as opposed to a name. */
  public static boolean hasIpAddress(URI url) {
    // URI reports a host of digits and dots only when it is an IPv4 address.
    String host = url.getHost();
    return host != null && (host.startsWith("[") || host.matches("[0-9.]+"));
  }

  private static Matcher authority(URI url) {
    return AUTHORITY.matcher(url.getRawAuthority() == null ? "" : url.getRawAuthority());
  }

  /** Returns the rule that a URL breaks, or null when a member can listen there. */
  public static @Nullable String fault(URI url) {
    if (!SCHEMES.contains(String.valueOf(url.getScheme()))) {
      return "must be a list of URLs like http://127.0.0.1:2379";
    }
    String path = socketPath(url);
    boolean hasQuery = url.getRawQuery() != null || url.getRawFragment() != null;
    if (path != null) {
      return path.isEmpty() || hasQuery ? "must have a path, as in unix:///run/etcd.sock" : null;
    }
    if (host(url).isEmpty() || port(url) < 0) {
      return "must have a host (name, IP address or localhost) and a port";
    }
    if (port(url) > MAX_PORT) {
      return "port must be at most " + MAX_PORT;
    }
    return hasQuery || !url.getPath().isEmpty() || url.getRawAuthority().contains("@")
        ? "must consist of only a scheme, host and port, without a path"
        : null;
  }

  /** Whether another process can connect to a URL: unlike a listener, it needs a definite port. */
  public static boolean isReachable(URI url) {
    return fault(url) == null && (socketPath(url) != null || port(url) > 0);
  }
}
