package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.base.CrcCombiner;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.Deflater;

/**
 * A segment of a response body, either plain or compressed. Immutable.
 *
 * <p>Every Eureka client fetches the whole registry, but a change affects only one application.
 * Each application is therefore compressed separately, into deflate blocks that refer to nothing
 * outside themselves. The segments can then be joined into a gzip stream (RFC 1952) without
 * recompressing anything:
 *
 * <pre>
 *  header │ segment │ segment │ … │ empty last block │ CRC-32 of the text │ length of the text
 * </pre>
 *
 * @param bytes the UTF-8 text, or its deflate blocks; must not be modified
 * @param plainLength the uncompressed length in bytes
 * @param crc the CRC-32 of the text; set only for a compressed segment
 * @param crcShift input for the {@link CrcCombiner}; set only for a compressed segment
 */
@SuppressWarnings("ArrayRecordComponent") // never modified or compared
public record BodySegment(byte[] bytes, int plainLength, int crc, int crcShift) {

  private static final byte[] GZIP_HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, -1};
  private static final byte[] LAST_BLOCK = {1, 0, 0, -1, -1};
  private static final int STORED_HEADER_BYTES = 5;

  /** Shorter text goes into a stored block, which avoids creating a compressor. */
  private static final int MIN_DEFLATED_BYTES = 256;

  /** Returns a segment for an uncompressed body. */
  public static BodySegment plain(String text) {
    byte[] plain = text.getBytes(UTF_8);
    return new BodySegment(plain, plain.length, 0, 0);
  }

  /** Returns a segment for a gzip stream. */
  public static BodySegment compressed(String text) {
    byte[] plain = text.getBytes(UTF_8);
    CRC32 crc = new CRC32();
    crc.update(plain);
    byte[] blocks = plain.length < MIN_DEFLATED_BYTES ? storedBlock(plain) : deflate(plain);
    int crcShift = CrcCombiner.CRC32.shiftOf(plain.length);
    return new BodySegment(blocks, plain.length, (int) crc.getValue(), crcShift);
  }

  /** Joins {@link #plain} segments into the parts of a body. */
  public static List<byte[]> joinPlain(List<BodySegment> segments) {
    return segments.stream().map(BodySegment::bytes).toList();
  }

  /** Joins {@link #compressed} segments into the parts of a gzip stream. */
  public static List<byte[]> joinCompressed(List<BodySegment> segments) {
    List<byte[]> body = new ArrayList<>(segments.size() + 2);
    body.add(GZIP_HEADER);
    int crc = 0;
    int length = 0;
    for (BodySegment segment : segments) {
      body.add(segment.bytes);
      crc = CrcCombiner.CRC32.combine(crc, segment.crc, segment.crcShift);
      length += segment.plainLength;
    }
    byte[] end = new byte[LAST_BLOCK.length + 2 * Integer.BYTES];
    littleEndian(end).put(LAST_BLOCK).putInt(crc).putInt(length);
    body.add(end);
    return body;
  }

  private static byte[] storedBlock(byte[] plain) {
    byte[] block = new byte[STORED_HEADER_BYTES + plain.length];
    littleEndian(block)
        .put((byte) 0)
        .putShort((short) plain.length)
        .putShort((short) ~plain.length)
        .put(plain);
    return block;
  }

  private static ByteBuffer littleEndian(byte[] target) {
    return ByteBuffer.wrap(target).order(ByteOrder.LITTLE_ENDIAN);
  }

  /**
   * Uses a sync flush, which ends the output on a byte boundary without marking any block as final.
   */
  private static byte[] deflate(byte[] plain) {
    Deflater deflater = new Deflater(Deflater.DEFAULT_COMPRESSION, /* nowrap= */ true);
    try {
      deflater.setInput(plain);
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      byte[] buffer = new byte[8 << 10];
      int count;
      do {
        count = deflater.deflate(buffer, 0, buffer.length, Deflater.SYNC_FLUSH);
        out.write(buffer, 0, count);
      } while (count == buffer.length);
      return out.toByteArray();
    } finally {
      deflater.end();
    }
  }
}
