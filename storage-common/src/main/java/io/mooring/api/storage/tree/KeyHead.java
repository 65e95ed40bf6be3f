package io.mooring.api.storage.tree;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Packs four bytes of a key into an {@code int}, which can then be compared without accessing the
 * key.
 */
public final class KeyHead {

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

  private KeyHead() {}

  /**
   * Returns the four bytes at an offset, padded with zeros past the end of the key. If two keys are
   * equal before the offset, the one with the lower result sorts first. Equal results are
   * inconclusive.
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
