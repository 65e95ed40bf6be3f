package io.mooring.api.storage.tree;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Four bytes of a key as a number, which can be compared without reading the key. */
public final class KeyHead {

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private KeyHead() {}

  /**
   * Returns the bytes from an offset on, with zeros after the key's end. Of two keys that are equal
   * before the offset, the one with the lower number is lower; equal numbers say nothing.
   */
  public static int of(byte[] key, int offset) {
    if (offset + Integer.BYTES <= key.length) {
      return (int) INT.get(key, offset) ^ Integer.MIN_VALUE;
    }
    int head = 0;
    for (int at = offset; at < offset + Integer.BYTES; at++) {
      head = head << Byte.SIZE | (at < key.length ? key[at] & 0xff : 0);
    }
    return head ^ Integer.MIN_VALUE;
  }
}
