package io.mooring.net.grpc;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.Limits;
import io.mooring.eventloop.Loop;
import io.mooring.net.http2.ServerStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads one call's request messages from its HTTP/2 stream:
 *
 * <pre>
 * | 1 if compressed | length, 4 | message | 1 if compressed | …
 * </pre>
 *
 * <p>A message that arrives in one frame is delivered immediately. For a longer one, the reader
 * first needs a memory reservation from {@link LargeRequestQueue}. Until the reservation is
 * granted, the reader does not consume the stream, so the client stops once the flow-control window
 * is full. After the grant, the reader extends the window to cover the whole message, which arrives
 * as fast as the network allows.
 *
 * <p>Confined to the client event loop.
 */
final class MessageReader {

  private static final int PREFIX_BYTES = GrpcFraming.FRAME_HEADER_BYTES;

  static final WireError ARRIVAL_TIMEOUT =
      new TransportError(Code.RESOURCE_EXHAUSTED, "mooring: the request did not arrive in time");

  private static final WireError TRUNCATED = new TransportError(Code.INTERNAL, "unexpected EOF");

  private final ServerStream stream;
  private final LargeRequestQueue largeRequests;
  private final Loop loop;
  private final Receiver receiver;

  /** Data not yet delivered: an incomplete prefix, or everything received while paused. */
  private @Nullable ByteBuf undelivered;

  /** The message being received, if it spans several frames. */
  private byte @Nullable [] body;

  private int bodyBytes;
  private boolean compressed;
  private LargeRequestQueue.@Nullable Reservation reservation;
  private Loop.@Nullable Timer arrivalTimer;

  private boolean pausedByService;
  private boolean reading;

  /** Whether the request has ended but the receiver has not been notified yet. */
  private boolean endPending;

  /** Whether further data is discarded. */
  private boolean stopped;

  /** Receives a call's messages. */
  interface Receiver {

    /** Receives a message, which may still be compressed. */
    void onMessage(byte[] message, boolean compressed);

    /** Ends the call because a message exceeds the size limit. */
    void onOversized(long bytes);

    /** Ends the call because a message cannot be received. */
    void onError(WireError receiveError);

    /** Called after the last message. */
    void onEnd();
  }

  MessageReader(
      ServerStream stream, LargeRequestQueue largeRequests, Loop loop, Receiver receiver) {
    this.stream = stream;
    this.largeRequests = largeRequests;
    this.loop = loop;
    this.receiver = receiver;
  }

  /**
   * Consumes request data and delivers every message that it completes.
   *
   * @param last whether this is the end of the request
   */
  void read(ByteBuf data, boolean last) {
    endPending |= last;
    ByteBuf kept = undelivered;
    ByteBuf all = kept == null ? data : kept.discardSomeReadBytes().writeBytes(data);
    int bytes = all.readableBytes();
    reading = true;
    while (!stopped && !isBlocked() && all.readableBytes() >= (body == null ? PREFIX_BYTES : 1)) {
      if (body == null) {
        readPrefixed(all);
      } else {
        readBody(all, body);
      }
    }
    reading = false;
    int remainingBytes = stopped ? 0 : all.readableBytes();
    if (remainingBytes == 0) {
      undelivered = null;
    } else if (kept == null || remainingBytes < kept.capacity() / 4) {
      undelivered = Unpooled.buffer(remainingBytes).writeBytes(all);
    }
    stream.markConsumed(bytes - remainingBytes);
    if (endPending && !isBlocked()) {
      endPending = false;
      if (body == null) {
        receiver.onEnd();
      } else {
        receiver.onError(TRUNCATED);
      }
    }
  }

  /** Pauses message delivery. */
  void pause() {
    pausedByService = true;
  }

  /** Resumes message delivery. */
  void resume() {
    pausedByService = false;
    if (!reading) {
      read(Unpooled.EMPTY_BUFFER, false);
    }
  }

  /** Discards all further messages. The last delivered message keeps its reservation. */
  void stop() {
    stopped = true;
    body = null;
  }

  /**
   * Discards all further messages and releases the reservation. Called once, when the call ends.
   */
  void close() {
    stop();
    if (arrivalTimer != null) {
      arrivalTimer.cancel();
    }
    releaseReservation();
    if (undelivered != null) {
      resume();
    }
  }

  /** Returns whether the last message has a memory reservation. */
  boolean hasReservation() {
    return reservation != null;
  }

  /** Releases the last message's reservation, once that message has been handled. */
  void releaseReservation() {
    if (reservation != null) {
      if (!reservation.isGranted()) {
        stream.connection().extendWindow(-2 * stream.connection().streamWindowBytes());
      }
      reservation.close();
      reservation = null;
    }
  }

  private boolean isBlocked() {
    return pausedByService || (reservation != null && !reservation.isGranted());
  }

  /** Reads a message prefix, and also the message if it is complete. */
  private void readPrefixed(ByteBuf data) {
    int format = data.readUnsignedByte();
    compressed = format == 1;
    long length = data.readUnsignedInt();
    if (length > largeRequests.maxMessageBytes()) {
      stop();
      receiver.onOversized(length);
    } else if (format > 1) {
      stop();
      receiver.onError(
          new TransportError(Code.INTERNAL, "grpc: received unexpected payload format " + format));
    } else if (length <= data.readableBytes()) {
      byte[] message = new byte[(int) length];
      data.readBytes(message);
      receiver.onMessage(message, compressed);
    } else {
      requestReservation((int) length);
    }
  }

  private void readBody(ByteBuf data, byte[] message) {
    int count = Math.min(data.readableBytes(), message.length - bodyBytes);
    data.readBytes(message, bodyBytes, count);
    bodyBytes += count;
    if (bodyBytes == message.length) {
      endBody(message);
    }
  }

  private void requestReservation(int length) {
    reservation = largeRequests.request(length, loop, () -> onReservationGranted(length));
    if (reservation == null) {
      receiver.onError(LargeRequestQueue.TOO_MANY_LARGE_REQUESTS);
    } else if (reservation.isGranted()) {
      beginBody(length);
    } else {
      // The unconsumed bytes occupy the connection's window, which other calls need.
      stream.connection().extendWindow(2 * stream.connection().streamWindowBytes());
    }
  }

  private void onReservationGranted(int length) {
    stream.connection().extendWindow(-2 * stream.connection().streamWindowBytes());
    beginBody(length);
    read(Unpooled.EMPTY_BUFFER, false);
  }

  private void beginBody(int length) {
    body = new byte[length];
    bodyBytes = 0;
    // Otherwise the client would need a round trip for every few KiB.
    stream.widenWindow(PREFIX_BYTES + length);
    arrivalTimer =
        loop.timer(
            TimeUnit.SECONDS.toNanos(Limits.REQUEST_ARRIVAL_SECONDS),
            () -> receiver.onError(ARRIVAL_TIMEOUT));
  }

  private void endBody(byte[] message) {
    body = null;
    if (arrivalTimer != null) {
      arrivalTimer.cancel();
    }
    receiver.onMessage(message, compressed);
  }
}
