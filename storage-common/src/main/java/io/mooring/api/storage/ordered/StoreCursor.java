package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;

/**
 * A cursor over a space in ascending key order. Its buffers are read-only, big-endian and borrowed:
 * they are valid until the cursor moves or closes.
 */
public interface StoreCursor extends AutoCloseable {

  /**
   * Moves to the first row at or above a key.
   *
   * @return false when there is no such row
   */
  boolean seek(byte[] from);

  /**
   * Moves to the next row, or to the first one when the cursor was not placed yet.
   *
   * @return false at the end, and on every later call
   */
  boolean next();

  /** The complete key of the current row. */
  ByteBuffer key();

  /** The value of the current row. */
  ByteBuffer value();

  @Override
  void close();
}
