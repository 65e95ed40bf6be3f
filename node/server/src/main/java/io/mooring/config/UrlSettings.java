package io.mooring.config;

import io.mooring.base.MemberUrl;
import io.mooring.config.NodeConfig.Urls;
import io.mooring.config.Setting.Source;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a member's listen and advertise URLs. */
final class UrlSettings {

  /**
   * Matches a URL without a path. The groups are scheme, user info, host and port, and query or
   * fragment.
   */
  private static final Pattern WEB_URL =
      Pattern.compile("(?i)(https?)://([^/?#]*@)?([^/?#@]*)/?([?#].*)?");

  private UrlSettings() {}

  static Urls read(Settings settings) {
    List<URI> listenClient = readListenUrls(settings.get("listen-client-urls"));
    return new Urls(
        listenClient,
        readListenUrls(settings.get("listen-client-http-urls")),
        readAdvertiseClientUrls(settings, listenClient),
        readListenUrls(settings.get("listen-peer-urls")),
        readUrls(settings.get("initial-advertise-peer-urls")),
        readListenUrls(settings.get("listen-metrics-urls")));
  }

  private static List<URI> readAdvertiseClientUrls(Settings settings, List<URI> listenClientUrls) {
    Setting advertise = settings.get("advertise-client-urls");
    Source listenSource = settings.get("listen-client-urls").source();
    if (advertise.source() == Source.DEFAULT && listenSource != Source.DEFAULT) {
      // etcd requires this setting if a flag or variable sets the listen URLs, but not if a file
      // does.
      if (listenSource != Source.FILE) {
        throw ConfigException.of(
            "--advertise-client-urls is required when --listen-client-urls is set explicitly");
      }
      List<URI> guessed = reachableUrls(listenClientUrls);
      settings.warn("advertise-client-urls is not set; advertising " + guessed);
      return guessed;
    }
    Set<URI> urls = new LinkedHashSet<>();
    for (String text : entriesOrDefault(advertise)) {
      try {
        urls.add(parseUrl(advertise, text));
      } catch (ConfigException e) {
        // Few clients use these URLs, so a broken one such as http://$(POD_IP):2379 goes unnoticed
        // in etcd.
        if (!text.matches("https?://[^/]+:[0-9]*|unixs?:.*")) {
          throw e;
        }
        advertise.warn("a URL that clients cannot connect to is not advertised");
      }
    }
    return urls.isEmpty() ? reachableUrls(listenClientUrls) : List.copyOf(urls);
  }

  private static List<URI> reachableUrls(List<URI> listenClientUrls) {
    return listenClientUrls.stream().map(DefaultHost::replaceWildcard).distinct().toList();
  }

  /** Reads listen URLs. As in etcd, the host must be an IP address or localhost. */
  private static List<URI> readListenUrls(Setting setting) {
    List<URI> urls = readUrls(setting);
    for (URI url : urls) {
      if (MemberUrl.socketPath(url) == null
          && !MemberUrl.host(url).equals("localhost")
          && !MemberUrl.hasIpAddress(url)) {
        throw setting.invalid("host must be an IP address or localhost");
      }
    }
    return urls;
  }

  /** Reads a list of URLs with any host. */
  private static List<URI> readUrls(Setting setting) {
    return entriesOrDefault(setting).stream()
        .map(text -> parseUrl(setting, text))
        .distinct()
        .toList();
  }

  /** As in etcd, an empty list selects the default. */
  private static List<String> entriesOrDefault(Setting setting) {
    String fallback = setting.flag().defaultValue();
    return setting.list().isEmpty() && !fallback.isEmpty() ? List.of(fallback) : setting.list();
  }

  /** Parses one URL within a setting's value. */
  static URI parseUrl(Setting setting, String text) {
    URI url;
    try {
      url = new URI(origin(setting, text));
    } catch (URISyntaxException e) {
      throw setting.invalid("must be a list of URLs like http://127.0.0.1:2379");
    }
    String problem = MemberUrl.validationError(url);
    if (problem != null) {
      throw setting.invalid(problem);
    }
    return url;
  }

  /**
   * Reduces an {@code http} or {@code https} URL without a path to its scheme, host and port, and
   * returns any other text unchanged. etcd accepts and ignores user info, a query and a fragment.
   */
  static String origin(Setting setting, String text) {
    Matcher parts = WEB_URL.matcher(text);
    if (!parts.matches()) {
      return text;
    }
    if (parts.group(2) != null || parts.group(4) != null) {
      setting.warn("everything except a URL's scheme, host and port is ignored");
    }
    return parts.group(1).toLowerCase(Locale.ROOT) + "://" + parts.group(3);
  }
}
