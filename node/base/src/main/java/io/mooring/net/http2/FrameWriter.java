package io.mooring.net.http2;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Collects frames in one buffer, so that all responses from one event loop task need only one
 * system call and, with TLS, one record. It holds no memory while empty.
 *
 * <pre>
 * | length, 3 | type | flags | stream, 4 | payload |
 * </pre>
 */
public final class FrameWriter {
  /** The largest payload that every receiver accepts. */
  static final int MAX_PAYLOAD_BYTES = Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;

  /** Sets the HPACK dynamic table size to 0, which satisfies any limit that the client sets. */
  private static final int NO_HEADER_TABLE = 0x20;

  private static final int MIN_CAPACITY_BYTES = 512;
  private static final int MAX_CAPACITY_BYTES = 128 << 10;

  private final ByteBufAllocator allocator;
  private final Runnable onFirstFrame;
  private @Nullable ByteBuf buffer;
  private int capacityBytes = MIN_CAPACITY_BYTES;
  private boolean wroteHeaders;

  /**
   * Creates an empty writer.
   *
   * @param onFirstFrame runs whenever the writer becomes non-empty, and must schedule a later
   *     {@link #take}
   */
  public FrameWriter(ByteBufAllocator allocator, Runnable onFirstFrame) {
    this.allocator = allocator;
    this.onFirstFrame = onFirstFrame;
  }

  /** Returns the number of bytes collected so far. */
  int size() {
    return buffer == null ? 0 : buffer.writerIndex();
  }

  /** Returns the collected frames, which the caller must release, or null if there are none. */
  public @Nullable ByteBuf take() {
    ByteBuf frames = buffer;
    if (frames != null) {
      // Size the next buffer like the recent ones, because growing a buffer copies it.
      capacityBytes =
          Math.min(MAX_CAPACITY_BYTES, Math.max(size() + MIN_CAPACITY_BYTES, capacityBytes / 2));
      buffer = null;
    }
    return frames;
  }

  /** Begins a DATA frame. The caller appends exactly {@code length} bytes to the result. */
  public ByteBuf beginData(int streamId, int length, boolean last) {
    return beginFrame(Http2FrameTypes.DATA, last ? Http2Flags.END_STREAM : 0, streamId, length);
  }

  public void writeHeaders(int streamId, HeaderBlock block, boolean last) {
    byte[] bytes = block.bytes;
    if (!wroteHeaders) {
      wroteHeaders = true;
      bytes = new byte[1 + block.bytes.length];
      bytes[0] = NO_HEADER_TABLE;
      System.arraycopy(block.bytes, 0, bytes, 1, block.bytes.length);
    }
    int type = Http2FrameTypes.HEADERS;
    int flags = last ? Http2Flags.END_STREAM : 0;
    int at = 0;
    for (; bytes.length - at > MAX_PAYLOAD_BYTES; at += MAX_PAYLOAD_BYTES) {
      beginFrame(type, flags, streamId, MAX_PAYLOAD_BYTES).writeBytes(bytes, at, MAX_PAYLOAD_BYTES);
      type = Http2FrameTypes.CONTINUATION;
      flags = 0;
    }
    int length = bytes.length - at;
    beginFrame(type, flags | Http2Flags.END_HEADERS, streamId, length)
        .writeBytes(bytes, at, length);
  }

  public void writeReset(int streamId, long errorCode) {
    beginFrame(Http2FrameTypes.RST_STREAM, 0, streamId, Integer.BYTES).writeInt((int) errorCode);
  }

  public void writeWindowUpdate(int streamId, int bytes) {
    beginFrame(Http2FrameTypes.WINDOW_UPDATE, 0, streamId, Integer.BYTES).writeInt(bytes);
  }

  void writePing(long data, boolean ack) {
    beginFrame(Http2FrameTypes.PING, ack ? Http2Flags.ACK : 0, 0, Long.BYTES).writeLong(data);
  }

  public void writeSetting(char name, int value) {
    beginFrame(Http2FrameTypes.SETTINGS, 0, 0, Http2CodecUtil.SETTING_ENTRY_LENGTH)
        .writeShort(name)
        .writeInt(value);
  }

  void writeSettingsAck() {
    beginFrame(Http2FrameTypes.SETTINGS, Http2Flags.ACK, 0, 0);
  }

  void writeGoAway(int lastStreamId, long errorCode, String reason) {
    byte[] text = reason.getBytes(StandardCharsets.UTF_8);
    int textBytes = Math.min(text.length, MAX_PAYLOAD_BYTES - 2 * Integer.BYTES);
    beginFrame(Http2FrameTypes.GO_AWAY, 0, 0, 2 * Integer.BYTES + textBytes)
        .writeInt(lastStreamId)
        .writeInt((int) errorCode)
        .writeBytes(text, 0, textBytes);
  }

  private ByteBuf beginFrame(int type, int flags, int streamId, int length) {
    ByteBuf out = buffer;
    if (out == null) {
      out = allocator.ioBuffer(capacityBytes);
      buffer = out;
      onFirstFrame.run();
    }
    return out.writeInt(length << 8 | type).writeByte(flags).writeInt(streamId);
  }
}
