package io.mooring.net.http2;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Headers.PseudoHeaderName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Decodes a connection's request headers, and caches the blocks that repeat. Requests then share
 * one headers object, which must not be modified.
 *
 * <p>When a client calls the same method again, it sends each header as a one-byte table index.
 * Such a block decodes to the same headers until another kind of block modifies the table. Calls
 * with a deadline have a new header each time, so they are decoded in full.
 */
final class HeadersCache extends DefaultHttp2HeadersDecoder {
  private static final int MAX_BLOCKS = 4;
  private static final int MAX_BLOCK_BYTES = 16;

  private record CachedBlock(byte[] block, Http2Headers headers) {}

  private final List<CachedBlock> cached = new ArrayList<>();
  private final byte[] block = new byte[MAX_BLOCK_BYTES];

  HeadersCache(int maxHeadersBytes) {
    super(true, maxHeadersBytes);
  }

  @Override
  public Http2Headers decodeHeaders(int streamId, ByteBuf encoded) throws Http2Exception {
    int length = encoded.readableBytes();
    if (length > MAX_BLOCK_BYTES || !copyAndCheckIndexed(encoded, length)) {
      cached.clear();
      return super.decodeHeaders(streamId, encoded);
    }
    for (int i = 0; i < cached.size(); i++) {
      CachedBlock candidate = cached.get(i);
      if (Arrays.equals(candidate.block, 0, candidate.block.length, block, 0, length)) {
        return candidate.headers;
      }
    }
    Http2Headers headers = super.decodeHeaders(streamId, encoded);
    if (cached.size() == MAX_BLOCKS) {
      cached.remove(0);
    }
    cached.add(new CachedBlock(Arrays.copyOf(block, length), headers));
    return headers;
  }

  @Override
  protected Http2Headers newHeaders() {
    return new LenientHeaders(numberOfHeadersGuess());
  }

  /**
   * Copies a block, and returns whether it consists only of indexed fields, which have the high bit
   * set.
   */
  private boolean copyAndCheckIndexed(ByteBuf encoded, int length) {
    encoded.getBytes(encoded.readerIndex(), block, 0, length);
    for (int i = 0; i < length; i++) {
      if (block[i] >= 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Normalizes two things that gRPC clients send and etcd accepts, but Netty's validation rejects.
   * An empty pseudo-header counts as missing: grpc-go sends an empty {@code :authority} for a
   * target such as {@code static:///}. Whitespace around a value is removed, as in HTTP/1.1.
   */
  private static final class LenientHeaders extends DefaultHttp2Headers {
    LenientHeaders(int sizeHint) {
      super(true, true, sizeHint);
    }

    @Override
    public Http2Headers add(CharSequence name, CharSequence value) {
      int start = 0;
      int end = value.length();
      while (start < end && isBlank(value.charAt(start))) {
        start++;
      }
      while (start < end && isBlank(value.charAt(end - 1))) {
        end--;
      }
      if (start == end && PseudoHeaderName.isPseudoHeader(name)) {
        return this;
      }
      return super.add(name, end - start == value.length() ? value : value.subSequence(start, end));
    }

    private static boolean isBlank(char c) {
      return c == ' ' || c == '\t';
    }
  }
}
