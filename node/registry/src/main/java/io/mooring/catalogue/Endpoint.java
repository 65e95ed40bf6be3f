package io.mooring.catalogue;

import io.netty.util.NetUtil;
import java.util.HexFormat;
import java.util.Locale;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One network address of an instance.
 *
 * @param scheme in lower case; empty if the framework stores none
 * @param host a host name or an IP address, without brackets
 * @param port 0 if there is none
 */
public record Endpoint(String scheme, String host, int port) {

  private static final int MAX_NAME_CHARS = 255;
  private static final int MAX_PORT_DIGITS = 5;
  private static final int MAX_PORT = 65_535;

  /**
   * Parses a URL, {@code host:port} or a bare host. Returns null if the text is none of these.
   *
   * <p>This is hand-written because {@link java.net.URI} rejects host names with underscores, which
   * containers use, and a regular expression is too slow for a method that runs ten times per
   * registration.
   */
  public static @Nullable Endpoint parse(String text) {
    int schemeEnd =
        skip(text, 0, c -> isLetter(c) || isDigit(c) || c == '+' || c == '.' || c == '-');
    boolean hasScheme = text.startsWith("://", schemeEnd) && isLetter(text.charAt(0));
    int start = hasScheme ? schemeEnd + "://".length() : 0;
    int end = skip(text, start, c -> c != '/' && c != '?' && c != '#');
    if (skip(text, end, c -> !isLineTerminator(c)) < text.length()) {
      return null;
    }
    String authority = text.substring(start, end);
    return hasScheme
        ? parseAddress(
            text.substring(0, schemeEnd).toLowerCase(Locale.ROOT),
            authority.substring(authority.indexOf('@') + 1))
        : parseAddress("", authority);
  }

  private static @Nullable Endpoint parseAddress(String scheme, String address) {
    boolean bracketed = address.startsWith("[");
    int hostEnd = bracketed ? address.indexOf(']') + 1 : skip(address, 0, Endpoint::isHostNameChar);
    if (hostEnd == 0) {
      return null;
    }
    String host = bracketed ? address.substring(1, hostEnd - 1) : address.substring(0, hostEnd);
    boolean validHost = bracketed ? looksLikeIpv6(host) : host.length() <= MAX_NAME_CHARS;
    int port = hostEnd == address.length() ? defaultPort(scheme) : parsePort(address, hostEnd);
    return validHost && port >= 0 && port <= MAX_PORT ? new Endpoint(scheme, host, port) : null;
  }

  /** Accepts hexadecimal digits and separators, followed by an optional zone ID. */
  private static boolean looksLikeIpv6(String host) {
    int end = skip(host, 0, c -> HexFormat.isHexDigit(c) || c == ':' || c == '.');
    boolean hasZone =
        host.startsWith("%", end)
            && end + 1 < host.length()
            && skip(host, end + 1, Endpoint::isHostNameChar) == host.length();
    return end > 0 && (end == host.length() || hasZone);
  }

  /** Parses the trailing {@code :port} of an address, or returns -1 if it is malformed. */
  private static int parsePort(String address, int colon) {
    int digits = address.length() - colon - 1;
    boolean valid =
        address.charAt(colon) == ':'
            && digits >= 1
            && digits <= MAX_PORT_DIGITS
            && skip(address, colon + 1, Endpoint::isDigit) == address.length();
    return valid ? Integer.parseInt(address, colon + 1, address.length(), 10) : -1;
  }

  /**
   * Returns the index of the first disallowed character at or after {@code start}, or the text's
   * length.
   */
  private static int skip(String text, int start, IntPredicate allowed) {
    int index = start;
    while (index < text.length() && allowed.test(text.charAt(index))) {
      index++;
    }
    return index;
  }

  private static boolean isHostNameChar(int c) {
    return isLetter(c) || isDigit(c) || c == '_' || c == '.' || c == '-';
  }

  private static boolean isLetter(int c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  }

  private static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  private static boolean isLineTerminator(int c) {
    return c == '\n' || c == '\r' || c == 0x85 || c == 0x2028 || c == 0x2029;
  }

  /**
   * Builds a URL. Returns null unless the host is a valid name or an IP address, with or without
   * brackets.
   */
  public static @Nullable String url(String scheme, String host, int port) {
    String bare = host.substring(host.startsWith("[") ? 1 : 0);
    if (bare.endsWith("]")) {
      bare = bare.substring(0, bare.length() - 1);
    }
    String url = scheme + "://" + new Endpoint("", bare, 0).address() + ":" + port;
    Endpoint parsed = parse(url);
    return parsed != null && parsed.host.equals(bare) ? url : null;
  }

  private static int defaultPort(String scheme) {
    return switch (scheme) {
      case "http" -> 80;
      case "https" -> 443;
      default -> 0;
    };
  }

  /** Returns the host's 4 or 16 bytes if it is an IP address, and otherwise null. */
  public byte @Nullable [] ip() {
    return NetUtil.createByteArrayFromIpAddressString(host);
  }

  /** Returns {@code host:port}, or the host alone if there is no port. */
  public String address() {
    String name = host.indexOf(':') < 0 ? host : "[" + host + "]";
    return port == 0 ? name : name + ":" + port;
  }
}
