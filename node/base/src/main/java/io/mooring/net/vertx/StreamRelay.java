package io.mooring.net.vertx;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_WINDOW_SIZE;
import static io.netty.handler.codec.http2.Http2CodecUtil.MAX_HEADER_LIST_SIZE;
import static io.netty.handler.codec.http2.Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE;
import static io.netty.handler.codec.http2.Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE;

import io.mooring.base.ParseFailure;
import io.mooring.net.http2.FrameWriter;
import io.mooring.net.http2.HeaderBlock;
import io.mooring.net.http2.ServerConnection;
import io.mooring.net.http2.ServerStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Relays streams from a {@link ServerConnection} to a backend: Vert.x's HTTP/2 handler, which comes
 * next in the pipeline and treats the relay as its client. This lets one connection carry both gRPC
 * calls and ordinary requests, as proxies expect.
 *
 * <p>A stream has the same ID on both sides. Window updates are forwarded end to end, so the relay
 * buffers at most one window per stream. It never acknowledges the backend's settings, so the
 * backend keeps the default stream window.
 *
 * <p>Frames are exchanged in a separate task, because neither side expects to receive a frame while
 * it is writing one.
 */
@SuppressWarnings("FutureReturnValueIgnored") // Netty reports failures through the pipeline
public final class StreamRelay extends ChannelOutboundHandlerAdapter {
  /**
   * Maximum header bytes forwarded per exchange. With compression, a client can send 16 KiB of
   * headers in a few bytes.
   */
  private static final int MAX_HEADER_BYTES = 4 << 20;

  /**
   * The stream window for the backend's responses. It is kept small, because the backend considers
   * data in the relay to be sent, so no memory budget covers it.
   */
  private static final int RESPONSE_WINDOW_BYTES = 4 << 10;

  private final Map<Integer, ServerStream> streams = new HashMap<>();

  /**
   * The stream IDs of HEAD requests. Over HTTP/2, Vert.x sends any body that a handler writes, so
   * we drop it.
   */
  private final Set<Integer> headRequestIds = new HashSet<>();

  private final List<ChannelPromise> pendingWrites = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // set by handlerAdded, like the next two
  private ChannelHandlerContext context;

  @SuppressWarnings("NullAway.Init")
  private ServerConnection connection;

  @SuppressWarnings("NullAway.Init")
  private FrameWriter toBackend;

  private @Nullable ByteBuf fromBackend;
  private boolean scheduled;
  private int headerBytes;

