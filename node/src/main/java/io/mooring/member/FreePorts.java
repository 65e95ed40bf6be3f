package io.mooring.member;

import io.mooring.base.MemberUrl;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Replaces port 0 in a member's URLs with free ports. This must happen before startup, because the
 * member ID is derived from the peer URLs, and the client URLs are published before they are bound.
 */
public final class FreePorts {

  private static final int CONNECT_TIMEOUT_MS = 5_000;
  private static final int UDP_ATTEMPTS = 20;

  private FreePorts() {}

  /**
   * Returns flag overrides that replace port 0 with actual ports.
   *
   * @throws StartupException if a URL's host cannot be bound; the message names the URL
   */
  static Map<String, String> assignPorts(NodeConfig config) {
    NodeConfig.Urls urls = config.urls();
    Map<String, String> flags = new HashMap<>();
    List<URI> clients = assignListenPorts("listen-client-urls", urls.listenClient(), flags);
    List<URI> peers = assignListenPorts("listen-peer-urls", urls.listenPeer(), flags);
    assignListenPorts("listen-client-http-urls", urls.listenHttp(), flags);
    assignListenPorts("listen-metrics-urls", urls.listenMetrics(), flags);
    assignAdvertisedPorts("advertise-client-urls", urls.advertiseClient(), clients, flags);
    assignAdvertisedPorts("initial-advertise-peer-urls", urls.advertisePeer(), peers, flags);
    if (hasPortZero(urls.advertisePeer())
        && config
            .cluster()
            .members()
            .getOrDefault(config.name(), List.of())
            .equals(urls.advertisePeer())) {
      flags.put("initial-cluster", ""); // empty means only this member, at its advertised URLs
    }
    InetSocketAddress dns = config.dns().listen();
    if (dns != null && dns.getPort() == 0) {
      flags.put("listen-dns", reserveDnsAddress(dns.getAddress()));
    }
    config
        .dialects()
        .forEach(dialect -> assignListenPorts(dialect.flag(), List.of(dialect.listen()), flags));
    return flags;
  }

  private static String reserveDnsAddress(InetAddress host) {
    try {
      int port = reserve(host);
      for (int i = 0; i < UDP_ATTEMPTS && !isFreeForUdp(host, port); i++) {
        port = reserve(host);
      }
      return NetUtil.toSocketAddressString(new InetSocketAddress(host, port));
    } catch (IOException e) {
      throw new StartupException(
          "listen-dns: " + host.getHostAddress() + ": cannot listen: " + e.getMessage());
    }
  }

  /** Returns whether a UDP port can currently be bound. */
  public static boolean isFreeForUdp(InetAddress host, int port) {
    try (DatagramSocket probe = new DatagramSocket(port, host)) {
      return probe.isBound();
    } catch (IOException e) {
      return false;
    }
  }

  /** Whether any of these URLs has port 0. */
  static boolean hasPortZero(List<URI> urls) {
    return urls.stream().anyMatch(FreePorts::isPortZero);
  }

  private static boolean isPortZero(URI url) {
    return MemberUrl.socketPath(url) == null && MemberUrl.port(url) == 0;
  }

  private static List<URI> assignListenPorts(
      String flag, List<URI> urls, Map<String, String> flags) {
    List<URI> assigned = new ArrayList<>();
    for (URI url : urls) {
      try {
        assigned.add(
            isPortZero(url)
                ? withPort(url, reserve(InetAddress.getByName(MemberUrl.host(url))))
                : url);
      } catch (IOException e) {
        throw new StartupException(flag + ": " + url + ": cannot listen: " + e.getMessage());
      }
    }
    if (hasPortZero(urls)) {
      flags.put(flag, text(assigned));
    }
    return assigned;
  }

  private static void assignAdvertisedPorts(
      String flag, List<URI> urls, List<URI> listening, Map<String, String> flags) {
    if (hasPortZero(urls)) {
      flags.put(
          flag,
          text(
              urls.stream()
                  .map(url -> isPortZero(url) ? withPort(url, portFor(url, listening)) : url)
                  .toList()));
    }
  }

  /** Returns the port of the best-matching listen URL, or 0 if there are only Unix sockets. */
  private static int portFor(URI advertised, List<URI> listening) {
    return listening.stream()
        .filter(url -> MemberUrl.socketPath(url) == null)
        .max(
            Comparator.comparing((URI url) -> url.getScheme().equals(advertised.getScheme()))
                .thenComparing(url -> MemberUrl.host(url).equals(MemberUrl.host(advertised))))
        .map(MemberUrl::port)
        .orElse(0);
  }

  /**
   * Returns a free port that stays reserved for about a minute. This method opens and closes a
   * connection on it, and while that is in TIME_WAIT the kernel won't assign it as an ephemeral
   * port. A listener can still bind it explicitly with SO_REUSEADDR.
   *
   * @param host a local address or the wildcard address
   */
  public static int reserve(InetAddress host) throws IOException {
    try (ServerSocket listener = new ServerSocket();
        Socket client = new Socket(Proxy.NO_PROXY)) {
      listener.setReuseAddress(true);
      listener.bind(new InetSocketAddress(host, 0));
      InetAddress target = host.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : host;
      client.connect(new InetSocketAddress(target, listener.getLocalPort()), CONNECT_TIMEOUT_MS);
      listener.accept().close(); // the side that closes first enters TIME_WAIT
      return listener.getLocalPort();
    }
  }

  private static URI withPort(URI url, int port) {
    String text = url.toString();
    return URI.create(text.substring(0, text.lastIndexOf(':') + 1) + port);
  }

  private static String text(List<URI> urls) {
    return urls.stream().map(URI::toString).collect(Collectors.joining(","));
  }
}
