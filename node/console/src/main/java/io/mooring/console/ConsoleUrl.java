package io.mooring.console;

import io.mooring.base.MemberUrl;
import io.mooring.config.NodeConfig;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The address of a member's console, for the person who has started it. */
public final class ConsoleUrl {

  private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::");

  private ConsoleUrl() {}

  /**
   * Returns the address; none if the console is off, or if the settings do not say where a browser
   * reaches it: on a Unix socket, or on the port 0.
   */
  public static Optional<String> of(NodeConfig config) {
    NodeConfig.Urls urls = config.urls();
    return firstOnTcp(urls.listenHttp().isEmpty() ? urls.listenClient() : urls.listenHttp())
        .filter(url -> config.http().console() && MemberUrl.port(url) != 0)
        .map(
            url ->
                url.getScheme()
                    + "://"
                    + host(url, urls)
                    + ":"
                    + MemberUrl.port(url)
                    + Console.PATH);
  }

  private static String host(URI listening, NodeConfig.Urls urls) {
    String host = MemberUrl.host(listening);
    if (WILDCARDS.contains(host)) {
      host =
          firstOnTcp(urls.advertiseClient())
              .map(MemberUrl::host)
              .filter(advertised -> !WILDCARDS.contains(advertised))
              .orElse("localhost");
    }
    return host.contains(":") ? "[" + host + "]" : host;
  }

  private static Optional<URI> firstOnTcp(List<URI> urls) {
    return urls.stream().filter(url -> MemberUrl.socketPath(url) == null).findFirst();
  }
}
