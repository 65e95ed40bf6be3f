package io.mooring.api.storage;

/**
 * A cursor over the rows of a {@link Table}. The arrays that it returns never change and may be
 * retained.
 */
public interface TableCursor extends AutoCloseable {

  /**
   * Advances to the next row.
   *
   * @return false at the end, and on every later call
   */
  boolean next();

  /** Returns the key of the current row. */
  byte[] key();

  /** Returns the value of the current row. */
  byte[] value();

  @Override
  void close();
}
