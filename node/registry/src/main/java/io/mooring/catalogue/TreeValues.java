package io.mooring.catalogue;

import io.mooring.api.storage.tree.TreeCursor;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Supplier;

/** Iterates over the values of a tree without copying them. */
final class TreeValues<V> implements Iterator<V> {

  private final TreeCursor<V> cursor;
  private boolean hasNext;

  private TreeValues(TreeCursor<V> cursor) {
    this.cursor = cursor;
    this.hasNext = cursor.next();
  }

  /** Returns an iterable that opens a new cursor for each iteration. */
  static <V> Iterable<V> of(Supplier<TreeCursor<V>> cursors) {
    return () -> new TreeValues<>(cursors.get());
  }

  @Override
  public boolean hasNext() {
    return hasNext;
  }

  @Override
  public V next() {
    if (!hasNext) {
      throw new NoSuchElementException();
    }
    V value = cursor.value();
    hasNext = cursor.next();
    return value;
  }
}
