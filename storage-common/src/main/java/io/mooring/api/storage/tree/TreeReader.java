package io.mooring.api.storage.tree;

import org.jspecify.annotations.Nullable;

/** The read operations that frozen trees and editors share. */
public sealed interface TreeReader<V> permits PersistentTree, TreeEditor {

  /** Number of entries; O(1). */
  long size();

  /** The value of a key, or null. The key array is not kept. */
  @Nullable V get(byte[] key);

  /**
   * The number of keys in a range, in O(log n).
   *
   * @param from first key, inclusive
   * @param to end of the range, exclusive; null for no end. The range is empty unless it is above
   *     {@code from}
   */
  long count(byte[] from, byte @Nullable [] to);

  /**
   * A cursor that stands before the first entry of a range. It needs no closing. A cursor over an
   * editor is valid until the next change of the editor.
   *
   * @param from first key, inclusive
   * @param to end of the range, exclusive; null for no end. The range is empty unless it is above
   *     {@code from}
   */
  TreeCursor<V> cursor(byte[] from, byte @Nullable [] to);
}
