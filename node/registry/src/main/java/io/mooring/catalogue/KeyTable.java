package io.mooring.catalogue;

import io.mooring.api.storage.tree.PersistentTree;
import io.mooring.api.storage.tree.TreeEditor;
import io.mooring.api.storage.tree.TreeReader;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** A map from store keys to values, with a memory limit. Not thread-safe. */
final class KeyTable<V> {

  /** The heap size of a small value, its key's array header and their tree entry. */
  private static final int FIXED_BYTES = 96;

  private final long maxBytes;
  private final ToIntFunction<V> valueBytes;
  private final TreeEditor<V> values = PersistentTree.<V>empty().edit();
  private long bytes;

  KeyTable(long maxBytes, ToIntFunction<V> valueBytes) {
    this.maxBytes = maxBytes;
    this.valueBytes = valueBytes;
  }

  @Nullable V get(byte[] key) {
    return values.get(key);
  }

  TreeReader<V> values() {
    return values;
  }

  /**
   * Adds or replaces a value. If it does not fit, this removes any previous value and returns
   * false.
   */
  boolean put(byte[] key, V value) {
    remove(key);
    if (bytes + sizeBytes(key, value) > maxBytes) {
      return false;
    }
    values.put(key, value);
    bytes += sizeBytes(key, value);
    return true;
  }

  void remove(byte[] key) {
    V removed = values.remove(key);
    bytes -= removed == null ? 0 : sizeBytes(key, removed);
  }

  private long sizeBytes(byte[] key, V value) {
    return (long) FIXED_BYTES + key.length + valueBytes.applyAsInt(value);
  }

  long bytes() {
    return bytes;
  }

  PersistentTree<V> freeze() {
    return values.freeze();
  }
}
