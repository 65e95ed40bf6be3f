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
}