  /** Whether the backend has sent GOAWAY, after which it would ignore new streams. */
  private boolean backendStopped;

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    connection = added.pipeline().get(ServerConnection.class);
    toBackend = new FrameWriter(added.alloc(), this::scheduleExchange);
    // The backend has already read the real client's initial settings. Override them.
    toBackend.writeSetting(SETTINGS_HEADER_TABLE_SIZE, 0);
    toBackend.writeSetting(SETTINGS_INITIAL_WINDOW_SIZE, RESPONSE_WINDOW_BYTES);
    // The backend has already acknowledged the client's settings. Defer the flush so that the
    // acknowledgment can share a packet with the first responses.
    added.executor().schedule(added::flush, 0, TimeUnit.NANOSECONDS);
  }

  /** Forwards a new stream to the backend. */
  public void relay(ServerStream stream, Http2Headers headers) {
    if (backendStopped || headerBytes > MAX_HEADER_BYTES) {
      stream.reset(Http2Error.REFUSED_STREAM.code());
      return;
    }
    HeaderBlock block = HeaderBlock.of(headers);
    headerBytes += block.size();
    int id = stream.id();
    boolean hasBody = !stream.requestEnded();
    streams.put(id, stream);
    if (HttpMethod.HEAD.asciiName().contentEquals(headers.method())) {
      headRequestIds.add(id);
    }
    toBackend.writeHeaders(id, block, !hasBody);
    stream.widenWindow(DEFAULT_WINDOW_SIZE);
    stream.setListener(
        new ServerStream.Listener() {
          @Override
          public void onData(ByteBuf data, boolean last) {
            // The backend would close the connection after a few empty frames. The connection's
            // guard already limits them.
            if (hasBody && (last || data.isReadable())) {
              stream.delegateFlowControl(data.readableBytes());
              toBackend.beginData(id, data.readableBytes(), last).writeBytes(data);
            }
          }

          @Override
          public void onReset() {
            toBackend.writeReset(id, Http2Error.CANCEL.code());
          }

          @Override
          public void onClose() {
            streams.remove(id);
            headRequestIds.remove(id);
          }
        });
  }

  @Override
  public void write(ChannelHandlerContext unused, Object message, ChannelPromise promise) {
    ByteBuf bytes = (ByteBuf) message;
    if (fromBackend == null) {
      fromBackend = context.alloc().heapBuffer();
    }
    fromBackend.writeBytes(bytes);
    bytes.release();
    pendingWrites.add(promise);
    scheduleExchange();
  }

  /**
   * Does nothing. The backend flushes after every read from the connection, but its frames only go
   * to the relay.
   */
  @Override
  public void flush(ChannelHandlerContext unused) {}

  /**
   * Shuts down gracefully. The backend closes once its own streams have ended, but the connection
   * may have others.
   */
  @Override
  public void close(ChannelHandlerContext unused, ChannelPromise promise) {
    connection.shutDown();
    context.channel().closeFuture().addListener(closed -> promise.trySuccess());
  }

  private void scheduleExchange() {
    if (!scheduled) {
      scheduled = true;
      context.executor().schedule(this::exchange, 0, TimeUnit.NANOSECONDS);
    }
  }

  private void exchange() {
    scheduled = false;
    headerBytes = 0;
    readResponses();
    ByteBuf frames = toBackend.take();
    if (frames != null && context.channel().isActive()) {
      context.fireChannelRead(frames).fireChannelReadComplete();
    } else {
      ReferenceCountUtil.release(frames);
    }
  }

  /**
   * Parses the backend's output. The backend writes whole frames and uses no dynamic header table,
   * so the reader need not be kept between calls.
   */
  private void readResponses() {
    ByteBuf frames = fromBackend;
    if (frames == null) {
      return;
    }
    fromBackend = null;
    List<ChannelPromise> written = List.copyOf(pendingWrites);
    pendingWrites.clear();
    try (DefaultHttp2FrameReader reader =
        new DefaultHttp2FrameReader(new DefaultHttp2HeadersDecoder(false, MAX_HEADER_LIST_SIZE))) {
      reader.readFrame(context, frames, new Responses());
    } catch (Http2Exception e) {
      connection.fail(Http2Error.INTERNAL_ERROR.code(), ParseFailure.describe(e));
    } finally {
      frames.release();
    }
    written.forEach(ChannelPromise::trySuccess);
  }

  /** Handles frames from the backend. */
  private final class Responses extends Http2FrameAdapter {
    @Override
    public void onHeadersRead(
        ChannelHandlerContext unused, int id, Http2Headers headers, int padding, boolean last) {
      ServerStream stream = streams.get(id);
      if (stream != null) {
        stream.writeHeaders(HeaderBlock.of(headers), last);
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
        boolean last) {
      onHeadersRead(unused, id, headers, padding, last);
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext unused, int id, ByteBuf data, int padding, boolean last) {
      int bytes = data.readableBytes() + padding;
      if (bytes > 0) {
        toBackend.writeWindowUpdate(0, bytes);
      }
      ServerStream stream = streams.get(id);
      if (stream != null) {
        byte[] body = headRequestIds.contains(id) ? new byte[0] : ByteBufUtil.getBytes(data);
        stream.writeData(
            List.of(ByteBuffer.wrap(body)),
            last,
            written -> {
              if (written && bytes > 0 && !last) {
                toBackend.writeWindowUpdate(id, bytes);
              }
            });
      }
      return bytes;
    }

    @Override
    public void onWindowUpdateRead(ChannelHandlerContext unused, int id, int bytes) {
      ServerStream stream = streams.get(id);
      if (stream != null) {
        stream.creditReceiveWindow(bytes);
      } else if (id == 0) {
        connection.extendWindow(bytes);
      }
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext unused, int id, long errorCode) {
      ServerStream stream = streams.get(id);
      if (stream != null) {
        stream.reset(errorCode);
      }
    }

    @Override
    public void onGoAwayRead(
        ChannelHandlerContext unused, int lastId, long errorCode, ByteBuf reason) {
      if (errorCode != Http2Error.NO_ERROR.code()) {
        connection.fail(errorCode, reason.toString(StandardCharsets.UTF_8));
        return;
      }
      backendStopped = true;
      connection.shutDown();
      for (int id : List.copyOf(streams.keySet())) {
        if (id > lastId) {
          onRstStreamRead(unused, id, Http2Error.REFUSED_STREAM.code());
        }
      }
    }
  }
}
