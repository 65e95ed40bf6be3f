package io.mooring.net.http;

import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.base.OpenFiles;
import io.mooring.base.Resources;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Margin;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.eventloop.Holder;
import io.mooring.net.grpc.Holders;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The client connections of a member: how many there may be, and which ones the server ends.
 *
 * <pre>
 *   accepted       {@link #admit} counts it in its client's share, or closes it
 *   first request  must come within 10 s; then one of these follows
 *   HTTP/2         {@link Http2Guard} against floods of frames, {@link Keepalive} against clients
 *                  that have vanished
 *   HTTP/1.1       {@link IdleHttpTimeout}, and {@link Http1Shutdown} when the member stops
 * </pre>
 *
 * Any thread, except where noted.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class ClientConnections {

  private static final Logger LOG = LoggerFactory.getLogger(ClientConnections.class);

  /** Of the spare descriptors, what other clients may use beside one that has all connections. */
  private static final int SPARE_CONNECTIONS = Limits.RESERVED_FILES / 2;

  /** Heap that an open call takes. */
  static final int STREAM_BYTES = 6 << 10;

  private static final String FIRST_REQUEST = "first-request";

  private final Settings settings;
  private final AtomicInteger open = new AtomicInteger();
  private final Set<Channel> channels = ConcurrentHashMap.newKeySet();

  /** All listening sockets of the member, including those for peers and metrics. */
  private final ChannelGroup listeners = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE);

  private final Map<Reason, LongAdder> ended = new EnumMap<>(Reason.class);

  private volatile int maxConnections;
  private volatile long maxDescriptors = Long.MAX_VALUE;

  /** Replaced when the member has its ledger, which is before it listens. */
  private volatile ClientShares shares =
      new ClientShares(new MemoryLedger(Resources.PROCESS.heapBytes()), this::maxConnections);

  private volatile boolean listening;

  /** Ports of the client listeners; connections to other ports are not counted. */
  private volatile Set<Integer> ports = Set.of();

  /**
   * Settings of client connections. Durations are in nanoseconds.
   *
   * @param maxConnections connections that may be open, 1 or more. Beside a client that holds many
   *     of them, others may exceed it by an eleventh of what that one holds
   * @param minPingNs clients may not ping more often; 0 for 5 minutes, as in gRPC
   * @param pingIntervalNs the server pings a client from which nothing has come for this time; 0
   *     for never
   * @param pingTimeoutNs the connection closes if no answer to a ping comes within this time
   */
  public record Settings(
      int maxConnections, long minPingNs, long pingIntervalNs, long pingTimeoutNs) {

    /** The default limits, and etcd's defaults for pings. */
    public static final Settings DEFAULT =
        new Settings(
            Limits.CONNECTIONS,
            TimeUnit.SECONDS.toNanos(5),
            TimeUnit.HOURS.toNanos(2),
            TimeUnit.SECONDS.toNanos(20));
  }

  /** Why the server has ended or refused a connection. */
  public enum Reason {
    TOO_MANY("too many connections", true),
    NO_REQUEST("no request received", false),
    IDLE("idle timeout", false),
    VANISHED("the client did not respond to pings", false),
    PINGS("the client sent too many pings", true),
    CANCELS("the client canceled too many pending requests", true),
    MALFORMED("the client sent too many malformed frames", true),
    CONTROL_FRAMES("the client sent too many control frames", true);

    private final String text;
    private final boolean abuse;

    Reason(String text, boolean abuse) {
      this.text = text;
      this.abuse = abuse;
    }

    /** The value of the metric's label. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Creates the table of a member without connections. */
  public ClientConnections(Settings settings) {
    this.settings = settings;
    this.maxConnections = settings.maxConnections();
    for (Reason reason : Reason.values()) {
      ended.put(reason, new LongAdder());
    }
  }

  /** Returns how many connections may be open. */
  public int maxConnections() {
    return maxConnections;
  }

  /**
   * Lowers the limit of the settings to what the operating system permits. Called before the client
   * ports are bound, when all event loops have their descriptors.
   *
   * @param reservedFiles what parts of the member may open, beyond {@link Limits#RESERVED_FILES}
   */
  public void limitFiles(long reservedFiles) {
    long ownFiles = OpenFiles.inUse() + Limits.RESERVED_FILES + reservedFiles;
    long leftFiles = Math.max(1, OpenFiles.LIMIT - ownFiles);
    maxDescriptors = leftFiles + SPARE_CONNECTIONS;
    if (leftFiles < maxConnections) {
      maxConnections = (int) leftFiles;
      LOG.info(
          "limiting client connections to {} because of the open file limit (ulimit -n); the member"
              + " reserves {} files for itself",
          maxConnections,
          ownFiles);
    }
  }

  /** Counts connections and calls in these shares. Called before the client ports are bound. */
  public void countIn(ClientShares ofMember) {
    shares = ofMember;
  }

  /** Counts and limits the connections to these ports from now on. */
  public void guard(List<Integer> clientPorts) {
    ports = Set.copyOf(clientPorts);
  }

  /** Whether all client ports accept connections: not during the start, nor once a stop begins. */
  public boolean listening() {
    return listening;
  }

  void setListening(boolean value) {
    listening = value;
  }

  void bound(Channel listener) {
    listeners.add(listener);
  }

  /** Closes the listening sockets of the client ports, and leaves their connections open. */
  Future<Void> closeListeners() {
    listening = false;
    Promise<Void> closed = Promise.promise();
    listeners
        .close(listener -> ports.contains(portOf(listener.localAddress())))
        .addListener(done -> closed.complete());
    return closed.future();
  }

  /** Connections to the client ports that are open now. */
  public int open() {
    return open.get();
  }

  /** Open calls of all clients; a connection may count for some that have just ended. */
  public int streams() {
    return (int) (shares.ledger().usedBytes(MemoryUse.CALLS) / STREAM_BYTES);
  }

  /** Reserves memory for a call; false when its client gets no more. */
  boolean tryAcquireStream(Channel channel, Margin margin) {
    Holder holder = Holders.of(channel);
    if (holder.tryAcquire(shares.ledger().account(MemoryUse.CALLS), STREAM_BYTES, margin)) {
      return true;
    }
    holder.refused(BackPressure.Reason.CALLS);
    return false;
  }

  void releaseStreams(Channel channel, int count) {
    MemoryAccount memory = shares.ledger().account(MemoryUse.CALLS);
    Holders.of(channel).release(memory, (long) count * STREAM_BYTES);
  }

  /** Passes on how many connections the server has ended for each reason. */
  public void forEachReason(BiConsumer<Reason, Long> visitor) {
    ended.forEach((reason, count) -> visitor.accept(reason, count.sum()));
  }

  /**
   * Decides about a connection that was just accepted. Nothing has read from it yet, so a refused
   * one costs almost nothing.
   *
   * @return false if the connection was closed
   */
  boolean admit(Channel accepted) {
    if (!isOfClient(accepted)) {
      return true;
    }
    Holder holder =
        accepted.remoteAddress() instanceof InetSocketAddress from
            ? shares.connect(NetUtil.toAddressString(from.getAddress()), from.getPort())
            : shares.connect("", 0);
    MemoryAccount memory = shares.ledger().account(MemoryUse.CONNECTIONS);
    if (!tryAcquire(holder, memory)) {
      holder.refused(BackPressure.Reason.CONNECTIONS);
      ended(Reason.TOO_MANY, accepted);
      accepted.unsafe().closeForcibly();
      return false;
    }
    Holders.attach(accepted, holder);
    open.incrementAndGet();
    channels.add(accepted);
    accepted
        .closeFuture()
        .addListener(
            closed -> {
              channels.remove(accepted);
              holder.release(memory, ClientShares.CONNECTION_BYTES);
              holder.release(Resource.CONNECTIONS);
              open.decrementAndGet();
            });
    accepted.pipeline().addFirst(FIRST_REQUEST, new FirstRequestTimeout());
    return true;
  }

  /** Returns whether a listener for clients has accepted a connection. */
  boolean isOfClient(Channel accepted) {
    return ports.contains(portOf(accepted.parent().localAddress()));
  }

  /** Acquires a place and memory for a connection; nothing unless it gets both. */
  private boolean tryAcquire(Holder holder, MemoryAccount memory) {
    if (open.get() >= maxDescriptors || !holder.tryAcquire(Resource.CONNECTIONS)) {
      return false;
    }
    if (!holder.tryAcquire(memory, ClientShares.CONNECTION_BYTES)) {
      holder.release(Resource.CONNECTIONS);
      return false;
    }
    return true;
  }

  /** Closes the open connections without a word to their clients, each in a task of its loop. */
  public void closeAll() {
    forEach(ClientConnections::close);
  }

  /** Visits the open connections, except those that were accepted too recently to have a loop. */
  public void forEach(Consumer<Channel> visitor) {
    channels.stream().filter(Channel::isRegistered).forEach(visitor);
  }

  private static int portOf(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress internet ? internet.getPort() : 0;
  }

  /** Adds the handlers that protect the member from an HTTP/1.1 connection. Called on its loop. */
  void guardHttp1(Channel channel) {
    endFirstRequestTimeout(channel);
    NettyChannel.addBeforeVertx(channel, new IdleHttpTimeout(this), new Http1Shutdown());
  }

  /** Adds the keepalive to a connection that {@code http2} has taken over. Called on its loop. */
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

  /** Counts a connection that the server ends, and logs it if the client is to blame. */
  void ended(Reason reason, Channel channel) {
    Check.present(ended.get(reason), "a reason without a count").increment();
    LOG.atLevel(reason.abuse ? Level.WARN : Level.DEBUG)
        .log("closing connection from {}: {}", channel.remoteAddress(), reason.text);
  }

  /**
   * Closes a connection immediately. The HTTP/2 handler would first send a GOAWAY frame, and wait
   * for ever if the client does not read.
   */
  static void close(Channel channel) {
    NettyChannel.closeNow(channel);
  }

  /**
   * Closes a connection that has sent no request in time, such as one with endless headers, or none
   * until the member stops. Vert.x would wait for it as for an open call.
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
    void expired(ChannelHandlerContext context) {
      ended(Reason.NO_REQUEST, context.channel());
      ClientConnections.close(context.channel());
    }
  }
}
