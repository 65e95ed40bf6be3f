package io.mooring.base;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A cache with a limit in bytes, which evicts the least recently used entries. Any thread. */
public final class BoundedCache {

  /** The map's node and the records around a key and its value. */
  private static final int ENTRY_OVERHEAD_BYTES = 256;

  private record Entry(Object value, long bytes) {}

  private final long maxBytes;
  private final Map<Object, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  public BoundedCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the value of a key; null if it has none. */
  public synchronized @Nullable Object get(Object key) {
    Entry entry = entries.get(key);
    return entry == null ? null : entry.value;
  }

  /**
   * Replaces the value of a key. One that is larger than the whole cache only removes the old one.
   *
   * @param heldBytes the heap that the key and the value hold
   */
  public synchronized void put(Object key, Object value, long heldBytes) {
    Entry old = entries.remove(key);
    bytes -= old == null ? 0 : old.bytes;
    Entry entry = new Entry(value, heldBytes + ENTRY_OVERHEAD_BYTES);
    if (entry.bytes > maxBytes) {
      return;
    }
    for (Iterator<Entry> oldest = entries.values().iterator(); bytes + entry.bytes > maxBytes; ) {
      bytes -= oldest.next().bytes;
      oldest.remove();
    }
    entries.put(key, entry);
    bytes += entry.bytes;
  }

  /**
   * Like {@link #put}, unless the key has a value that may stay.
   *
   * @return the value that the key has now, which may have been evicted at once
   */
  public synchronized Object putUnless(
      Predicate<Object> mayStay, Object key, Object value, long heldBytes) {
    Object old = get(key);
    if (old != null && mayStay.test(old)) {
      return old;
    }
    put(key, value, heldBytes);
    return value;
  }

  /** Like {@link #put}, but only if the key still has this value. */
  public synchronized void resize(Object key, Object value, long heldBytes) {
    if (value.equals(get(key))) {
      put(key, value, heldBytes);
    }
  }

  /** Returns the heap that its entries hold. */
  public synchronized long bytes() {
    return bytes;
  }
}
