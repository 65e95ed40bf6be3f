package io.mooring.registry.dns;

import static java.net.StandardSocketOptions.SO_REUSEADDR;

import io.mooring.api.util.Threads;
import io.mooring.base.Limits;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.nio.NioDatagramChannel;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds a UDP socket to each of the host's addresses, alongside a wildcard socket on the same port.
 *
 * <p>A response from a wildcard socket gets its source address from the routing table, and clients
 * discard it unless that is the address they queried. Java cannot choose the source per datagram,
 * but the kernel delivers a query to the most specific socket, which responds from its own address.
 * The wildcard socket still serves every address that has no socket: one that is new, cannot be
 * bound, or is local only through a route.
 *
 * <p>Listing thousands of addresses takes seconds, so a separate thread does that. Everything else
 * runs on the wildcard socket's event loop, and the sockets close with that loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the next scan retries whatever failed
final class AddressSockets {

  private static final Logger LOG = LoggerFactory.getLogger(AddressSockets.class);

  private static final long SCAN_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** Listing thousands of interfaces is slow, so scans use at most 1/100 of a core. */
  private static final int PAUSE_FACTOR = 100;

  /** Lists the addresses to bind, the most important first. */
  interface Addresses {
    List<InetAddress> list() throws IOException;
  }

  /** {@link InetAddress#equals} ignores the scope, which distinguishes link-local addresses. */
  private record ScopedAddress(InetAddress address, int scope) {
    static ScopedAddress of(InetAddress address) {
      return new ScopedAddress(
          address,
          address instanceof Inet6Address v6 && v6.isLinkLocalAddress() ? v6.getScopeId() : 0);
    }
  }

  private final Channel wildcard;
  private final Supplier<Bootstrap> bootstraps;
  private final Addresses addresses;
  private final Map<ScopedAddress, Channel> sockets = new HashMap<>();
  private final ChannelPromise firstScan;
  private boolean warned;

  /**
   * Creates the set, which is empty until {@link #start}.
   *
   * @param wildcard a bound NIO channel
   * @param bootstraps supplies a bootstrap for each socket, with its options and handler but no
   *     channel type
   */
  AddressSockets(Channel wildcard, Supplier<Bootstrap> bootstraps, Addresses addresses) {
    this.wildcard = wildcard;
    this.bootstraps = bootstraps;
    this.addresses = addresses;
    this.firstScan = wildcard.newPromise();
  }

  /**
   * Lists the host's addresses. Interfaces with the fewest addresses come first, so that an
   * interface with an address for every Kubernetes service cannot crowd out the others.
   */
  static List<InetAddress> hostAddresses() throws SocketException {
    return NetworkInterface.networkInterfaces()
        .map(one -> withoutSoleLinkLocal(one.inetAddresses().toList()))
        .sorted(Comparator.comparingInt(List::size))
        .flatMap(List::stream)
        .toList();
  }

  /**
   * If an interface has exactly one IPv6 link-local address, omits that address. It is already the
   * source address for link-local clients, and a container host has one for every container.
   */
  private static List<InetAddress> withoutSoleLinkLocal(List<InetAddress> interfaceAddresses) {
    List<InetAddress> others = new ArrayList<>(interfaceAddresses);
    others.removeIf(address -> address instanceof Inet6Address && address.isLinkLocalAddress());
    return others.size() == interfaceAddresses.size() - 1 ? others : interfaceAddresses;
  }

  /**
   * Follows the host's addresses until the wildcard socket closes. Waits for the first scan, unless
   * the host has so many addresses that this would delay startup.
   */
  void start(String threadName) {
    Threads.daemon(threadName, this::scanUntilClosed).start();
    firstScan.awaitUninterruptibly(SCAN_INTERVAL_NS, TimeUnit.NANOSECONDS);
  }

  private void scanUntilClosed() {
    long pauseNs;
    do {
      long startNs = System.nanoTime();
      scan();
      pauseNs = Math.max(SCAN_INTERVAL_NS, PAUSE_FACTOR * (System.nanoTime() - startNs));
    } while (!wildcard.closeFuture().awaitUninterruptibly(pauseNs, TimeUnit.NANOSECONDS));
  }

  /** Lists the addresses on the calling thread, and passes them to the event loop. */
  void scan() {
    try {
      List<ScopedAddress> current =
          addresses.list().stream().map(ScopedAddress::of).distinct().toList();
      wildcard.eventLoop().execute(() -> update(current));
    } catch (IOException | RejectedExecutionException e) {
      LOG.debug("cannot update the host's addresses for DNS", e);
    }
  }

  /**
   * Closes the sockets of addresses that have disappeared, and binds addresses without a socket.
   */
  private void update(List<ScopedAddress> current) {
    if (!wildcard.isOpen()) {
      return;
    }
    if (current.size() > Limits.DNS_ADDRESSES && !warned) {
      warned = true;
      LOG.warn(
          "DNS binds only {} of the host's {} addresses, and may respond from the wrong address on"
              + " the others; set --listen-dns to the address that clients query",
          Limits.DNS_ADDRESSES,
          current.size());
    }
    List<ScopedAddress> toBind = current.subList(0, Math.min(current.size(), Limits.DNS_ADDRESSES));
    sockets.forEach((address, socket) -> {
      if (!toBind.contains(address)) {
        socket.close();
      }
    });
    sockets.values().removeIf(socket -> !socket.isOpen());
    for (ScopedAddress address : toBind) {
      if (!sockets.containsKey(address)) {
        open(address);
      }
    }
    firstScan.trySuccess();
  }

  private void open(ScopedAddress address) {
    try {
      DatagramChannel socket = bind(address.address());
      ChannelFactory<Channel> bound = () -> new NioDatagramChannel(socket);
      sockets.put(address, bootstraps.get().channelFactory(bound).register().channel());
    } catch (IOException e) {
      // An IPv6 address is tentative until duplicate address detection has finished.
      LOG.debug("cannot bind {} for DNS yet: {}", address.address(), e.getMessage());
    }
  }

  /**
   * Sharing a port requires {@code SO_REUSEADDR} on both sockets. The option is set only during the
   * bind, because leaving it on would let any other process bind the port too, and take the
   * queries.
   */
  private DatagramChannel bind(InetAddress address) throws IOException {
    int port = ((InetSocketAddress) wildcard.localAddress()).getPort();
    DatagramChannel socket = DatagramChannel.open();
    try {
      wildcard.config().setOption(ChannelOption.SO_REUSEADDR, true);
      socket.setOption(SO_REUSEADDR, true).bind(new InetSocketAddress(address, port));
      return socket.setOption(SO_REUSEADDR, false);
    } catch (IOException e) {
      socket.close();
      throw e;
    } finally {
      wildcard.config().setOption(ChannelOption.SO_REUSEADDR, false);
    }
  }
}
