package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A consistent read view of a store. One thread at a time uses it. */
public interface StoreView extends AutoCloseable {

  /**
   * The value of a key, or null.
   *
   * @return a read-only, big-endian buffer, valid until the next {@code get} on this view or its
   *     close; cursors of the view do not affect it
   */
  @Nullable ByteBuffer get(Space space, byte[] key);

  /**
   * {@link #get(Space, byte[])} for a value that has at least {@code minBytes}. A store that copies
   * values can then choose its buffer without reading the value twice.
   */
  default @Nullable ByteBuffer get(Space space, byte[] key, int minBytes) {
    return get(space, key);
  }

  /** Opens a cursor that stands before the first row. Close it before the view. */
  StoreCursor cursor(Space space);

  /**
   * {@link #cursor(Space)} for a walk that ends before the key {@code to}. The store may leave out
   * rows at or above it, which avoids a slow walk over deleted rows after the range.
   */
  default StoreCursor cursor(Space space, byte @Nullable [] to) {
    return cursor(space);
  }

  @Override
  void close();
}
