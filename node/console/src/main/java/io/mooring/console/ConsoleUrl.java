package io.mooring.console;

import io.mooring.base.MemberUrl;
import io.mooring.config.NodeConfig;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds the console URL to show to the operator who started the member. */
public final class ConsoleUrl {

  private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::");

  private ConsoleUrl() {}

  /**
   * Returns the URL. The result is empty if the console is disabled, or if the configuration does
   * not determine an address for a browser, as with a Unix socket or port 0.
   */
  public static Optional<String> of(NodeConfig config) {
    NodeConfig.Urls urls = config.urls();
    return firstTcpUrl(urls.listenHttp().isEmpty() ? urls.listenClient() : urls.listenHttp())
        .filter(url -> config.http().console() && MemberUrl.port(url) != 0)
        .map(url ->
            url.getScheme() + "://" + host(url, urls) + ":" + MemberUrl.port(url) + Console.PATH);
  }

  private static String host(URI listening, NodeConfig.Urls urls) {
    String host = MemberUrl.host(listening);
    if (WILDCARDS.contains(host)) {
      host =
          firstTcpUrl(urls.advertiseClient())
              .map(MemberUrl::host)
              .filter(advertised -> !WILDCARDS.contains(advertised))
              .orElse("localhost");
    }
    return host.contains(":") ? "[" + host + "]" : host;
  }

  private static Optional<URI> firstTcpUrl(List<URI> urls) {
    return urls.stream().filter(url -> MemberUrl.socketPath(url) == null).findFirst();
  }
}
