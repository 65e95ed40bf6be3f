package io.mooring.api.storage.tree;

import org.jspecify.annotations.Nullable;

/** The read operations that frozen trees and editors share. */
public sealed interface TreeReader<V> permits PersistentTree, TreeEditor {

  /** Returns the number of entries, in O(1). */
  long size();

  /** Returns a key's value, or null. The key array is not retained. */
  @Nullable V get(byte[] key);

  /**
   * Returns the number of keys in a range, in O(log n).
   *
   * @param from the first key, inclusive
   * @param to the end of the range, exclusive, or null for no upper bound. The range is empty
   *     unless this is greater than {@code from}
   */
  long count(byte[] from, byte @Nullable [] to);

  /**
   * Returns a cursor positioned before the first entry of a range. It does not need to be closed. A
   * cursor over an editor is valid only until the next edit.
   *
   * @param from the first key, inclusive
   * @param to the end of the range, exclusive, or null for no upper bound. The range is empty
   *     unless this is greater than {@code from}
   */
  TreeCursor<V> cursor(byte[] from, byte @Nullable [] to);
}
