package io.mooring.api.storage.ordered;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Looks up rows in {@link Space#DEAD} during one compaction slice. The tombstones of a deleted
 * range arrive in key order, so it switches to a cursor for them: a cursor step costs a fraction of
 * a get.
 */
final class DeadLookup implements AutoCloseable {

  /** Number of consecutive ascending keys after which opening a cursor pays off. */
  private static final int MIN_ASCENDING_KEYS = 16;

  private final StoreView view;
  private byte[] lastKey = Row.NO_BYTES;
  private int ascendingKeyCount;

  /** While open, positioned at the first row at or above {@link #lastKey}. */
  private @Nullable StoreCursor cursor;

  private boolean hasRow;

  DeadLookup(StoreView view) {
    this.view = view;
  }

  /** Returns a key's row, or null. The buffer is valid until the next call. */
  @Nullable ByteBuffer get(byte[] key) {
    ascendingKeyCount = Arrays.compareUnsigned(lastKey, key) < 0 ? ascendingKeyCount + 1 : 0;
    lastKey = key;
    if (ascendingKeyCount < MIN_ASCENDING_KEYS) {
      close();
      return view.get(Space.DEAD, key);
    }
    ByteBuffer targetKey = ByteBuffer.wrap(key);
    StoreCursor rows = cursor;
    if (rows == null) {
      rows = view.cursor(Space.DEAD);
      cursor = rows;
      hasRow = rows.seek(key);
    } else if (hasRow && Space.compareKeys(rows.key(), targetKey) < 0) {
      hasRow = rows.next() && (Space.compareKeys(rows.key(), targetKey) >= 0 || rows.seek(key));
    }
    return hasRow && Space.compareKeys(rows.key(), targetKey) == 0 ? rows.value() : null;
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
      cursor = null;
    }
  }
}
