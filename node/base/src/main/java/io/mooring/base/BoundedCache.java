package io.mooring.base;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache bounded by the capacity of a {@link MemoryAccount}. A put that exceeds the capacity
 * evicts a batch of entries, so that the next puts don't have to. The cache also shrinks when other
 * accounts need the memory that it has borrowed. Thread-safe and non-blocking.
 */
public final class BoundedCache {

  /** Accounts for the map node and the objects that wrap the key and value. */
  private static final int ENTRY_OVERHEAD_BYTES = 256;

  /** Each eviction frees 1/8 of the cache's capacity. */
  private static final int EVICTION_DIVISOR = 8;

  private static final class Entry {
    final Object value;
    final long bytes;
    volatile long lastUse;

    Entry(Object value, long bytes, long lastUse) {
      this.value = value;
      this.bytes = bytes;
      this.lastUse = lastUse;
    }
  }

  /**
   * An eviction candidate with a copy of its last-use time, which must not change during the sort.
   */
  private record Candidate(Object key, Entry entry, long lastUse) {}

  private final MemoryAccount memory;
  private final Map<Object, Entry> entries = new ConcurrentHashMap<>();

  /**
   * A logical clock. Only puts advance it, so gets don't contend on it. Gets record even values and
   * puts odd ones.
   */
  private final AtomicLong clock = new AtomicLong();

  /** Creates a cache, which must be the only user of the account. */
  public BoundedCache(MemoryAccount memory) {
    this.memory = memory;
    memory.setShrinkHandler(this::evictTo);
  }

  /** Returns the cached value, or null if there is none. */
  public @Nullable Object get(Object key) {
    Entry entry = entries.get(key);
    if (entry == null) {
      return null;
    }
    entry.lastUse = clock.get();
    return entry.value;
  }

  /**
   * Caches a value, replacing any existing one. A value large enough to fill the cache is not
   * stored, but the old value is still removed.
   *
   * @param heldBytes the heap retained by the key and value
   */
  public void put(Object key, Object value, long heldBytes) {
    update(key, old -> true, value, heldBytes);
  }

  /**
   * Like {@link #put}, but keeps an existing value that satisfies {@code keepExisting}.
   *
   * @return the existing value if it was kept, otherwise the new value
   */
  public Object putUnless(
      Predicate<Object> keepExisting, Object key, Object value, long heldBytes) {
    Entry current =
        update(key, old -> old == null || !keepExisting.test(old.value), value, heldBytes);
    return current == null ? value : current.value;
  }

  /** Like {@link #put}, but only if the key still maps to this value. */
  public void resize(Object key, Object value, long heldBytes) {
    update(key, old -> old != null && old.value.equals(value), value, heldBytes);
  }

  /** Returns the heap retained by the entries. */
  public long bytes() {
    return memory.usedBytes();
  }

  private @Nullable Entry update(
      Object key, Predicate<@Nullable Entry> shouldReplace, Object value, long heldBytes) {
    Entry added = new Entry(value, heldBytes + ENTRY_OVERHEAD_BYTES, clock.addAndGet(2) - 1);
    long capacityBytes = memory.capacityBytes();
    long bytesAfterEviction = capacityBytes - capacityBytes / EVICTION_DIVISOR;
    boolean fits = added.bytes <= bytesAfterEviction;
    Entry current =
        entries.compute(
            key,
            (same, old) -> {
              if (!shouldReplace.test(old)) {
                return old;
              }
              memory.acquire(fits ? added.bytes : 0);
              memory.release(old == null ? 0 : old.bytes);
              return fits ? added : null;
            });
    if (bytes() > capacityBytes) {
      evictTo(bytesAfterEviction);
    }
    return current;
  }

  private void evictTo(long maxBytes) {
    List<Candidate> candidates = new ArrayList<>();
    entries.forEach((key, entry) -> candidates.add(new Candidate(key, entry, entry.lastUse)));
    candidates.sort(Comparator.comparingLong(Candidate::lastUse));
    for (Candidate oldest : candidates) {
      if (bytes() <= maxBytes) {
        return;
      }
      if (entries.remove(oldest.key, oldest.entry)) {
        memory.release(oldest.entry.bytes);
      }
    }
  }
}
