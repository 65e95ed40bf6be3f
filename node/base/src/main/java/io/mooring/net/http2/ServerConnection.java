package io.mooring.net.http2;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_WINDOW_SIZE;
import static io.netty.handler.codec.http2.Http2Error.ENHANCE_YOUR_CALM;
import static io.netty.handler.codec.http2.Http2Error.FLOW_CONTROL_ERROR;
import static io.netty.handler.codec.http2.Http2Error.INTERNAL_ERROR;
import static io.netty.handler.codec.http2.Http2Error.NO_ERROR;
import static io.netty.handler.codec.http2.Http2Error.PROTOCOL_ERROR;
import static io.netty.handler.codec.http2.Http2Error.REFUSED_STREAM;
import static io.netty.handler.codec.http2.Http2Error.STREAM_CLOSED;
import static io.netty.handler.codec.http2.Http2Exception.connectionError;

import io.mooring.base.Limits;
import io.mooring.base.ParseFailure;
import io.mooring.net.http2.ConnectionGuard.Event;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import it.unimi.dsi.fastutil.objects.ObjectLinkedOpenHashSet;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server side of an HTTP/2 connection, after both sides have sent their initial settings. It
 * opens a {@link ServerStream} for each request, and flushes the frames of all streams together
 * after the current event loop task.
 *
 * <p>Streams with queued data are served round-robin, one frame at a time, so a small response can
 * overtake a large one. Priorities are ignored, as RFC 9113 allows.
 *
 * <pre>
 *   OPEN        until shutDown is called, or a backlog skips to DRAINING
 *   ANNOUNCED   the first GOAWAY is sent; streams already in flight are still accepted
 *   DRAINING    the client has seen it; a second GOAWAY identifies the last stream
 *   LINGERING   all streams have closed; reading continues until the client has read everything
 *   CLOSED      also after an error, when the client disconnects, or 7 s after OPEN ended
 * </pre>
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class ServerConnection extends ByteToMessageDecoder {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);

  /** Streams still open this long after {@link #shutDown} are aborted, as in etcd. */
  public static final long SHUTDOWN_SECONDS = 7;

  /** Maximum time between the two GOAWAY frames of a shutdown, as in gRPC. */
  private static final long ANNOUNCEMENT_SECONDS = 5;

  /** Time allowed for the client to read the error before its connection is closed. */
  private static final long ERROR_LINGER_SECONDS = 1;

  /** Frames are flushed to the socket once this many bytes have accumulated. */
  private static final int FLUSH_THRESHOLD_BYTES = 96 << 10;

  /** Maximum queued frames sent per task, after which the event loop serves other connections. */
  private static final int MAX_FRAMES_PER_TASK = 128;

  /**
   * Maximum acknowledgments and resets queued for a client that keeps sending but does not read.
   */
  private static final int MAX_UNREAD_CONTROL_FRAMES = 10_000;

  private static final HeaderBlock HEADERS_TOO_LARGE = HeaderBlock.of(":status", "431");

  /**
   * The settings that both sides have advertised so far.
   *
   * @param maxStreams the maximum number of streams that the client may have open
   * @param receiveWindowBytes the server's initial stream window, at most 65,535
   * @param connectionWindowBytes the server's connection window
   * @param sendWindowBytes the client's initial stream window
   */
  public record Settings(
      int maxStreams, int receiveWindowBytes, int connectionWindowBytes, int sendWindowBytes) {}

  private enum State {
    OPEN,
    ANNOUNCED,
    DRAINING,
    LINGERING,
    CLOSED
  }

  private final Channel channel;
  private final Settings settings;
  private final ConnectionGuard guard;
  private final BiConsumer<ServerStream, Http2Headers> requestHandler;
  private final DefaultHttp2FrameReader reader =
      new DefaultHttp2FrameReader(new HeadersCache(Limits.HEADERS_BYTES));
  private final Receiver receiver = new Receiver();
  private final FrameWriter frames;
  private final Runnable sendTask = this::send;
  private final ReceiveWindow receiveWindow;
  private final DeliveryCheck delivery;
  private final BacklogDetector backlog;
  private final BandwidthProbe probe = new BandwidthProbe();
  private final Map<Integer, ServerStream> streams = new HashMap<>();

  /** Streams with frames to send, in round-robin order. */
  private final ObjectLinkedOpenHashSet<ServerStream> ready = new ObjectLinkedOpenHashSet<>(2);

  /** Streams blocked on the connection's send window. They go first when it reopens. */
  private final ObjectLinkedOpenHashSet<ServerStream> windowBlocked =
      new ObjectLinkedOpenHashSet<>(2);

  @SuppressWarnings("NullAway.Init") // set by handlerAdded
  private ChannelHandlerContext context;

  private State state = State.OPEN;
  private int lastStreamId;

  /** The last accepted stream, which is reported in GOAWAY frames. */
  private int lastAcceptedId;

  private long sendWindow = DEFAULT_WINDOW_SIZE;
  private int initialSendWindow;
  private int unreadControlFrames;
  private boolean sendScheduled;
  private boolean respondedSincePing;

  /**
   * Creates the handler, which the caller must add to the channel's pipeline.
   *
   * @param requestHandler receives each new stream and its headers, which always include a method
   *     and a path
   */
  public ServerConnection(
      Channel channel,
      Settings settings,
      ConnectionGuard guard,
      BiConsumer<ServerStream, Http2Headers> requestHandler) {
    this.channel = channel;
    this.settings = settings;
    this.guard = guard;
    this.receiveWindow = new ReceiveWindow(settings.connectionWindowBytes());
    this.requestHandler = requestHandler;
    this.delivery = new DeliveryCheck(channel.eventLoop());
    this.backlog = new BacklogDetector(channel.eventLoop().ticker());
    this.frames = new FrameWriter(channel.alloc(), this::scheduleSend);
    this.initialSendWindow = settings.sendWindowBytes();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  // Receiving

  @Override
  protected void decode(ChannelHandlerContext unused, ByteBuf in, List<Object> none) {
    try {
      if (state != State.CLOSED) {
        readFrames(in);
      }
    } catch (Http2Exception e) {
      // Netty attaches a cause when it rejects a header, and then quotes the header.
      String reason =
          e.getCause() == null ? String.valueOf(e.getMessage()) : ParseFailure.describe(e);
      LOG.debug("HTTP/2 protocol error from {}: {}", channel.remoteAddress(), reason);
      fail(e.error().code(), reason);
    } catch (RuntimeException e) {
      failUnexpectedly(e);
    }
    if (state == State.CLOSED) {
      in.skipBytes(in.readableBytes());
    }
  }

  private void readFrames(ByteBuf in) throws Http2Exception {
    try {
      reader.readFrame(context, in, receiver);
    } catch (Http2Exception.StreamException e) {
      reader.close(); // discards the failed header block; the reader remains usable
      int id = e.streamId();
      if (id > lastStreamId && id % 2 == 1) {
        lastStreamId = id; // its headers were malformed, but its data may still arrive
        if (e instanceof Http2Exception.HeaderListSizeException) {
          controlFrameWriter().writeHeaders(id, HEADERS_TOO_LARGE, true);
        }
      }
      resetMalformed(id, e.error());
    }
    if (unreadControlFrames > MAX_UNREAD_CONTROL_FRAMES) {
      throw connectionError(ENHANCE_YOUR_CALM, "the client is not reading responses");
    }
  }

  private void resetMalformed(int id, Http2Error error) throws Http2Exception {
    guard.count(Event.MALFORMED_STREAM);
    controlFrameWriter().writeReset(id, error.code());
    ServerStream stream = streams.get(id);
    if (stream != null) {
      stream.abort();
    }
  }

  /** Returns how much a client may send on a new stream before the server reads from it. */
  public int streamWindowBytes() {
    return settings.receiveWindowBytes();
  }

  /** Records that one of this connection's requests was rejected because of overload. */
  public void onOverloadRejection() {
    backlog.onOverloadRejection();
  }

  /** Extends the connection's receive window, or shrinks it if {@code bytes} is negative. */
  public void extendWindow(int bytes) {
    int update = receiveWindow.credit(bytes);
    if (update > 0 && state != State.CLOSED) {
      controlFrameWriter().writeWindowUpdate(0, update);
    }
  }

  /** Handles the frames that Netty has parsed. */
  private final class Receiver implements Http2FrameListener {
    @Override
    public void onHeadersRead(
        ChannelHandlerContext unused, int id, Http2Headers headers, int padding, boolean last)
        throws Http2Exception {
      if (id <= lastStreamId || id % 2 == 0) {
        onTrailers(id, headers, last);
        return;
      }
      lastStreamId = id;
      if (state == State.OPEN && backlog.onRequest()) {
        drainBacklog();
      }
      if (headers.method() == null || headers.path() == null) {
        resetMalformed(id, PROTOCOL_ERROR);
      } else if ((state != State.OPEN && state != State.ANNOUNCED)
          || streams.size() >= settings.maxStreams()
          || !guard.admitStream(headers.path(), streams.size())) {
        controlFrameWriter().writeReset(id, REFUSED_STREAM.code());
      } else {
        open(id, headers, last);
      }
    }

    @Override
    public void onHeadersRead(
        ChannelHandlerContext unused,
        int id,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean last)
        throws Http2Exception {
      onHeadersRead(unused, id, headers, padding, last);
    }

    private void open(int id, Http2Headers headers, boolean last) {
      lastAcceptedId = id;
      ServerStream stream =
          new ServerStream(ServerConnection.this, id, settings.receiveWindowBytes());
      streams.put(id, stream);
      if (last) {
        stream.endRequest();
      }
      requestHandler.accept(stream, headers);
      if (last) {
        stream.deliver(Unpooled.EMPTY_BUFFER);
      }
    }

    /** Trailers end a request. Their fields are ignored, because no service uses them. */
    private void onTrailers(int id, Http2Headers headers, boolean last) throws Http2Exception {
      ServerStream stream = streams.get(id);
      if (stream == null && headers.method() != null) {
        throw connectionError(PROTOCOL_ERROR, "a request cannot begin on stream %s", id);
      } else if (stream == null) {
        guard.count(Event.CONTROL_FRAME);
        if (isIdle(id)) {
          throw connectionError(PROTOCOL_ERROR, "stream %s does not exist", id);
        }
      } else if (stream.requestEnded()) {
        resetMalformed(id, STREAM_CLOSED);
      } else if (!last || headers.method() != null) {
        resetMalformed(id, PROTOCOL_ERROR);
      } else {
        stream.endRequest();
        stream.deliver(Unpooled.EMPTY_BUFFER);
      }
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext unused, int id, ByteBuf data, int padding, boolean last)
        throws Http2Exception {
      int bytes = data.readableBytes() + padding;
      if (receiveWindow.debit(bytes) < 0) {
        throw connectionError(FLOW_CONTROL_ERROR, "connection flow-control window exceeded");
      }
      if (!last && !data.isReadable()) {
        guard.count(Event.CONTROL_FRAME);
      }
      ServerStream stream = streams.get(id);
      if (stream == null) {
        guard.count(Event.FLOW_CONTROL_FRAME);
        extendWindow(bytes);
      } else if (stream.debitReceiveWindow(bytes)
          < settings.receiveWindowBytes() - DEFAULT_WINDOW_SIZE) {
        // A client uses the default window until it has read the server's settings.
        resetMalformed(id, FLOW_CONTROL_ERROR);
      } else if (stream.requestEnded()) {
        resetMalformed(id, STREAM_CLOSED);
      } else {
        if (last) {
          stream.endRequest();
        }
        stream.markConsumed(padding); // also sends any window update that is now due
        stream.deliver(data);
      }
      return bytes;
    }

    /**
     * Returns whether the stream is idle, meaning that the client has not opened it. RFC 9113
     * forbids data, resets and window updates on an idle stream, but gRPC's C core resets a call
     * that is canceled before its headers are sent. Like grpc-go, we ignore these frames, as we do
     * on a closed stream.
     */
    private boolean isIdle(int id) {
      return id > lastStreamId || id % 2 == 0;
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext unused, int id, long errorCode)
        throws Http2Exception {
      ServerStream stream = streams.get(id);
      if (stream == null ? isIdle(id) : !stream.responseStarted()) {
        guard.count(Event.UNANSWERED_CANCEL);
      } else if (stream == null && errorCode == Http2Error.CANCEL.code()) {
        backlog.onCancelAfterResponse();
      }
      if (stream != null) {
        stream.abort();
      }
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext unused, int id, int bytes)
        throws Http2Exception {
      guard.count(Event.FLOW_CONTROL_FRAME);
      respondedSincePing = true; // the client is still reading data that was sent earlier
      if (id == 0) {
        sendWindow += bytes;
        if (sendWindow > Integer.MAX_VALUE) {
          throw connectionError(FLOW_CONTROL_ERROR, "connection flow-control window overflow");
        }
        scheduleSend();
        return;
      }
      ServerStream stream = streams.get(id);
      if (stream != null && stream.extendSendWindow(bytes) > Integer.MAX_VALUE) {
        resetMalformed(id, FLOW_CONTROL_ERROR);
      }
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext unused, Http2Settings changed)
        throws Http2Exception {
      guard.count(Event.CONTROL_FRAME);
      Integer windowBytes = changed.initialWindowSize();
      if (windowBytes != null) {
        initialSendWindow = windowBytes;
        for (ServerStream stream : streams.values()) {
          if (stream.extendSendWindow(0) > Integer.MAX_VALUE) {
            throw connectionError(FLOW_CONTROL_ERROR, "stream flow-control window overflow");
          }
        }
      }
      controlFrameWriter().writeSettingsAck();
    }

    @Override
    public void onPingRead(ChannelHandlerContext unused, long data) throws Http2Exception {
      // As in etcd, acknowledge even a ping that causes the connection to be closed.
      if (!probe.shouldDelayAck(data)) {
        controlFrameWriter().writePing(data, true);
      }
      guard.onPing(!streams.isEmpty(), respondedSincePing);
      respondedSincePing = false;
    }

    @Override
    public void onPushPromiseRead(
        ChannelHandlerContext unused, int id, int promisedId, Http2Headers headers, int padding)
        throws Http2Exception {
      throw connectionError(PROTOCOL_ERROR, "a client cannot push");
    }

    @Override
    public void onPingAckRead(ChannelHandlerContext unused, long data) throws Http2Exception {
      guard.count(Event.CONTROL_FRAME);
      delivery.onPingAck(data);
    }

    // The other frames have no effect.

    @Override
    public void onSettingsAckRead(ChannelHandlerContext unused) throws Http2Exception {
      guard.count(Event.CONTROL_FRAME);
    }

    @Override
    public void onPriorityRead(
        ChannelHandlerContext unused, int id, int dependency, short weight, boolean exclusive)
        throws Http2Exception {
      guard.count(Event.CONTROL_FRAME);
    }

    @Override
    public void onGoAwayRead(ChannelHandlerContext unused, int id, long errorCode, ByteBuf text)
        throws Http2Exception {
      guard.count(Event.CONTROL_FRAME);
    }

    @Override
    public void onUnknownFrame(
        ChannelHandlerContext unused, byte type, int id, Http2Flags flags, ByteBuf payload)
        throws Http2Exception {
      guard.count(Event.CONTROL_FRAME);
    }
  }

  // Sending

  /** Sends a keepalive ping. */
  public void ping() {
    controlFrameWriter().writePing(0, false);
  }

  public Channel channel() {
    return channel;
  }

  /** Returns the client's IP address, or an empty string for a Unix socket. */
  public String clientAddress() {
    return channel.remoteAddress() instanceof InetSocketAddress from
        ? NetUtil.toAddressString(from.getAddress())
        : "";
  }

  /**
   * Returns whether the socket can accept more data, after flushing if enough frames have
   * accumulated.
   */
  boolean writable() {
    if (frames.size() >= FLUSH_THRESHOLD_BYTES) {
      writeFrames();
    }
    return channel.isWritable();
  }

  long sendWindow() {
    return sendWindow;
  }

  int initialSendWindow() {
    return initialSendWindow;
  }

  void writeHeadersFrame(int id, HeaderBlock block, boolean last) {
    respondedSincePing = true;
    frames.writeHeaders(id, block, last);
  }

  ByteBuf beginDataFrame(int id, int length, boolean last) {
    respondedSincePing = true;
    sendWindow -= length;
    if (probe.shouldAckBefore(length)) {
      frames.writePing(BandwidthProbe.PAYLOAD, true);
    }
    return frames.beginData(id, length, last);
  }

  /**
   * Returns the writer for a single frame that must be queued even if the socket is not writable.
   */
  FrameWriter controlFrameWriter() {
    if (!channel.isWritable()) {
      unreadControlFrames++;
    }
    return frames;
  }

  void markReady(ServerStream stream) {
    if (!windowBlocked.contains(stream)) {
      ready.add(stream);
      scheduleSend();
    }
  }

  void awaitWindow(ServerStream stream) {
    windowBlocked.add(stream);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext unused) {
    if (channel.isWritable()) {
      unreadControlFrames = 0;
      scheduleSend();
    }
    context.fireChannelWritabilityChanged();
  }

  private void scheduleSend() {
    if (!sendScheduled) {
      sendScheduled = true;
      context.executor().execute(sendTask);
    }
  }

  private void send() {
    try {
      for (int i = 0; i < MAX_FRAMES_PER_TASK && !sendQueue().isEmpty() && writable(); i++) {
        sendQueue().removeFirst().sendNextFrame();
      }
    } catch (RuntimeException e) {
      failUnexpectedly(e);
    }
    // While the socket is full, keep appending to one buffer; separate writes would each retain
    // their own.
    if (channel.isWritable() || state != State.OPEN) {
      writeFrames();
    }
    sendScheduled = channel.isWritable() && (frames.size() > 0 || !sendQueue().isEmpty());
    if (sendScheduled) {
      // Unlike a plain task, a scheduled one lets the event loop read from its sockets first.
      context.executor().schedule(sendTask, 0, TimeUnit.NANOSECONDS);
    } else if (state == State.DRAINING && streams.isEmpty()) {
      state = State.LINGERING;
      delivery.begin(frames, Long.MAX_VALUE, this::closeWhenWritten);
    }
  }

  private ObjectLinkedOpenHashSet<ServerStream> sendQueue() {
    return sendWindow > 0 && !windowBlocked.isEmpty() ? windowBlocked : ready;
  }

  private void writeFrames() {
    ByteBuf collected = frames.take();
    if (collected != null && state != State.CLOSED) {
      delivery.onWritten(collected.readableBytes());
      context.writeAndFlush(collected, context.voidPromise());
    } else {
      ReferenceCountUtil.release(collected);
    }
  }

  // Closing

  void remove(ServerStream stream, int unconsumedBytes) {
    streams.remove(stream.id());
    if (stream.hasQueuedFrames()) {
      ready.remove(stream);
      windowBlocked.remove(stream);
    }
    guard.onStreamClosed(streams.size());
    extendWindow(unconsumedBytes);
    if (state == State.DRAINING) {
      scheduleSend();
    }
  }

  /**
   * Starts a graceful shutdown: sends GOAWAY, and closes the connection once the client has read
   * all responses.
   */
  public void shutDown() {
    if (state == State.OPEN) {
      state = State.ANNOUNCED;
      frames.writeGoAway(Integer.MAX_VALUE, NO_ERROR.code(), "");
      delivery.begin(frames, TimeUnit.SECONDS.toNanos(ANNOUNCEMENT_SECONDS), this::drain);
      scheduleSend();
      closeAfter(SHUTDOWN_SECONDS);
    }
  }

  /**
   * Moves the client to a new connection, and refuses the requests that wait to be read. Accepted
   * calls must finish first: a proxy may report an aborted one as refused, and its client would
   * then repeat a write.
   */
  private void drainBacklog() {
    guard.onBacklog();
    drain();
    closeAfter(SHUTDOWN_SECONDS);
  }

  private void drain() {
    state = State.DRAINING;
    frames.writeGoAway(lastAcceptedId, NO_ERROR.code(), "");
    scheduleSend();
  }

  /** Aborts all streams and closes the connection with an HTTP/2 error code. */
  public void fail(long errorCode, String reason) {
    if (state != State.CLOSED) {
      frames.writeGoAway(lastAcceptedId, errorCode, reason);
      writeFrames();
      closeWhenWritten();
      closeAfter(ERROR_LINGER_SECONDS);
      abortStreams();
    }
  }

  private void failUnexpectedly(RuntimeException bug) {
    LOG.error("connection from {} failed unexpectedly", channel.remoteAddress(), bug);
    fail(INTERNAL_ERROR.code(), "internal error");
  }

  private void closeWhenWritten() {
    state = State.CLOSED;
    delivery.cancel();
    context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(written -> context.close());
  }

  private void closeAfter(long seconds) {
    Future<?> timer = schedule(() -> context.close(), seconds);
    channel.closeFuture().addListener(closed -> timer.cancel(false));
  }

  Future<?> schedule(Runnable task, long delaySeconds) {
    return context.executor().schedule(task, delaySeconds, TimeUnit.SECONDS);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext unused, Throwable cause) {
    LOG.debug("client connection failed: {}", ParseFailure.describeConnectionFailure(cause));
    context.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext unused) throws Exception {
    state = State.CLOSED;
    delivery.cancel();
    abortStreams();
    reader.close();
    super.channelInactive(context);
  }

  private void abortStreams() {
    List.copyOf(streams.values()).forEach(ServerStream::abort);
  }
}
