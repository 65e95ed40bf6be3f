package io.mooring.net.http;

import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.OpenFiles;
import io.mooring.base.Resources;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Margin;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.net.grpc.ClientIdentities;
import io.mooring.net.http2.ServerConnection;
import io.mooring.net.vertx.NettyChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tracks a member's client connections: limits their number, and decides which ones the server
 * closes.
 *
 * <pre>
 *   accepted       {@link #admit} counts it against its client's share, or closes it
 *   first request  must arrive within 10 s; then one of the following applies
 *   HTTP/2         {@link Http2Guard} stops frame floods, and {@link Keepalive} detects
 *                  dead clients
 *   HTTP/1.1       {@link IdleHttpTimeout}, and {@link Http1Shutdown} at shutdown
 * </pre>
 *
 * <p>Thread-safe, except where noted.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class ClientConnections {

  private static final Logger LOG = LoggerFactory.getLogger(ClientConnections.class);

  /**
   * How many of the reserved file descriptors other clients may use once a single client has used
   * up the connection limit.
   */
  private static final int SPARE_CONNECTIONS = Limits.RESERVED_FILES / 2;

  /** Heap used by one open call. */
  static final int STREAM_BYTES = 6 << 10;

  private static final String FIRST_REQUEST = "first-request";

  private final Settings settings;
  private final AtomicInteger openCount = new AtomicInteger();
  private final Set<Channel> channels = ConcurrentHashMap.newKeySet();

  /** All of the member's listening sockets, including those for peers and metrics. */
  private final ChannelGroup listeners = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

  private final Map<Reason, LongAdder> closeCounts = new EnumMap<>(Reason.class);

  private volatile int maxConnections;
  private volatile long maxDescriptors = Long.MAX_VALUE;

  /**
   * A placeholder until {@link #setShares} is called, which happens before the member starts
   * listening.
   */
  private volatile ClientShares shares =
      new ClientShares(new MemoryLedger(Resources.PROCESS.heapBytes()), this::maxConnections);

  private volatile boolean listening;

  /** The client listeners' ports. Connections to other ports are not counted. */
  private volatile Set<Integer> ports = Set.of();

  /**
   * Client connection settings. Durations are in nanoseconds.
   *
   * @param maxConnections the maximum number of open connections, at least 1. If one client has a
   *     large number N of them, the other clients may exceed the limit by N/11
   * @param minPingNs the minimum time between a client's pings; 0 for gRPC's default of 5 minutes
   * @param pingIntervalNs the idle time after which the server pings a client; 0 disables pings
   * @param pingTimeoutNs how long to wait for a ping response before closing the connection
   */
  public record Settings(
      int maxConnections, long minPingNs, long pingIntervalNs, long pingTimeoutNs) {

    /** The default connection limit, and etcd's keepalive defaults. */
    public static final Settings DEFAULT =
        new Settings(
            Limits.CONNECTIONS,
            TimeUnit.SECONDS.toNanos(5),
            TimeUnit.HOURS.toNanos(2),
            TimeUnit.SECONDS.toNanos(20));
  }

  /** Why the server closed or rejected a connection. */
  public enum Reason {
    TOO_MANY("too many connections", true),
    NO_REQUEST("no request received", false),
    IDLE("idle timeout", false),
    MEMORY("committed writes need the client's memory", false),
    BACKLOG("the member is overloaded, and requests time out before it reads them", true),
    VANISHED("the client did not respond to pings", false),
    PINGS("the client sent too many pings", true),
    CANCELS("the client canceled too many pending requests", true),
    MALFORMED("the client sent too many malformed frames", true),
    CONTROL_FRAMES("the client sent too many control frames", true);

    private final String text;
    private final boolean isWarning;

    Reason(String text, boolean isWarning) {
      this.text = text;
      this.isWarning = isWarning;
    }

    /** Returns the metric label value. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public ClientConnections(Settings settings) {
    this.settings = settings;
    this.maxConnections = settings.maxConnections();
    for (Reason reason : Reason.values()) {
      closeCounts.put(reason, new LongAdder());
    }
  }

  /** Returns the effective connection limit. */
  public int maxConnections() {
    return maxConnections;
  }

  /**
   * Lowers the configured connection limit to what the open file limit allows. Called before the
   * client ports are bound, once all event loops have opened their descriptors.
   *
   * @param reservedFiles the files that the member's components may open, in addition to {@link
   *     Limits#RESERVED_FILES}
   */
  public void applyOpenFileLimit(long reservedFiles) {
    long memberFiles = OpenFiles.inUse() + Limits.RESERVED_FILES + reservedFiles;
    long availableFiles = Math.max(1, OpenFiles.LIMIT - memberFiles);
    maxDescriptors = availableFiles + SPARE_CONNECTIONS;
    if (availableFiles < maxConnections) {
      maxConnections = (int) availableFiles;
      LOG.info(
          "limiting client connections to {} because of the open file limit (ulimit -n); the member"
              + " reserves {} files for itself",
          maxConnections,
          memberFiles);
    }
  }

  /**
   * Sets the shares against which connections and calls are counted. Called before the client ports
   * are bound.
   */
  public void setShares(ClientShares memberShares) {
    shares = memberShares;
  }

  /** Starts counting and limiting connections to these ports. */
  public void setClientPorts(List<Integer> clientPorts) {
    ports = Set.copyOf(clientPorts);
  }

  /**
   * Returns whether all client ports accept connections. False during startup and once shutdown
   * begins.
   */
  public boolean isListening() {
    return listening;
  }

  void setListening(boolean value) {
    listening = value;
  }

  void addListener(Channel listener) {
    listeners.add(listener);
  }

  /** Closes the listening sockets of the client ports, but leaves their connections open. */
  Future<Void> closeListeners() {
    listening = false;
    Promise<Void> closed = Promise.promise();
    listeners
        .close(listener -> ports.contains(portOf(listener.localAddress())))
        .addListener(done -> closed.complete());
    return closed.future();
  }

  /** Returns the number of open connections to the client ports. */
  public int openCount() {
    return openCount.get();
  }

  /** Returns the number of open connections from each address. Visits every connection. */
  public Map<String, Long> countByAddress() {
    return channels.stream()
        .collect(
            Collectors.groupingBy(
                channel -> ClientIdentities.of(channel).address(), Collectors.counting()));
  }

  /**
   * Returns the number of open calls across all clients, which may include some that have just
   * ended.
   */
  public int streams() {
    return (int) (shares.ledger().usedBytes(MemoryUse.CALLS) / STREAM_BYTES);
  }

  /** Reserves memory for a call. Returns false if the client's share is exhausted. */
  boolean tryAcquireStream(Channel channel, Margin margin) {
    ClientIdentity clientIdentity = ClientIdentities.of(channel);
    if (clientIdentity.tryAcquire(shares.ledger().account(MemoryUse.CALLS), STREAM_BYTES, margin)) {
      return true;
    }
    clientIdentity.recordRejection(BackPressure.Reason.CALLS);
    return false;
  }

  void releaseStreams(Channel channel, int count) {
    MemoryAccount memory = shares.ledger().account(MemoryUse.CALLS);
    ClientIdentities.of(channel).release(memory, (long) count * STREAM_BYTES);
  }

  /** Passes each reason, and the number of connections closed for it, to the visitor. */
  public void forEachReason(BiConsumer<Reason, Long> visitor) {
    closeCounts.forEach((reason, count) -> visitor.accept(reason, count.sum()));
  }

  /**
   * Admits or closes a newly accepted connection. Nothing has been read from it yet, so rejecting
   * it costs almost nothing.
   *
   * @return false if the connection was closed
   */
  boolean admit(Channel accepted) {
    if (!isClientConnection(accepted)) {
      return true;
    }
    ClientIdentity clientIdentity =
        accepted.remoteAddress() instanceof InetSocketAddress from
            ? shares.connect(NetUtil.toAddressString(from.getAddress()), from.getPort())
            : shares.connect("", 0);
    MemoryAccount memory = shares.ledger().account(MemoryUse.CONNECTIONS);
    if (!tryAcquire(clientIdentity, memory)) {
      clientIdentity.recordRejection(BackPressure.Reason.CONNECTIONS);
      recordClose(Reason.TOO_MANY, accepted);
      accepted.unsafe().closeForcibly();
      return false;
    }
    ClientIdentities.attach(accepted, clientIdentity);
    openCount.incrementAndGet();
    channels.add(accepted);
    accepted
        .closeFuture()
        .addListener(closed -> {
          channels.remove(accepted);
          clientIdentity.release(memory, ClientShares.CONNECTION_BYTES);
          clientIdentity.release(Resource.CONNECTIONS);
          openCount.decrementAndGet();
        });
    accepted.pipeline().addFirst(FIRST_REQUEST, new FirstRequestTimeout());
    return true;
  }

  /** Returns whether the connection was accepted by a client listener. */
  boolean isClientConnection(Channel accepted) {
    return ports.contains(portOf(accepted.parent().localAddress()));
  }

  /** Acquires both a connection slot and memory, or neither. */
  private boolean tryAcquire(ClientIdentity clientIdentity, MemoryAccount memory) {
    if (openCount.get() >= maxDescriptors || !clientIdentity.tryAcquire(Resource.CONNECTIONS)) {
      return false;
    }
    if (!clientIdentity.tryAcquire(memory, ClientShares.CONNECTION_BYTES)) {
      clientIdentity.release(Resource.CONNECTIONS);
      return false;
    }
    return true;
  }

  /** Closes all open connections abruptly, each in a task on its own event loop. */
  public void closeAll() {
    forEach(ClientConnections::close);
  }

  /**
   * Closes the connections that hold the most memory, so that they release at least this much. A
   * connection counts toward that amount until it has released its memory, so repeating the call
   * closes no additional ones.
   */
  public void closeLargest(long bytes) {
    Set<Long> ids = shares.largestConnections(bytes);
    forEach(channel -> {
      if (ids.contains(ClientIdentities.of(channel).connectionId()) && channels.remove(channel)) {
        recordClose(Reason.MEMORY, channel);
        close(channel);
      }
    });
  }

  /** Visits the open connections, except those too new to be registered with an event loop. */
  public void forEach(Consumer<Channel> visitor) {
    channels.stream().filter(Channel::isRegistered).forEach(visitor);
  }

  private static int portOf(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress internet ? internet.getPort() : 0;
  }

  /**
   * Adds the handlers that protect the member from an HTTP/1.1 connection. Called on the
   * connection's event loop.
   */
  void guardHttp1(Channel channel) {
    endFirstRequestTimeout(channel);
    NettyChannel.addBeforeVertx(channel, new IdleHttpTimeout(this), new Http1Shutdown());
  }

  /**
   * Adds the keepalive handler to a connection that {@code http2} has taken over. Called on the
   * connection's event loop.
   */
  void guardHttp2(Channel channel, ServerConnection http2) {
    endFirstRequestTimeout(channel);
    ChannelPipeline pipeline = channel.pipeline();
    pipeline.addBefore(pipeline.context(http2).name(), null, new Keepalive(http2, this));
  }

  private static void endFirstRequestTimeout(Channel channel) {
    ChannelPipeline pipeline = channel.pipeline();
    if (pipeline.get(FIRST_REQUEST) != null) {
      pipeline.remove(FIRST_REQUEST);
    }
  }

  Settings settings() {
    return settings;
  }

  /** Counts a connection that the server is closing. Logs the reason, as a warning if unusual. */
  void recordClose(Reason reason, Channel channel) {
    Check.present(closeCounts.get(reason), "missing counter for the close reason").increment();
    LOG.atLevel(reason.isWarning ? Level.WARN : Level.DEBUG)
        .log("closing connection from {}: {}", channel.remoteAddress(), reason.text);
  }

  /**
   * Closes a connection immediately, bypassing the HTTP/2 handler, which would first send GOAWAY
   * and wait forever if the client is not reading.
   */
  static void close(Channel channel) {
    NettyChannel.closeNow(channel);
  }

  /**
   * Closes a connection that sends no request in time, such as one that never finishes its headers.
   * Also closes one that has sent no request by shutdown, because Vert.x would wait for it as if it
   * had an open call.
   */
  private final class FirstRequestTimeout extends ConnectionTimer {

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      schedule(context, TimeUnit.SECONDS.toNanos(Limits.FIRST_REQUEST_SECONDS));
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (NettyChannel.isShutdown(event)) {
        ClientConnections.close(context.channel());
      } else {
        context.fireUserEventTriggered(event);
      }
    }

    @Override
    void onTimeout(ChannelHandlerContext context) {
      recordClose(Reason.NO_REQUEST, context.channel());
      ClientConnections.close(context.channel());
    }
  }
}
