package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;

/**
 * A cursor over a space, in ascending key order. The buffers that it returns are read-only and
 * big-endian, and are valid only until the cursor moves or is closed.
 */
public interface StoreCursor extends AutoCloseable {

  /**
   * Moves to the first row at or above a key.
   *
   * @return false if there is no such row
   */
  boolean seek(byte[] from);

  /**
   * Moves to the next row, or to the first row if the cursor has not been positioned yet.
   *
   * @return false at the end, and on every later call
   */
  boolean next();

  /** Returns the complete key of the current row. */
  ByteBuffer key();

  /** Returns the value of the current row. */
  ByteBuffer value();

  @Override
  void close();
}
