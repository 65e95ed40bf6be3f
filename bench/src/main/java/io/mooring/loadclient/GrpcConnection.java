package io.mooring.loadclient;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.collection.IntObjectHashMap;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/2 connection that multiplexes gRPC calls.
 *
 * <p>Requests accumulate in one buffer, which is written when the event loop has finished reading,
 * or on {@link #flush}. A batch of responses and the requests that they trigger therefore cost two
 * system calls. Requests that exceed the server's flow-control window are queued in order.
 */
@SuppressWarnings({
  "FutureReturnValueIgnored",
  "ReferenceEquality"
}) // Netty futures; calls use identity
public final class GrpcConnection extends ByteToMessageDecoder {

  private static final long GRPC_GO_PING_PAYLOAD = 0x02041010_090e0707L;

  private static final int SETTING_TABLE_SIZE = 1;
  private static final int SETTING_INITIAL_WINDOW = 4;
  private static final int CANCEL = 8;

  private static final int FRAME_HEADER_BYTES = 9;
  private static final int GRPC_PREFIX_BYTES = 5;
  private static final int MAX_FRAME_BYTES = 16_384;
  private static final int DEFAULT_WINDOW_BYTES = 65_535;

  /** This client's receive window, which is large enough never to delay responses. */
  private static final int RECEIVE_WINDOW_BYTES = 1 << 30;

  private static final int OUT_BYTES = 64 << 10;

  /** Buffer size for a low-traffic connection, of which there may be tens of thousands. */
  private static final int SMALL_OUT_BYTES = 512;

  private static final byte[] PREFACE =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII);

  private final String authority;
  private final boolean tls;
  private @Nullable String token;
  private final Runnable onOpen;
  private final HpackCodec hpack = new HpackCodec();
  private final IntObjectHashMap<Call> calls = new IntObjectHashMap<>();
  private final ArrayDeque<BlockedBody> blockedBodies = new ArrayDeque<>();

  private @Nullable ChannelHandlerContext context;
  private ByteBuf out = Unpooled.EMPTY_BUFFER;
  private int nextStream = 1;
  private long sendWindow = DEFAULT_WINDOW_BYTES;
  private int initialSendWindow = DEFAULT_WINDOW_BYTES;
  private long unacknowledgedBytes;
  private boolean reading;
  private boolean pingsAfterData;
  private boolean pingOutstanding;
  private @Nullable String failureReason;

  // The partially received DATA frame. If there is none, missingDataBytes is 0.
  private int missingDataBytes;
  private int dataFlags;
  private int dataStream;

  /** A request body, or its remainder, that is blocked by flow control. */
  private record BlockedBody(Call call, ByteBuf body, boolean last) {}

  /** One gRPC call. It is usable until {@link ResponseListener#onEnd} has been called. */
  public final class Call {
    private final int stream;
    private final ResponseListener listener;
    private long sendWindow = initialSendWindow;
    private long unacknowledgedBytes;
    private @Nullable ByteBuf partial;
    private int grpcStatus = -1;
    private int httpStatus;
    private String reason = "";

    private Call(int stream, ResponseListener listener) {
      this.stream = stream;
      this.listener = listener;
    }

    /**
     * Sends one message.
     *
     * @param message the encoded protobuf message, which is copied
     * @param last whether to half-close the stream after this message
     */
    public void send(ByteBuf message, boolean last) {
      if (failureReason == null && calls.get(stream) == this) {
        sendBody(this, message, last);
      }
    }

    /**
     * Cancels the call immediately, like a client that needs no more responses. No callback
     * follows.
     */
    public void cancel() {
      if (calls.remove(stream) != null && failureReason == null) {
        writeFrameHeader(4, Http2FrameTypes.RST_STREAM, 0, stream);
        out.writeInt(CANCEL);
        release();
      }
    }

    private void release() {
      if (partial != null) {
        partial.release();
        partial = null;
      }
    }
  }

  /**
   * Creates the channel handler.
   *
   * @param token the authentication token, or null
   * @param onOpen runs once calls can be made
   */
  GrpcConnection(Endpoint server, @Nullable String token, Runnable onOpen) {
    this.authority = server.host() + ":" + server.port();
    this.tls = server.tls();
    this.token = token;
    this.onOpen = onOpen;
    setCumulator(MERGE_CUMULATOR);
  }

  /** Returns why the connection was lost, or null if it has not been. */
  public @Nullable String failureReason() {
    return failureReason;
  }

  /**
   * Makes the connection respond to data with a window update and a ping, unless a ping is
   * outstanding. This imitates grpc-go's bandwidth estimation, which costs the server an extra
   * wakeup for each unbatched response.
   */
  public void pingAfterData() {
    pingsAfterData = true;
  }

  /** Sends this timeout with every call. Must be set before the first call. */
  public void setTimeout(int seconds) {
    hpack.timeoutSeconds = seconds;
  }

  /** Sends this token with later calls. */
  void setToken(@Nullable String newToken) {
    token = newToken;
    hpack.clearRequestCache();
  }

  /** Opens a call without sending a message. */
  public Call open(String path, ResponseListener listener) {
    Call call = new Call(nextStream, listener);
    nextStream += 2;
    @Nullable String failure = failureReason;
    if (failure != null) {
      listener.onEnd(ResponseListener.UNAVAILABLE, failure);
      return call;
    }
    calls.put(call.stream, call);
    int start = out.writerIndex();
    writeFrameHeader(0, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, call.stream);
    hpack.write(out, path, authority, tls, token);
    out.setMedium(start, out.writerIndex() - start - FRAME_HEADER_BYTES);
    return call;
  }

  /** Starts a call with a single request. */
  public Call call(String path, ByteBuf request, ResponseListener listener) {
    Call call = open(path, listener);
    call.send(request, true);
    return call;
  }

  /**
   * Writes the buffered requests. Callbacks need not call this method for their own connection,
   * which flushes after each read.
   */
  public void flush() {
    if (!reading && context != null && failureReason == null && out.isReadable()) {
      ByteBuf full = out;
      boolean small = full.readableBytes() <= SMALL_OUT_BYTES;
      out = context.alloc().directBuffer(small ? SMALL_OUT_BYTES : OUT_BYTES);
      context.writeAndFlush(full, context.voidPromise());
    }
  }

  /** Closes the connection. Open calls end with {@link ResponseListener#UNAVAILABLE}. */
  public void close() {
    if (context != null) {
      context.close();
    }
  }

  private void sendBody(Call call, ByteBuf message, boolean last) {
    int length = message.readableBytes();
    int bytes = GRPC_PREFIX_BYTES + length;
    if (blockedBodies.isEmpty()
        && bytes <= MAX_FRAME_BYTES
        && bytes <= sendWindow
        && bytes <= call.sendWindow) {
      writeFrameHeader(bytes, Http2FrameTypes.DATA, last ? Http2Flags.END_STREAM : 0, call.stream);
      out.writeByte(0).writeInt(length).writeBytes(message, message.readerIndex(), length);
      sendWindow -= bytes;
      call.sendWindow -= bytes;
      return;
    }
    ByteBuf body = Unpooled.buffer(bytes);
    body.writeByte(0).writeInt(length).writeBytes(message, message.readerIndex(), length);
    blockedBodies.add(new BlockedBody(call, body, last));
    sendBlockedBodies();
  }

  private void sendBlockedBodies() {
    for (BlockedBody next = blockedBodies.peek(); next != null; next = blockedBodies.peek()) {
      Call call = next.call();
      if (calls.get(call.stream) != call) {
        blockedBodies.remove();
        continue;
      }
      long room = Math.min(MAX_FRAME_BYTES, Math.min(sendWindow, call.sendWindow));
      int bytes = (int) Math.min(room, next.body().readableBytes());
      if (bytes <= 0) {
        return;
      }
      boolean complete = bytes == next.body().readableBytes();
      writeFrameHeader(
          bytes,
          Http2FrameTypes.DATA,
          complete && next.last() ? Http2Flags.END_STREAM : 0,
          call.stream);
      out.writeBytes(next.body(), bytes);
      sendWindow -= bytes;
      call.sendWindow -= bytes;
      if (complete) {
        blockedBodies.remove();
      }
    }
  }

  private void writeFrameHeader(int length, int type, int flags, int stream) {
    out.writeMedium(length).writeByte(type).writeByte(flags).writeInt(stream);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    context = ctx;
    if (ctx.channel().isActive()) {
      start(ctx);
    }
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    if (!tls) {
      start(ctx);
    }
    ctx.fireChannelActive();
  }

  /** Sends the HTTP/2 preface. With TLS, {@link GrpcConnector} calls this after the handshake. */
  void start(ChannelHandlerContext ctx) {
    if (out != Unpooled.EMPTY_BUFFER) {
      return;
    }
    out = ctx.alloc().directBuffer(SMALL_OUT_BYTES);
    out.writeBytes(PREFACE);
    writeFrameHeader(12, Http2FrameTypes.SETTINGS, 0, 0);
    out.writeShort(SETTING_TABLE_SIZE).writeInt(0);
    out.writeShort(SETTING_INITIAL_WINDOW).writeInt(RECEIVE_WINDOW_BYTES);
    writeFrameHeader(4, Http2FrameTypes.WINDOW_UPDATE, 0, 0);
    out.writeInt(RECEIVE_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
    onOpen.run();
    flush();
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> unused)
      throws Http2Exception {
    reading = true;
    if (failureReason == null && missingDataBytes > 0) {
      readPartialData(in);
    }
    while (failureReason == null && in.readableBytes() >= FRAME_HEADER_BYTES) {
      int start = in.readerIndex();
      int length = in.getUnsignedMedium(start);
      int end = start + FRAME_HEADER_BYTES + length;
      int type = in.getUnsignedByte(start + 3);
      int flags = in.getUnsignedByte(start + 4);
      int stream = in.getInt(start + 5) & Integer.MAX_VALUE;
      if (end > in.writerIndex()) {
        if (type == Http2FrameTypes.DATA && (flags & Http2Flags.PADDED) == 0) {
          missingDataBytes = length;
          dataFlags = flags;
          dataStream = stream;
          readPartialData(in.skipBytes(FRAME_HEADER_BYTES));
        }
        return;
      }
      in.readerIndex(start + FRAME_HEADER_BYTES);
      if (type == Http2FrameTypes.HEADERS && (flags & Http2Flags.END_HEADERS) == 0) {
        end = readContinuedHeaders(in, start, end, stream, flags);
        if (end < 0) {
          in.readerIndex(start);
          return;
        }
      } else {
        onFrame(type, flags, stream, in, length);
      }
      in.readerIndex(end);
    }
    if (failureReason != null) {
      in.skipBytes(in.readableBytes());
      ctx.close();
    }
  }

  /**
   * Consumes the available part of a DATA frame. Otherwise the decoder would buffer those bytes and
   * append every later read to them, which would copy nearly all of a large response.
   */
  private void readPartialData(ByteBuf in) {
    int length = Math.min(missingDataBytes, in.readableBytes());
    int end = in.readerIndex() + length;
    missingDataBytes -= length;
    onData(missingDataBytes == 0 ? dataFlags : 0, dataStream, in, length);
    in.readerIndex(end);
  }

  /**
   * Joins a HEADERS frame with its CONTINUATION frames. Returns the index after the last one, or -1
   * if the block is incomplete.
   */
  private int readContinuedHeaders(ByteBuf in, int start, int firstEnd, int stream, int flags)
      throws Http2Exception {
    ByteBuf whole = Unpooled.buffer();
    int from = start;
    int end = firstEnd;
    while (true) {
      whole.writeBytes(in, from + FRAME_HEADER_BYTES, end - from - FRAME_HEADER_BYTES);
      if (from != start && (in.getByte(from + 4) & Http2Flags.END_HEADERS) != 0) {
        onFrame(Http2FrameTypes.HEADERS, flags, stream, whole, whole.readableBytes());
        return end;
      }
      from = end;
      if (in.writerIndex() < from + FRAME_HEADER_BYTES
          || in.writerIndex() < from + FRAME_HEADER_BYTES + in.getUnsignedMedium(from)) {
        return -1;
      }
      if (in.getUnsignedByte(from + 3) != Http2FrameTypes.CONTINUATION) {
        throw new IllegalStateException("the server sent an incomplete HTTP/2 header block");
      }
      end = from + FRAME_HEADER_BYTES + in.getUnsignedMedium(from);
    }
  }

  private void onFrame(int type, int flags, int stream, ByteBuf in, int length)
      throws Http2Exception {
    switch (type) {
      case Http2FrameTypes.DATA -> onData(flags, stream, in, length);
      case Http2FrameTypes.HEADERS -> onHeaders(flags, stream, in, length);
      case Http2FrameTypes.RST_STREAM -> {
        @Nullable Call call = calls.remove(stream);
        if (call != null) {
          end(
              call,
              ResponseListener.UNAVAILABLE,
              "the server reset the stream with code " + in.readInt());
        }
      }
      case Http2FrameTypes.SETTINGS -> {
        if ((flags & Http2Flags.ACK) == 0) {
          onSettings(in, length);
        }
      }
      case Http2FrameTypes.PING -> {
        if ((flags & Http2Flags.ACK) == 0) {
          writeFrameHeader(length, Http2FrameTypes.PING, Http2Flags.ACK, 0);
          out.writeBytes(in, in.readerIndex(), length);
        } else {
          pingOutstanding = false;
        }
      }
      case Http2FrameTypes.GO_AWAY -> fail("the server is closing the connection (GOAWAY)");
      case Http2FrameTypes.WINDOW_UPDATE -> {
        int windowDelta = in.readInt() & Integer.MAX_VALUE;
        if (stream == 0) {
          sendWindow += windowDelta;
        } else {
          @Nullable Call call = calls.get(stream);
          if (call != null) {
            call.sendWindow += windowDelta;
          }
        }
        sendBlockedBodies();
      }
      default -> {
        // Other frames, such as PRIORITY, need no action.
      }
    }
  }

  private void onSettings(ByteBuf in, int length) {
    for (int i = 0; i < length; i += 6) {
      int setting = in.readUnsignedShort();
      int value = in.readInt();
      if (setting == SETTING_INITIAL_WINDOW) {
        int windowDelta = value - initialSendWindow;
        initialSendWindow = value;
        calls.values().forEach(call -> call.sendWindow += windowDelta);
      }
    }
    writeFrameHeader(0, Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0);
    sendBlockedBodies();
  }

  private void onHeaders(int flags, int stream, ByteBuf in, int length) throws Http2Exception {
    int blockLength = length;
    if ((flags & Http2Flags.PADDED) != 0) {
      blockLength -= 1 + in.readUnsignedByte();
    }
    if ((flags & Http2Flags.PRIORITY) != 0) {
      in.skipBytes(5);
      blockLength -= 5;
    }
    HpackCodec.Outcome outcome = hpack.read(in, blockLength);
    @Nullable Call call = calls.get(stream);
    if (call == null) {
      return;
    }
    if (outcome.httpStatus() != 0) {
      call.httpStatus = outcome.httpStatus();
    }
    if (outcome.grpcStatus() >= 0) {
      call.grpcStatus = outcome.grpcStatus();
      call.reason = outcome.reason();
    }
    if ((flags & Http2Flags.END_STREAM) != 0) {
      onEndOfStream(call);
    }
  }

  private void onData(int flags, int stream, ByteBuf in, int length) {
    int bodyLength = length;
    if ((flags & Http2Flags.PADDED) != 0) {
      bodyLength -= 1 + in.readUnsignedByte();
    }
    unacknowledgedBytes += length;
    boolean shouldPing = pingsAfterData && !pingOutstanding && length > 0;
    if (shouldPing || unacknowledgedBytes > RECEIVE_WINDOW_BYTES / 4) {
      writeFrameHeader(4, Http2FrameTypes.WINDOW_UPDATE, 0, 0);
      out.writeInt((int) unacknowledgedBytes);
      unacknowledgedBytes = 0;
    }
    if (shouldPing) {
      pingOutstanding = true;
      writeFrameHeader(Long.BYTES, Http2FrameTypes.PING, 0, 0);
      out.writeLong(GRPC_GO_PING_PAYLOAD);
    }
    @Nullable Call call = calls.get(stream);
    if (call == null) {
      return;
    }
    call.unacknowledgedBytes += length;
    if (call.unacknowledgedBytes > RECEIVE_WINDOW_BYTES / 4) {
      writeFrameHeader(4, Http2FrameTypes.WINDOW_UPDATE, 0, stream);
      out.writeInt((int) call.unacknowledgedBytes);
      call.unacknowledgedBytes = 0;
    }
    deliverMessages(call, in, bodyLength);
    if ((flags & Http2Flags.END_STREAM) != 0 && calls.get(stream) == call) {
      onEndOfStream(call);
    }
  }

  /** Delivers a call's messages, reassembling any that span several frames. */
  private void deliverMessages(Call call, ByteBuf in, int length) {
    ByteBuf from = in;
    int end = in.readerIndex() + length;
    @Nullable ByteBuf partial = call.partial;
    if (partial != null) {
      partial.writeBytes(in, length);
      from = partial;
      end = partial.writerIndex();
    }
    int writerIndex = from.writerIndex();
    while (end - from.readerIndex() >= GRPC_PREFIX_BYTES) {
      int messageBytes = from.getInt(from.readerIndex() + 1);
      int messageStart = from.readerIndex() + GRPC_PREFIX_BYTES;
      if (end - messageStart < messageBytes) {
        break;
      }
      from.setIndex(messageStart, messageStart + messageBytes);
      call.listener.onMessage(from);
      boolean cancelled = calls.get(call.stream) != call;
      if (!cancelled || from == in) {
        from.setIndex(messageStart + messageBytes, writerIndex);
      }
      if (cancelled) {
        return;
      }
    }
    int rest = end - from.readerIndex();
    if (from != partial && rest > 0) {
      int expected = rest < GRPC_PREFIX_BYTES ? 0 : from.getInt(from.readerIndex() + 1);
      ByteBuf start =
          ByteBufAllocator.DEFAULT.heapBuffer(Math.max(expected + GRPC_PREFIX_BYTES, 256));
      call.partial = start.writeBytes(from, rest);
    } else if (partial != null && rest == 0) {
      call.release();
    } else if (partial != null) {
      partial.discardSomeReadBytes();
    }
  }

  private void onEndOfStream(Call call) {
    calls.remove(call.stream);
    if (call.grpcStatus >= 0) {
      end(call, call.grpcStatus, call.reason);
    } else {
      end(call, ResponseListener.UNAVAILABLE, "no gRPC status, HTTP status " + call.httpStatus);
    }
  }

  private static void end(Call call, int status, String reason) {
    call.release();
    call.listener.onEnd(status, reason);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
    reading = false;
    flush();
    super.channelReadComplete(ctx);
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    reading = false;
    fail("the connection was closed");
    super.channelInactive(ctx);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    fail(cause instanceof IOException ? String.valueOf(cause.getMessage()) : cause.toString());
    ctx.close();
  }

  private void fail(String reason) {
    if (failureReason != null) {
      return;
    }
    failureReason = reason;
    blockedBodies.clear();
    Call[] open = calls.values().toArray(Call[]::new);
    calls.clear();
    if (out != Unpooled.EMPTY_BUFFER) {
      out.release();
      out = Unpooled.EMPTY_BUFFER;
    }
    for (Call call : open) {
      end(call, ResponseListener.UNAVAILABLE, reason);
    }
  }
}
