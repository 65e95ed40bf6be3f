package io.mooring.api.util;

import java.nio.ByteBuffer;

/** Operations on buffers that are borrowed, such as from a cursor. */
public final class Buffers {

  private Buffers() {}

  /** Copies the remaining bytes, without changing the buffer's position. */
  public static byte[] toArray(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(buffer.position(), bytes);
    return bytes;
  }

  /** Compares the remaining bytes of two buffers as unsigned values, like keys. */
  public static int compareUnsigned(ByteBuffer a, ByteBuffer b) {
    int at = a.mismatch(b);
    if (at < 0 || at == a.remaining() || at == b.remaining()) {
      return Integer.compare(a.remaining(), b.remaining());
    }
    return Byte.compareUnsigned(a.get(a.position() + at), b.get(b.position() + at));
  }
}
