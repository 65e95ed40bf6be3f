package io.mooring.registry.web;

import io.mooring.api.error.EtcdException;
import io.mooring.eventloop.ClientIdentity;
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
 * Writes one response as fast as the client reads it, and then releases its memory.
 *
 * <p>The network layer copies whatever it is given, so the body is written one slice at a time,
 * each after the socket has accepted the previous one. {@link SlowReaders} decides how long that
 * may take. Confined to the request's event loop.
 */
final class ReplyWriter {

  private static final Logger LOG = LoggerFactory.getLogger(ReplyWriter.class);

  /** The slice size that is used if the memory budget can spare it. */
  private static final int FAST_SLICE_BYTES = 64 << 10;

  /** The minimum memory that a streamed response reserves for its pages. */
  private static final int MIN_PAGE_RESERVATION_BYTES = 1 << 20;

  private final Loop loop;
  private final SlowReaders slowReaders;
  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private final HttpReply reply;
  private final HttpMemory.Reservation reservation;
  private final ClientIdentity client;

  private int sliceBytes = HttpMemory.UNCOUNTED_BYTES;
  private long reservedPageBytes;

  // The data being written: first the response body, and then each page.
  private List<byte[]> parts;
  private int nextPart;
  private int offset;

  private SlowReaders.@Nullable Reader reader;
  private long bytesSinceProgress;
  private boolean finished;

  ReplyWriter(
      HttpPipeline.Components pipeline,
      HttpServerRequest request,
      HttpReply reply,
      HttpMemory.Reservation reservation,
      ClientIdentity client) {
    this.client = client;
    this.loop = pipeline.loop();
    this.slowReaders = pipeline.slowReaders();
    this.request = request;
    this.response = request.response();
    this.reply = reply;
    this.reservation = reservation;
    this.parts = reply.body();
  }

  /** Returns whether a response is small enough not to be charged to the memory budget. */
  static boolean isSmall(HttpReply reply) {
    return reply.pages() == null && reply.sizeBytes() <= HttpMemory.UNCOUNTED_BYTES;
  }

  /** Writes a {@link #isSmall small} response in one step. */
  static void writeSmall(HttpServerResponse response, HttpReply reply) {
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

  /** Charges the response to the memory budget. Returns false if it does not fit. */
  boolean tryReserve() {
    if (!reservation.tryRetain(client, reply.body())
        || (reply.pages() != null && !reservePage(MIN_PAGE_RESERVATION_BYTES))) {
      return false;
    }
    if (reservation.tryReserveSpare(FAST_SLICE_BYTES)) {
      sliceBytes = FAST_SLICE_BYTES;
    }
    return true;
  }

  /** Only one page is in memory at a time, so the reservation only needs to cover the largest. */
  private boolean reservePage(long bytes) {
    if (bytes > reservedPageBytes && !reservation.tryReserve(bytes - reservedPageBytes)) {
      return false;
    }
    reservedPageBytes = Math.max(reservedPageBytes, bytes);
    return true;
  }

  void start() {
    writeHead(response, reply);
    recordProgress();
    writeSlices();
  }

  private void writeSlices() {
    while (!finished) {
      if (response.closed()) {
        finish();
        return;
      }
      if (bytesSinceProgress >= SlowReaders.PROGRESS_BYTES) {
        recordProgress();
      }
      Buffer slice = nextSlice();
      bytesSinceProgress += slice.length();
      client.countSent(slice.length());
      boolean last = nextPart == parts.size();
      HttpReply.Pages pages = reply.pages();
      if (last && pages == null) {
        response.end(slice).onComplete(written -> finish());
        return;
      }
      Future<Void> written = slice.length() == 0 ? Future.succeededFuture() : response.write(slice);
      if (last && pages != null) {
        written.compose(done -> pages.next()).onComplete(this::onPage, this::abort);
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

  private void onPage(byte @Nullable [] page) {
    if (finished || response.closed()) {
      finish();
    } else if (page == null) {
      response.end().onComplete(written -> finish());
    } else if (reservePage(page.length)) {
      parts = List.of(page);
      nextPart = 0;
      recordProgress();
      loop.execute(this::writeSlices); // avoids recursion if the source completes synchronously
    } else {
      reset();
    }
  }

  /**
   * Records progress by registering with {@link SlowReaders} again, because a page may be charged
   * to a different account than the body.
   */
  private void recordProgress() {
    if (reader != null) {
      reader.stopMonitoring();
    }
    bytesSinceProgress = 0;
    reader = slowReaders.monitor(reservation.account(), SlowReaders.NO_TIMEOUT, this::reset);
  }

  private void abort(Throwable cause) {
    if (!(cause instanceof EtcdException) && !response.closed()) {
      LOG.warn("a streaming response was interrupted: {}", cause.toString());
    }
    reset();
  }

  /** Aborts the response, so that the client cannot mistake it for a complete one. */
  private void reset() {
    if (!finished && !response.closed()) {
      NettyChannel.reset(request);
    }
    finish();
  }

  /**
   * Releases the memory. Called when the response has been written or the client has disconnected.
   */
  void finish() {
    finished = true;
    parts = List.of();
    if (reader != null) {
      reader.stopMonitoring();
    }
    reservation.close();
  }
}
