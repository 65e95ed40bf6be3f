package io.mooring.net.tls;

import static io.mooring.net.tls.Der.require;

import io.netty.util.NetUtil;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the domains, email addresses and URIs in certificates as Go does. Methods throw {@link
 * IllegalArgumentException} for a malformed name.
 */
final class NameSyntax {

  private static final Pattern DOMAIN = Pattern.compile("[!-~&&[^.]]++(?:\\.[!-~&&[^.]]++)*+");

  /** RFC 2821: a quoted string or atoms, both with escapes, and then the domain. */
  private static final Pattern MAILBOX =
      Pattern.compile(
          "(?:\"(?<quoted>(?:[^\"\\\\\\x00\t\n\r]|\\\\[^\\x00\n\r])*+)\""
              + "|(?<atoms>(?:[\\w!#$%&'*+/=?^`{|}~.-]|\\\\.)++))@(?<domain>.*)",
          Pattern.DOTALL);

  /** RFC 3986, appendix B. */
  private static final Pattern URI =
      Pattern.compile(
          "(?:(?<scheme>[A-Za-z][A-Za-z0-9+.-]*+):)?+(?://(?<authority>[^/?#]*+))?+"
              + "(?<path>[^?#]*+)[^#]*+(?<fragment>.*)",
          Pattern.DOTALL);

  private static final Pattern AUTHORITY =
      Pattern.compile(
          "(?:(?<user>[\\w.:~!$&'()*+,;=%@-]*)@)?"
              + "(?<host>\\[(?<ip>[0-9A-Fa-f:.]++)(?:%25[\\w.~-]++)?\\](?::\\d*+)?"
              + "|(?:[\\w.:~!$&'()*+,;=<>\"\\]-]|%25)*+)");

  private static final Pattern BAD_ESCAPE = Pattern.compile("%(?!\\p{XDigit}{2})");
  private static final Pattern PADDED_IPV4 = Pattern.compile("[:.]0\\d++\\.|\\.0\\d");

  private NameSyntax() {}

  /** An email address with quotes and escapes removed, and the domain in lower case. */
  record Mailbox(String local, String domain) {}

  /**
   * Validates a domain and returns it in lower case. The domain may be empty, but its labels may
   * not.
   */
  static String domain(String name) {
    require(
        name.isEmpty() || DOMAIN.matcher(name).matches(), "\"" + name + "\" is not a valid domain");
    return name.toLowerCase(Locale.ROOT);
  }

  static Mailbox parseMailbox(String address) {
    String malformed = "\"" + address + "\" is not a valid email address";
    Matcher parts = MAILBOX.matcher(address);
    require(parts.matches(), malformed);
    boolean quoted = parts.group("quoted") != null;
    String local = parts.group(quoted ? "quoted" : "atoms").replaceAll("(?s)\\\\(.)", "$1");
    require(quoted || !("." + local + ".").contains(".."), malformed);
    return new Mailbox(local, domain(parts.group("domain")));
  }

  /** Returns a URI's host and port, or an empty string if it has no host. */
  static String hostAndPort(String uri) {
    String malformed = "\"" + uri + "\" is not a valid URI";
    Matcher parts = URI.matcher(uri);
    require(parts.matches(), malformed);
    String scheme = parts.group("scheme");
    String path = parts.group("path");
    boolean opaque = scheme != null && !path.startsWith("/");
    require(
        uri.chars().limit(parts.start("fragment")).noneMatch(Character::isISOControl)
            && !BAD_ESCAPE.matcher(parts.group("fragment")).find()
            && (opaque
                || !(BAD_ESCAPE.matcher(path).find() || path.split("/", 2)[0].contains(":"))),
        malformed);
    if (parts.group("authority") == null) {
      return "";
    }
    Matcher authority = AUTHORITY.matcher(parts.group("authority"));
    require(authority.matches(), malformed);
    String user = authority.group("user");
    require(user == null || !BAD_ESCAPE.matcher(user).find(), malformed);
    String host = authority.group("host");
    String ip = authority.group("ip");
    if (ip != null) {
      require(NetUtil.isValidIpV6Address(ip) && !PADDED_IPV4.matcher(ip).find(), malformed);
    } else if (host.contains(":")) {
      boolean web = "http".equalsIgnoreCase(scheme) || "https".equalsIgnoreCase(scheme);
      int colon = web ? host.indexOf(':') : host.lastIndexOf(':');
      require(host.substring(colon + 1).matches("\\d*"), malformed);
    }
    return domain(host.replace("%25", "%"));
  }

  /** Returns the domain of a URI, which must have one. */
  static String domainOfUri(String uri) {
    String host = hostAndPort(uri);
    String[] parts = host.split(":", -1);
    require(
        !host.isEmpty()
            && parts.length <= 2
            && !(parts.length == 2 && host.contains("]"))
            && !NetUtil.isValidIpV4Address(parts[0]),
        "the URI \"" + uri + "\" has no domain");
    return domain(parts[0]);
  }
}
