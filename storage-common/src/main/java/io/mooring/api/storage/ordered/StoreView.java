package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A consistent read view of a store. Only one thread at a time uses it. */
public interface StoreView extends AutoCloseable {

  /**
   * Returns a key's value, or null if the key does not exist.
   *
   * @return a read-only, big-endian buffer that is valid until the next {@code get} on this view or
   *     until the view is closed. The view's cursors do not invalidate it
   */
  @Nullable ByteBuffer get(Space space, byte[] key);

  /**
   * Like {@link #get(Space, byte[])}, for a value that is known to be at least {@code minBytes}
   * long. A store that copies values can use this hint to choose a buffer without reading the value
   * twice.
   */
  default @Nullable ByteBuffer get(Space space, byte[] key, int minBytes) {
    return get(space, key);
  }

  /** Opens a cursor positioned before the first row. It must be closed before the view. */
  StoreCursor cursor(Space space);

  /**
   * Like {@link #cursor(Space)}, for a scan that stops before the key {@code to}. The store may
   * omit rows at or above that key, which avoids a slow scan over deleted rows past the end of the
   * range.
   */
  default StoreCursor cursor(Space space, byte @Nullable [] to) {
    return cursor(space);
  }

  @Override
  void close();
}
