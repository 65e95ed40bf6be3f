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
 * Reads the request messages of one call from its HTTP/2 stream:
 *
 * <pre>
 * | 1 if compressed | length, 4 | message | 1 if compressed | …
 * </pre>
 *
 * <p>A message that is complete in one frame is passed on at once. For a longer one the reader
 * first needs a share from {@link LargeRequests}. Until then it leaves the stream unread, so that
 * the client stops when the flow-control window is full. Then it extends the window to the whole
 * message, which arrives as fast as the network permits.
 *
 * <p>Confined to the client loop.
 */
final class MessageReader {

  private static final int PREFIX_BYTES = Codec.FRAME_HEADER_BYTES;

  static final WireError LATE =
      new TransportError(Code.RESOURCE_EXHAUSTED, "mooring: the request did not arrive in time");

  private static final WireError TRUNCATED = new TransportError(Code.INTERNAL, "unexpected EOF");

  private final ServerStream stream;
  private final LargeRequests largeRequests;
  private final Loop loop;
  private final Receiver receiver;

  /** What could not be passed on yet: less than a prefix, or all that follows a pause. */
  private @Nullable ByteBuf rest;

  /** The message that is being received, if it is longer than a frame. */
  private byte @Nullable [] body;

  private int bodyBytes;
  private boolean compressed;
  private LargeRequests.@Nullable Share share;
  private Loop.@Nullable Timer arrivalTimer;

  private boolean pausedByService;
  private boolean reading;

  /** Whether the request has ended, and the receiver does not know it yet. */
  private boolean ended;

  /** Whether further data is dropped. */
  private boolean stopped;

  /** Takes the messages of a call. */
  interface Receiver {

    /** Takes a message, which may still be compressed. */
    void onMessage(byte[] message, boolean compressed);

    /** Ends the call, because a message is larger than the limit. */
    void onOversized(long bytes);

    /** Ends the call, because a message cannot be received. */
    void onFault(WireError fault);

    /** Called after the last message. */
    void onEnd();
  }

  MessageReader(ServerStream stream, LargeRequests largeRequests, Loop loop, Receiver receiver) {
    this.stream = stream;
    this.largeRequests = largeRequests;
    this.loop = loop;
    this.receiver = receiver;
  }

  /**
   * Passes on the messages that a piece of the request completes.
   *
   * @param last whether the request ends here
   */
  void read(ByteBuf data, boolean last) {
    ended |= last;
    ByteBuf kept = rest;
    ByteBuf all = kept == null ? data : kept.discardSomeReadBytes().writeBytes(data);
    int bytes = all.readableBytes();
    reading = true;
    while (!stopped && !blocked() && all.readableBytes() >= (body == null ? PREFIX_BYTES : 1)) {
      if (body == null) {
        readPrefixed(all);
      } else {
        readBody(all, body);
      }
    }
    reading = false;
    int leftBytes = stopped ? 0 : all.readableBytes();
    if (leftBytes == 0) {
      rest = null;
    } else if (kept == null || leftBytes < kept.capacity() / 4) {
      rest = Unpooled.buffer(leftBytes).writeBytes(all);
    }
    stream.consumed(bytes - leftBytes);
    if (ended && !blocked()) {
      ended = false;
      if (body == null) {
        receiver.onEnd();
      } else {
        receiver.onFault(TRUNCATED);
      }
    }
  }

  /** Stops passing on messages. */
  void pause() {
    pausedByService = true;
  }

  /** Passes on messages again. */
  void resume() {
    pausedByService = false;
    if (!reading) {
      read(Unpooled.EMPTY_BUFFER, false);
    }
  }

  /** Drops all further messages. The last one keeps its share. */
  void stop() {
    stopped = true;
    body = null;
  }

  /** Drops all further messages, and returns the share. To be called once, at the call's end. */
  void close() {
    stop();
    if (arrivalTimer != null) {
      arrivalTimer.cancel();
    }
    endShare();
    if (rest != null) {
      resume();
    }
  }

  /** Whether the last message has a share. */
  boolean hasShare() {
    return share != null;
  }

  /** Returns the share of the last message, which was handled. */
  void endShare() {
    if (share != null) {
      if (!share.granted()) {
        stream.connection().extendWindow(-2 * stream.connection().streamWindowBytes());
      }
      share.close();
      share = null;
    }
  }

  private boolean blocked() {
    return pausedByService || (share != null && !share.granted());
  }

  /** Reads a prefix, and its message if that is complete. */
  private void readPrefixed(ByteBuf data) {
    int format = data.readUnsignedByte();
    compressed = format == 1;
    long length = data.readUnsignedInt();
    if (length > largeRequests.maxMessageBytes()) {
      stop();
      receiver.onOversized(length);
    } else if (format > 1) {
      stop();
      receiver.onFault(
          new TransportError(Code.INTERNAL, "grpc: received unexpected payload format " + format));
    } else if (length <= data.readableBytes()) {
      byte[] message = new byte[(int) length];
      data.readBytes(message);
      receiver.onMessage(message, compressed);
    } else {
      requestShare((int) length);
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

  private void requestShare(int length) {
    share = largeRequests.request(length, loop, () -> granted(length));
    if (share == null) {
      receiver.onFault(LargeRequests.REFUSAL);
    } else if (share.granted()) {
      beginBody(length);
    } else {
      // The waiting bytes occupy the window of the connection, which other calls need.
      stream.connection().extendWindow(2 * stream.connection().streamWindowBytes());
    }
  }

  private void granted(int length) {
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
            TimeUnit.SECONDS.toNanos(Limits.REQUEST_ARRIVAL_SECONDS), () -> receiver.onFault(LATE));
  }

  private void endBody(byte[] message) {
    body = null;
    if (arrivalTimer != null) {
      arrivalTimer.cancel();
    }
    receiver.onMessage(message, compressed);
  }
}
