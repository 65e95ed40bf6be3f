package io.mooring.api.storage.ordered;

import io.mooring.api.storage.Table;
import org.jspecify.annotations.Nullable;

/**
 * A small-table row that has not been written to the store yet.
 *
 * @param storeKey the table ID followed by the row key
 * @param value null if the row was deleted
 */
@SuppressWarnings("ArrayRecordComponent") // never modified, and compared only by identity
record TableRow(byte[] storeKey, byte @Nullable [] value) {

  private static final int OVERHEAD_BYTES = 96;

  /** Returns a table row's key in {@link Space#TABLE}. */
  static byte[] storeKey(Table table, byte[] key) {
    byte[] storeKey = new byte[key.length + 1];
    storeKey[0] = (byte) table.id();
    System.arraycopy(key, 0, storeKey, 1, key.length);
    return storeKey;
  }

  int heapBytes() {
    byte[] bytes = value;
    return OVERHEAD_BYTES + storeKey.length + (bytes == null ? 0 : bytes.length);
  }
}
