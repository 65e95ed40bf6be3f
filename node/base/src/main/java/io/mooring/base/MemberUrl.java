package io.mooring.base;

import java.net.URI;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses and validates member URLs. The {@code http} and {@code https} schemes take a host and
 * port, and {@code unix} and {@code unixs} take a Unix socket path. In both pairs, the trailing
 * {@code s} means TLS.
 *
 * <p>As in etcd, everything after the two slashes is the socket path: {@code unix:///run/etcd.sock}
 * is an absolute path, and {@code unix://etcd.sock:1} is a file in the working directory.
 *
 * <p>Always use {@link #host} and {@link #port} rather than the {@link URI} getters. {@link URI}
 * follows RFC 2396 and finds no host or port in {@code http://kv_1:2379} or {@code
 * http://kv.3rd:2379}, although resolvers accept those names.
 */
public final class MemberUrl {

  private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");
  private static final int MAX_PORT = 65_535;

  /** Matches {@code [user@]host[:port]} in an authority that {@link URI} could not split. */
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:[^@]*@)?([\\w.-]+)(?::(\\d{1,9})?)?");

  private MemberUrl() {}

  /** Returns whether connections to the URL use TLS. */
  public static boolean isSecure(URI url) {
    return "https".equals(url.getScheme()) || "unixs".equals(url.getScheme());
  }

  /** Returns the Unix socket path, or null if this is not a Unix socket URL. */
  public static @Nullable String socketPath(URI url) {
    String scheme = String.valueOf(url.getScheme());
    if (!scheme.equals("unix") && !scheme.equals("unixs")) {
      return null;
    }
    String authority = url.getAuthority() == null ? "" : url.getAuthority();
    return authority + (url.getPath() == null ? "" : url.getPath());
  }

  /**
   * Returns the host, without brackets if it is an IPv6 address, or an empty string if there is
   * none.
   */
  public static String host(URI url) {
    String host = url.getHost();
    if (host != null) {
      return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }
    Matcher authority = authority(url);
    return authority.matches() ? authority.group(1) : "";
  }

  /** Returns the port, or -1 if there is none. */
  public static int port(URI url) {
    if (url.getHost() != null) {
      return url.getPort();
    }
    Matcher authority = authority(url);
    return authority.matches() && authority.group(2) != null
        ? Integer.parseInt(authority.group(2))
        : -1;
  }

  /** Returns whether the host is an IP address rather than a name. */
  public static boolean hasIpAddress(URI url) {
    // URI reports a host of digits and dots only when it is an IPv4 address.
    String host = url.getHost();
    return host != null && (host.startsWith("[") || host.matches("[0-9.]+"));
  }

  private static Matcher authority(URI url) {
    return AUTHORITY.matcher(url.getRawAuthority() == null ? "" : url.getRawAuthority());
  }

  /** Returns why the URL is invalid, or null if a member can listen on it. */
  public static @Nullable String validationError(URI url) {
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

  /**
   * Returns whether another process can connect to the URL. Unlike a listen URL, it must not use
   * port 0.
   */
  public static boolean isReachable(URI url) {
    return validationError(url) == null && (socketPath(url) != null || port(url) > 0);
  }
}
