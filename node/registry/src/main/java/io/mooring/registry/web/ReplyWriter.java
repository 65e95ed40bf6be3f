package io.mooring.registry.web;

import io.mooring.api.error.EtcdException;
import io.mooring.eventloop.Holder;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.net.vertx.NettyChannel;
import io.mooring.net.vertx.VertxAdapters;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes one reply as fast as its caller reads it, and returns its memory to the budget afterwards.
 *
 * <p>The network layer copies what it is given. So it gets one slice at a time, and the next when
 * the socket has taken that. {@link SlowReaders} decides how long that may take. Confined to the
 * loop of the request.
 */
final class ReplyWriter {

  private static final Logger LOG = LoggerFactory.getLogger(ReplyWriter.class);

  /** The size of a slice, if the budget can spare it. */
  private static final int FAST_SLICE_BYTES = 64 << 10;

  /** What a streamed reply reserves at least for its pages. */
  private static final int PAGE_BYTES = 1 << 20;

  private final Loop loop;
  private final SlowReaders slowReaders;
  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private final HttpReply reply;
  private final HttpMemory.Reservation reservation;

  private int sliceBytes = HttpMemory.FREE_BYTES;
  private long reservedPageBytes;

  // What is being written: the body of the reply, and then each of its pages.
  private List<byte[]> parts;
  private int nextPart;
  private int offset;

  private SlowReaders.@Nullable Reader reader;
  private long bytesSinceProgress;
  private boolean finished;

  ReplyWriter(
      HttpPipeline.Parts pipeline,
      HttpServerRequest request,
      HttpReply reply,
      HttpMemory.Reservation reservation) {
    this.loop = pipeline.loop();
    this.slowReaders = pipeline.slowReaders();
    this.request = request;
    this.response = request.response();
    this.reply = reply;
    this.reservation = reservation;
    this.parts = reply.body();
  }

  /** Returns whether a reply is too small to be counted. */
  static boolean isSmall(HttpReply reply) {
    return reply.pages() == null && reply.sizeBytes() <= HttpMemory.FREE_BYTES;
  }

  /** Writes a reply that {@link #isSmall is small}. */
  static void writeAtOnce(HttpServerResponse response, HttpReply reply) {
    writeHead(response, reply);
    response.end(VertxAdapters.wrap(Unpooled.wrappedBuffer(reply.body().toArray(new byte[0][]))));
  }

  private static void writeHead(HttpServerResponse response, HttpReply reply) {
    response.setStatusCode(reply.status()).headers().addAll(reply.headers());
    long sizeBytes = reply.sizeBytes();
    if (reply.pages() != null) {
      response.setChunked(true);
    } else if (sizeBytes > 0) {
      response.putHeader(HttpHeaders.CONTENT_LENGTH, Long.toString(sizeBytes));
    }
  }

  /** Counts the reply against the budget; false if it does not fit. */
  boolean tryReserve(Holder client) {
    if (!reservation.tryRetain(client, reply.body())
        || (reply.pages() != null && !reservePage(PAGE_BYTES))) {
      return false;
    }
    if (reservation.tryReserveSpare(FAST_SLICE_BYTES)) {
      sliceBytes = FAST_SLICE_BYTES;
    }
    return true;
  }

  /** One page is in memory at a time, so only the largest counts. */
  private boolean reservePage(long bytes) {
    if (bytes > reservedPageBytes && !reservation.tryReserve(bytes - reservedPageBytes)) {
      return false;
    }
    reservedPageBytes = Math.max(reservedPageBytes, bytes);
    return true;
  }

  void start() {
    writeHead(response, reply);
    progress();
    writeSlices();
  }

  private void writeSlices() {
    while (!finished) {
      if (response.closed()) {
        finish();
        return;
      }
      if (bytesSinceProgress >= SlowReaders.PROGRESS_BYTES) {
        progress();
      }
      Buffer slice = nextSlice();
      bytesSinceProgress += slice.length();
      boolean last = nextPart == parts.size();
      HttpReply.Pages pages = reply.pages();
      if (last && pages == null) {
        response.end(slice).onComplete(written -> finish());
        return;
      }
      Future<Void> written = slice.length() == 0 ? Future.succeededFuture() : response.write(slice);
      if (last && pages != null) {
        written.compose(done -> pages.next()).onComplete(this::pageArrived, this::abort);
        return;
      }
      if (!written.succeeded()) {
        written.onComplete(done -> writeSlices(), lost -> finish());
        return;
      }
    }
  }

  private Buffer nextSlice() {
    List<ByteBuf> pieces = new ArrayList<>();
    for (int missing = sliceBytes; missing > 0 && nextPart < parts.size(); ) {
      byte[] part = parts.get(nextPart);
      int length = Math.min(missing, part.length - offset);
      pieces.add(Unpooled.wrappedBuffer(part, offset, length));
      missing -= length;
      offset += length;
      if (offset == part.length) {
        nextPart++;
        offset = 0;
      }
    }
    return VertxAdapters.wrap(Unpooled.wrappedBuffer(pieces.toArray(new ByteBuf[0])));
  }

  private void pageArrived(byte @Nullable [] page) {
    if (finished || response.closed()) {
      finish();
    } else if (page == null) {
      response.end().onComplete(written -> finish());
    } else if (reservePage(page.length)) {
      parts = List.of(page);
      nextPart = 0;
      progress();
      loop.execute(this::writeSlices); // a source that answers at once must not fill the stack
    } else {
      reset();
    }
  }

  /** Watches the caller anew, since a page may count in another account than the body. */
  private void progress() {
    if (reader != null) {
      reader.end();
    }
    bytesSinceProgress = 0;
    reader = slowReaders.watch(reservation.account(), SlowReaders.NO_TIMEOUT, this::reset);
  }

  private void abort(Throwable cause) {
    if (!(cause instanceof EtcdException) && !response.closed()) {
      LOG.warn("a streaming response was interrupted: {}", cause.toString());
    }
    reset();
  }

  /** Breaks the response off, in a way that the caller cannot take for its end. */
  private void reset() {
    if (!finished && !response.closed()) {
      NettyChannel.reset(request);
    }
    finish();
  }

  /** Returns the memory, when the reply is written or the caller has disconnected. */
  void finish() {
    finished = true;
    parts = List.of();
    if (reader != null) {
      reader.end();
    }
    reservation.close();
  }
}
