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
 * A part of a reply's body, plain or compressed. Immutable.
 *
 * <p>Every client of Eureka fetches the whole registry, and a change concerns one application. So
 * each application is compressed by itself, into deflate blocks that refer to nothing outside them.
 * A gzip stream (RFC 1952) is joined from such segments without compressing anything again:
 *
 * <pre>
 *   header │ segment │ segment │ … │ empty last block │ CRC-32 of the text │ length of the text
 * </pre>
 *
 * @param bytes the text in UTF-8, or its deflate blocks; frozen
 * @param plainLength bytes of the text
 * @param crc CRC-32 of the text; only for a compressed segment
 * @param crcShift for the {@link CrcCombiner}; only for a compressed segment
 */
@SuppressWarnings("ArrayRecordComponent") // frozen, and never compared
public record BodySegment(byte[] bytes, int plainLength, int crc, int crcShift) {

  private static final byte[] GZIP_HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, -1};
  private static final byte[] LAST_BLOCK = {1, 0, 0, -1, -1};
  private static final int STORED_HEADER_BYTES = 5;

  /** A shorter text goes into a stored block, which needs no compressor. */
  private static final int MIN_DEFLATED_BYTES = 256;

  /** Returns a segment of a body that is not compressed. */
  public static BodySegment plain(String text) {
    byte[] plain = text.getBytes(UTF_8);
    return new BodySegment(plain, plain.length, 0, 0);
  }

  /** Returns a segment of a gzip stream. */
  public static BodySegment compressed(String text) {
    byte[] plain = text.getBytes(UTF_8);
    CRC32 crc = new CRC32();
    crc.update(plain);
    byte[] blocks = plain.length < MIN_DEFLATED_BYTES ? stored(plain) : deflated(plain);
    int crcShift = CrcCombiner.CRC32.shiftOf(plain.length);
    return new BodySegment(blocks, plain.length, (int) crc.getValue(), crcShift);
  }

  /** Returns the parts of a body that consists of {@link #plain} segments. */
  public static List<byte[]> joinPlain(List<BodySegment> segments) {
    return segments.stream().map(BodySegment::bytes).toList();
  }

  /** Returns the parts of the gzip stream that consists of {@link #compressed} segments. */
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

  private static byte[] stored(byte[] plain) {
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

  /** A sync flush ends the blocks at a byte boundary, and marks none of them as the last. */
  private static byte[] deflated(byte[] plain) {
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
