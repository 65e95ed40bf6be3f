package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds rows in {@link Space#DEAD} for one slice of compaction. The tombstones of a deleted range
 * come in key order, and the step of a cursor costs a fraction of a get.
 */
final class DeadLookup implements AutoCloseable {

  /** Ascending keys after which a cursor is worth opening. */
  private static final int RUN_KEYS = 16;

  private final StoreView view;
  private byte[] lastKey = Row.NO_BYTES;
  private int ascending;

  /** While open, it stands at the first row at or above {@link #lastKey}. */
  private @Nullable StoreCursor cursor;

  private boolean hasRow;

  DeadLookup(StoreView view) {
    this.view = view;
  }

  /** The row of a key, borrowed until the next call, or null. */
  @Nullable ByteBuffer get(byte[] key) {
    ascending = Arrays.compareUnsigned(lastKey, key) < 0 ? ascending + 1 : 0;
    lastKey = key;
    if (ascending < RUN_KEYS) {
      close();
      return view.get(Space.DEAD, key);
    }
    ByteBuffer wanted = ByteBuffer.wrap(key);
    StoreCursor rows = cursor;
    if (rows == null) {
      rows = view.cursor(Space.DEAD);
      cursor = rows;
      hasRow = rows.seek(key);
    } else if (hasRow && Space.compareKeys(rows.key(), wanted) < 0) {
      hasRow = rows.next() && (Space.compareKeys(rows.key(), wanted) >= 0 || rows.seek(key));
    }
    return hasRow && Space.compareKeys(rows.key(), wanted) == 0 ? rows.value() : null;
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
      cursor = null;
    }
  }
}
