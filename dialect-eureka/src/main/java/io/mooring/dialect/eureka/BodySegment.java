package io.mooring.dialect.eureka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.Deflater;

/**
 * A part of a body, plain or compressed. Compressed ones refer to nothing outside themselves, so a
 * gzip stream can be joined from them, and only a part that has changed is compressed again.
 *
 * @param crc CRC-32 of the plain bytes
 * @param shift what a CRC before this part is multiplied by: x to the power of its bits
 */
record BodySegment(byte[] bytes, int plainLength, int crc, int shift) {

  private static final byte[] GZIP_HEADER = {0x1f, (byte) 0x8b, 8, 0, 0, 0, 0, 0, 0, -1};
  private static final byte[] LAST_BLOCK = {1, 0, 0, -1, -1};
  private static final int CRC_POLYNOMIAL = 0xedb88320;

  /** The polynomial 1; CRC-32 keeps the lowest power in the highest bit. */
  private static final int ONE = 1 << 31;

  /** A shorter text is stored, which needs no compressor. */
  private static final int MIN_COMPRESSED_BYTES = 256;

  static BodySegment of(String text, boolean gzip) {
    byte[] plain = text.getBytes(UTF_8);
    if (!gzip) {
      return new BodySegment(plain, plain.length, 0, 0);
    }
    CRC32 crc = new CRC32();
    crc.update(plain);
    byte[] blocks = plain.length < MIN_COMPRESSED_BYTES ? stored(plain) : deflated(plain);
    return new BodySegment(blocks, plain.length, (int) crc.getValue(), shiftOf(plain.length));
  }

  private static byte[] stored(byte[] plain) {
    return ByteBuffer.allocate(5 + plain.length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put((byte) 0)
        .putShort((short) plain.length)
        .putShort((short) ~plain.length)
        .put(plain)
        .array();
  }

  private static byte[] deflated(byte[] plain) {
    Deflater deflater = new Deflater(Deflater.DEFAULT_COMPRESSION, true);
    try {
      deflater.setInput(plain);
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      byte[] buffer = new byte[8 << 10];
      for (int count = buffer.length; count == buffer.length; out.write(buffer, 0, count)) {
        count = deflater.deflate(buffer, 0, buffer.length, Deflater.SYNC_FLUSH);
      }
      return out.toByteArray();
    } finally {
      deflater.end();
    }
  }

  /** Returns the body that parts make, all of which are compressed or none. */
  static List<byte[]> join(List<BodySegment> pieces, boolean gzip) {
    if (!gzip) {
      return pieces.stream().map(BodySegment::bytes).toList();
    }
    List<byte[]> body = new ArrayList<>(pieces.size() + 2);
    body.add(GZIP_HEADER);
    int crc = 0;
    int length = 0;
    for (BodySegment piece : pieces) {
      body.add(piece.bytes);
      crc = multiply(crc, piece.shift) ^ piece.crc;
      length += piece.plainLength;
    }
    ByteBuffer end = ByteBuffer.allocate(LAST_BLOCK.length + 8).order(ByteOrder.LITTLE_ENDIAN);
    body.add(end.put(LAST_BLOCK).putInt(crc).putInt(length).array());
    return body;
  }

  private static int shiftOf(int length) {
    int result = ONE;
    int power = ONE >>> Byte.SIZE;
    for (int rest = length; rest != 0; rest >>>= 1) {
      result = (rest & 1) == 0 ? result : multiply(result, power);
      power = multiply(power, power);
    }
    return result;
  }

  /** Multiplies two polynomials, modulo that of CRC-32. */
  private static int multiply(int left, int right) {
    int product = 0;
    int shifted = right;
    for (int rest = left; rest != 0; rest <<= 1) {
      product ^= rest < 0 ? shifted : 0;
      shifted = (shifted >>> 1) ^ ((shifted & 1) == 0 ? 0 : CRC_POLYNOMIAL);
    }
    return product;
  }
}
