package io.mooring.member.listeners;

import io.mooring.base.MemberUrl;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.config.NodeConfig.Urls;
import io.netty.util.NetUtil;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Converts listen URLs to addresses, and checks them before the data directory is touched. */
public final class ListenAddresses {

  private ListenAddresses() {}

  /** Returns the address to bind for a listen URL. */
  public static SocketAddress of(URI url) {
    String path = MemberUrl.socketPath(url);
    return path == null
        ? SocketAddress.inetSocketAddress(MemberUrl.port(url), MemberUrl.host(url))
        : SocketAddress.domainSocketAddress(path);
  }

  /**
   * Groups client URLs by address, preserving their order, since one address may serve both {@code
   * http} and {@code https}. Each URL with port 0 gets its own port.
   */
  public static List<List<URI>> groupByAddress(List<URI> urls) {
    Map<Object, List<URI>> groups = new LinkedHashMap<>();
    for (URI url : urls) {
      SocketAddress address = of(url);
      Object key = address.isInetSocket() && address.port() == 0 ? url : address;
      groups.computeIfAbsent(key, any -> new ArrayList<>()).add(url);
    }
    return List.copyOf(groups.values());
  }

  /** Returns all ports that a member listens on. */
  public static Set<Integer> ports(NodeConfig config) {
    Urls urls = config.urls();
    Set<Integer> ports = new HashSet<>();
    Stream.of(urls.listenClient(), urls.listenHttp(), urls.listenPeer(), urls.listenMetrics())
        .flatMap(List::stream)
        .map(ListenAddresses::of)
        .filter(SocketAddress::isInetSocket)
        .forEach(address -> ports.add(address.port()));
    config.dialects().forEach(dialect -> ports.add(MemberUrl.port(dialect.listen())));
    InetSocketAddress dns = config.dns().listen();
    if (dns != null) {
      ports.add(dns.getPort());
    }
    return ports;
  }

  private static List<URI> onePerAddress(List<URI> urls) {
    return groupByAddress(urls).stream().map(group -> group.get(0)).toList();
  }

  /**
   * Checks that every listen address can be bound. If another process binds one before this member
   * does, startup fails later with the same message.
   *
   * @throws StartupException if an address cannot be bound; the message names the flag and the
   *     address
   */
  public static void checkFree(NodeConfig config) {
    Urls urls = config.urls();
    InetSocketAddress dns = config.dns().listen();
    List<ServerSocket> boundSockets = new ArrayList<>();
    try {
      check("listen-client-urls", onePerAddress(urls.listenClient()), boundSockets);
      check("listen-client-http-urls", onePerAddress(urls.listenHttp()), boundSockets);
      check("listen-peer-urls", urls.listenPeer(), boundSockets);
      check("listen-metrics-urls", urls.listenMetrics(), boundSockets);
      config
          .dialects()
          .forEach(dialect -> check(dialect.flag(), List.of(dialect.listen()), boundSockets));
      if (dns != null) {
        checkDns(dns);
      }
    } finally {
      boundSockets.forEach(ListenAddresses::close);
    }
  }

  private static void checkDns(InetSocketAddress address) {
    try (ServerSocket tcp = new ServerSocket()) {
      tcp.setReuseAddress(true);
      tcp.bind(address);
      new DatagramSocket(address).close();
    } catch (IOException e) {
      throw new StartupException(
          "listen-dns: %s: cannot listen: %s"
              .formatted(NetUtil.toSocketAddressString(address), e.getMessage()));
    }
  }

  private static void check(String flag, List<URI> urls, List<ServerSocket> boundSockets) {
    for (URI url : urls) {
      String path = MemberUrl.socketPath(url);
      try {
        if (path != null) {
          deleteStaleSocket(Path.of(path));
          continue;
        }
        ServerSocket socket = new ServerSocket();
        boundSockets.add(socket);
        socket.setReuseAddress(true);
        InetSocketAddress address = new InetSocketAddress(MemberUrl.host(url), MemberUrl.port(url));
        if (address.getPort() != 0
            && boundSockets.stream().anyMatch(own -> address.equals(own.getLocalSocketAddress()))) {
          throw new IOException("another URL uses the same address");
        }
        socket.bind(address);
      } catch (IOException e) {
        throw new StartupException(flag + ": " + url + ": cannot listen: " + e.getMessage());
      }
    }
  }

  /**
   * Deletes a stale Unix socket file. A killed member leaves one behind, which would prevent this
   * member from listening there.
   */
  private static void deleteStaleSocket(Path path) throws IOException {
    if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    // A socket is not a regular file, directory or link.
    if (!Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
        .isOther()) {
      throw new IOException("the path exists and is not a socket");
    }
    if (isListening(path)) {
      throw new IOException("Address already in use");
    }
    Files.delete(path);
  }

  private static boolean isListening(Path path) {
    try (SocketChannel connection = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
      return connection.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  private static void close(ServerSocket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new StartupException("failed to close a test socket: " + e.getMessage());
    }
  }
}
