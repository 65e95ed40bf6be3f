package io.mooring.registry.dns;

import io.mooring.base.BoundedCache;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.StartupException;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.ServiceName;
import io.mooring.config.DnsSettings;
import io.mooring.net.vertx.TcpKeepalive;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves DNS over UDP and TCP on one port.
 *
 * <p>The server has its own event loop, outside Vert.x, because anyone can send datagrams and a
 * flood must not delay Raft or clients. Starting and closing it block the calling thread.
 */
public final class DnsServer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DnsServer.class);

  /**
   * Maximum number of datagrams to process before flushing the responses and yielding to TCP
   * connections.
   */
  private static final int UDP_BATCH = 32;

  /**
   * Socket buffer size, chosen to hold the queries that arrive during a JVM pause. The OS may cap
   * it.
   */
  private static final int UDP_BUFFER_BYTES = 1 << 20;

  /**
   * Finding an ephemeral port can take several attempts, because a port that is free for TCP may be
   * in use for UDP.
   */
  private static final int MAX_EPHEMERAL_PORT_ATTEMPTS = 20;

  /** Maximum delay before a label collision is reported if no queries arrive. */
  private static final long UPDATE_INTERVAL_MS = 500;

  private final DnsMeter meter = new DnsMeter();
  private final SplittableRandom random = new SplittableRandom(new SecureRandom().nextLong());
  private final ServiceIndex index;
  private final Zone zone;
  private final EventLoopGroup loop;
  private volatile @Nullable Thread thread;
  private volatile InetSocketAddress address;

  private DnsServer(
      DnsSettings settings,
      CatalogueReader catalogue,
      BooleanSupplier authEnabled,
      MemoryLedger ledger,
      String threadName) {
    this.address = Check.present(settings.listen(), "missing DNS listen address");
    LabelOwners owners = new LabelOwners(settings.labelOwners(), meter);
    BoundedCache subsets = new BoundedCache(ledger.account(MemoryUse.DNS_CACHE));
    this.index = new ServiceIndex(catalogue, authEnabled, settings, random, owners, subsets);
    this.zone = new Zone(settings, address.getAddress(), index, random);
    ThreadFactory threads =
        task -> {
          Thread created = new FastThreadLocalThread(task, threadName);
          thread = created;
          return created;
        };
    // Use NIO, because epoll fails on a half-closed connection that has pending responses.
    this.loop = new MultiThreadIoEventLoopGroup(1, threads, NioIoHandler.newFactory());
  }

  /**
   * Starts a server and waits until it is listening.
   *
   * @param settings must include a listen address
   * @param authEnabled whether authentication is enabled; called for each query
   * @throws StartupException if the server cannot listen; nothing is left open
   */
  public static DnsServer start(
      DnsSettings settings,
      CatalogueReader catalogue,
      BooleanSupplier authEnabled,
      MemoryLedger ledger,
      String threadName) {
    DnsServer server = new DnsServer(settings, catalogue, authEnabled, ledger, threadName);
    try {
      server.listen(settings, ledger.account(MemoryUse.DNS_CONNECTIONS), threadName);
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
    var _ =
        server.loop.scheduleWithFixedDelay(
            server.index::update, UPDATE_INTERVAL_MS, UPDATE_INTERVAL_MS, TimeUnit.MILLISECONDS);
    LOG.info(
        "serving DNS for {} on {}",
        String.join(".", settings.domain()),
        NetUtil.toSocketAddressString(server.address));
    return server;
  }

  /**
   * Returns how many file descriptors a server may open after it has started. Only a wildcard
   * listener opens {@link AddressSockets}.
   *
   * @param listen null if DNS is disabled
   */
  public static int reservedFiles(@Nullable InetSocketAddress listen) {
    if (listen == null) {
      return 0;
    }
    return Limits.DNS_CONNECTIONS
        + (listen.getAddress().isAnyLocalAddress() ? Limits.DNS_ADDRESSES : 0);
  }

  private void listen(DnsSettings settings, MemoryAccount connectionMemory, String threadName) {
    Responder responder = new Responder(settings, zone, meter);
    TcpConnections connections = new TcpConnections(connectionMemory, meter);
    ResponseRateLimiter rateLimiter =
        new ResponseRateLimiter(settings.rateLimit(), random.nextLong(), System.nanoTime());
    for (int attempt = 1; ; attempt++) {
      Channel tcp = awaitBound(tcpBootstrap(responder, connections).bind(address));
      int port = ((InetSocketAddress) tcp.localAddress()).getPort();
      ChannelFuture udp =
          udpBootstrap(responder, rateLimiter)
              .channel(NioDatagramChannel.class)
              .bind(address.getAddress(), port);
      if (udp.awaitUninterruptibly().isSuccess()
          || address.getPort() != 0
          || attempt == MAX_EPHEMERAL_PORT_ATTEMPTS) {
        Channel socket = awaitBound(udp);
        if (address.getAddress().isAnyLocalAddress()) {
          AddressSockets sockets =
              new AddressSockets(
                  socket,
                  () -> udpBootstrap(responder, rateLimiter),
                  AddressSockets::hostAddresses);
          sockets.start(threadName + "-addresses");
        }
        address = new InetSocketAddress(address.getAddress(), port);
        return;
      }
      tcp.close().awaitUninterruptibly();
    }
  }

  private Channel awaitBound(ChannelFuture binding) {
    if (!binding.awaitUninterruptibly().isSuccess()) {
      throw new StartupException(
          "listen-dns: %s: cannot listen: %s"
              .formatted(NetUtil.toSocketAddressString(address), binding.cause().getMessage()));
    }
    return binding.channel();
  }

  private ServerBootstrap tcpBootstrap(Responder responder, TcpConnections connections) {
    ServerBootstrap bootstrap = new ServerBootstrap();
    TcpKeepalive.enableForNio(bootstrap::childOption);
    return bootstrap
        .group(loop)
        .channel(NioServerSocketChannel.class)
        .option(ChannelOption.SO_REUSEADDR, true)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .childOption(ChannelOption.RECVBUF_ALLOCATOR, readLimitAllocator(1))
        .childHandler(
            new ChannelInitializer<>() {
              @Override
              protected void initChannel(Channel channel) {
                channel.pipeline().addLast(new TcpHandler(responder, connections, meter));
              }
            });
  }

  private Bootstrap udpBootstrap(Responder responder, ResponseRateLimiter rateLimiter) {
    return new Bootstrap()
        .group(loop)
        .option(ChannelOption.SO_RCVBUF, UDP_BUFFER_BYTES)
        .option(ChannelOption.SO_SNDBUF, UDP_BUFFER_BYTES)
        .option(
            ChannelOption.WRITE_BUFFER_WATER_MARK,
            new WriteBufferWaterMark(UDP_BUFFER_BYTES / 2, UDP_BUFFER_BYTES))
        .option(ChannelOption.RECVBUF_ALLOCATOR, readLimitAllocator(UDP_BATCH))
        .handler(new UdpHandler(responder, rateLimiter, random, meter));
  }

  private static RecvByteBufAllocator readLimitAllocator(int reads) {
    return new FixedRecvByteBufAllocator(Limits.DNS_QUERY_BYTES).maxMessagesPerRead(reads);
  }

  /** Returns the listen address, with the port that was actually bound. */
  public InetSocketAddress address() {
    return address;
  }

  /**
   * Looks up a service's DNS name, such as {@code pay.service.mooring}. May be called from any
   * thread until the server is closed.
   *
   * @return completes on the server's thread; empty if the service is not exposed through DNS
   */
  public CompletableFuture<Optional<String>> nameOf(ServiceName service) {
    return CompletableFuture.supplyAsync(() -> zone.nameOf(service), loop);
  }

  /** Returns an executor that runs tasks on the server's thread until the server is closed. */
  public Executor executor() {
    return loop;
  }

  public DnsMeter meter() {
    return meter;
  }

  /** Closes the sockets and waits for the thread to exit. */
  @Override
  public void close() {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    Thread serverThread = thread;
    try {
      if (serverThread != null) {
        serverThread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
