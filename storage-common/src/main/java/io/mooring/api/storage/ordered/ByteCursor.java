package io.mooring.api.storage.ordered;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Writes and reads varints and big-endian numbers in an array. A {@code ByteBuffer} checks its
 * limit and stores its position for each byte, which is most of the cost of a short record. One
 * thread at a time.
 */
final class ByteCursor {

  static final int MAX_VARINT_BYTES = 10;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  byte[] bytes = Row.NO_BYTES;
  int position;

  /** Begins to write at most so many bytes, into an array of this cursor's own. */
  ByteCursor beginWriting(int maxBytes) {
    if (bytes.length < maxBytes) {
      bytes = new byte[maxBytes];
    }
    position = 0;
    return this;
  }

  /** Begins to read an array. Such a cursor must not be used for writing. */
  ByteCursor beginReading(byte[] array, int offset) {
    bytes = array;
    position = offset;
    return this;
  }

  void putByte(int value) {
    bytes[position++] = (byte) value;
  }

  void putInt(int value) {
    INT.set(bytes, position, value);
    position += Integer.BYTES;
  }

  void putLong(long value) {
    LONG.set(bytes, position, value);
    position += Long.BYTES;
  }

  void putBytes(byte[] source, int length) {
    System.arraycopy(source, 0, bytes, position, length);
    position += length;
  }

  void putVarint(long value) {
    int at = position;
    long rest = value;
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      bytes[at++] = (byte) (rest | 0x80);
    }
    bytes[at] = (byte) rest;
    position = at + 1;
  }

  long getVarint() {
    int at = position;
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[at++];
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        position = at;
        return value;
      }
    }
  }

  static int varintBytes(long value) {
    int bits = Long.SIZE - Long.numberOfLeadingZeros(value | 1);
    return (bits + 6) / 7;
  }
}
