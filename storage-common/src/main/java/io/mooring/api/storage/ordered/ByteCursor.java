package io.mooring.api.storage.ordered;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Reads and writes varints and big-endian numbers in a byte array. This avoids {@code ByteBuffer},
 * which checks its limit and updates its position for every byte; that would be most of the cost of
 * a short record. Not thread-safe.
 */
final class ByteCursor {

  static final int MAX_VARINT_BYTES = 10;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  byte[] bytes = Row.NO_BYTES;
  int position;

  /** Starts writing up to {@code maxBytes} into an array that this cursor owns. */
  ByteCursor beginWriting(int maxBytes) {
    if (bytes.length < maxBytes) {
      bytes = new byte[maxBytes];
    }
    position = 0;
    return this;
  }

  /** Starts reading the given array. A cursor that reads must not also be used for writing. */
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
