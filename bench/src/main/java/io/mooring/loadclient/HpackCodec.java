package io.mooring.loadclient;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes request headers and decodes response headers (HPACK) for one connection.
 *
 * <p>Requests use the dynamic table, as real clients do: after the first call each header takes one
 * byte, and the server looks it up instead of parsing text. For responses, the client sets the
 * table size to 0, so the same bytes always mean the same headers. The few blocks that a server
 * sends repeatedly are therefore decoded once and then recognized by comparison.
 */
final class HpackCodec {

  private static final int STATIC_ENTRIES = 61;
  private static final int MAX_TABLE_BYTES = 4_096;
  private static final int ENTRY_OVERHEAD_BYTES = 32;
  private static final int MAX_DECODED_BLOCKS = 8;

  private record DecodedBlock(ByteBuf block, Outcome outcome) {}

  /**
   * The decoded response headers.
   *
   * @param grpcStatus the gRPC status code, or -1 if the block has none
   */
  record Outcome(int httpStatus, int grpcStatus, String reason) {}

  private final List<String> table = new ArrayList<>();

  /**
   * Cached blocks that contain only table references, by path. A new table entry invalidates them
   * all.
   */
  private final Map<String, byte[]> requestBlocks = new HashMap<>();

  private final List<DecodedBlock> decodedBlocks = new ArrayList<>();
  private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
  private int tableBytes;
  private int nextEvicted;

  /** See {@link GrpcConnection#setTimeout}; 0 for none. */
  int timeoutSeconds;

  /** Clears the cached blocks, so that the next call can use a different token. */
  void clearRequestCache() {
    requestBlocks.clear();
  }

  /**
   * Appends a call's header block. Only the path may differ between calls, unless {@link
   * #clearRequestCache} is called in between.
   */
  void write(ByteBuf out, String path, String authority, boolean tls, @Nullable String token) {
    byte @Nullable [] cachedBlock = requestBlocks.get(path);
    if (cachedBlock != null) {
      out.writeBytes(cachedBlock);
      return;
    }
    int start = out.writerIndex();
    int entries = table.size();
    compress(out, path, authority, tls, token);
    if (table.size() == entries) {
      requestBlocks.put(path, ByteBufUtil.getBytes(out, start, out.writerIndex() - start));
    } else {
      requestBlocks.clear();
    }
  }

  private void compress(
      ByteBuf out, String path, String authority, boolean tls, @Nullable String token) {
    out.writeByte(0x83); // :method POST
    out.writeByte(tls ? 0x87 : 0x86); // :scheme
    writeField(out, ":path", path);
    writeField(out, ":authority", authority);
    writeField(out, "content-type", "application/grpc");
    writeField(out, "te", "trailers");
    if (path.endsWith("/LeaseKeepAlive")) {
      writeField(out, "hasleader", "true"); // as the Go and Java clients do
    }
    if (timeoutSeconds > 0) {
      writeField(out, "grpc-timeout", timeoutSeconds + "S");
    }
    if (token != null) {
      writeField(out, "token", token);
    }
  }

  private void writeField(ByteBuf out, String name, String value) {
    String entry = name + '\0' + value;
    int position = table.indexOf(entry);
    if (position >= 0) {
      writeInteger(out, 0x80, 7, STATIC_ENTRIES + table.size() - position);
      return;
    }
    int bytes = name.length() + value.length() + ENTRY_OVERHEAD_BYTES;
    if (tableBytes + bytes <= MAX_TABLE_BYTES) {
      out.writeByte(0x40);
      table.add(entry);
      tableBytes += bytes;
    } else {
      out.writeByte(0x00);
    }
    writeString(out, name);
    writeString(out, value);
  }

  private static void writeString(ByteBuf out, String text) {
    writeInteger(out, 0, 7, text.length());
    out.writeCharSequence(text, StandardCharsets.US_ASCII);
  }

  /**
   * Writes an HPACK integer (RFC 7541, section 5.1), with {@code firstByte} supplying the flag
   * bits.
   */
  private static void writeInteger(ByteBuf out, int firstByte, int prefixBits, int value) {
    int limit = (1 << prefixBits) - 1;
    if (value < limit) {
      out.writeByte(firstByte | value);
      return;
    }
    out.writeByte(firstByte | limit);
    int rest = value - limit;
    while (rest >= 0x80) {
      out.writeByte(rest & 0x7F | 0x80);
      rest >>>= 7;
    }
    out.writeByte(rest);
  }

  /** Decodes a complete header block of {@code length} bytes, starting at the reader index. */
  Outcome read(ByteBuf in, int length) throws Http2Exception {
    for (int i = 0; i < decodedBlocks.size(); i++) {
      DecodedBlock cached = decodedBlocks.get(i);
      if (cached.block().readableBytes() == length
          && ByteBufUtil.equals(cached.block(), 0, in, in.readerIndex(), length)) {
        return cached.outcome();
      }
    }
    byte[] block = new byte[length];
    in.getBytes(in.readerIndex(), block);
    Outcome outcome = outcome(decoder.decodeHeaders(1, Unpooled.wrappedBuffer(block)));
    DecodedBlock fresh = new DecodedBlock(Unpooled.wrappedBuffer(block), outcome);
    if (decodedBlocks.size() < MAX_DECODED_BLOCKS) {
      decodedBlocks.add(fresh);
    } else {
      decodedBlocks.set(nextEvicted, fresh);
      nextEvicted = (nextEvicted + 1) % MAX_DECODED_BLOCKS;
    }
    return outcome;
  }

  private static Outcome outcome(Http2Headers headers) {
    @Nullable CharSequence http = headers.status();
    @Nullable CharSequence grpc = headers.get("grpc-status");
    @Nullable CharSequence reason = headers.get("grpc-message");
    return new Outcome(
        http == null ? 0 : Integer.parseInt(http.toString()),
        grpc == null ? -1 : Integer.parseInt(grpc.toString()),
        reason == null ? "" : reason.toString());
  }
}
