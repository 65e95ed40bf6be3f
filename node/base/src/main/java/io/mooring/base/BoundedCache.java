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
 * A cache within the capacity of an account. A put that exceeds it evicts the least recently used
 * entries, so many that the next puts need not. It also shrinks when other accounts need what it
 * has borrowed. Any thread; nothing waits.
 */
public final class BoundedCache {

  /** The map's node and the records around a key and its value. */
  private static final int ENTRY_OVERHEAD_BYTES = 256;

  /** An eviction frees the cache's capacity divided by this number. */
  private static final int EVICTED_PART = 8;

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

  /** An entry with its last use at one moment, since that must not change during a sort. */
  private record Candidate(Object key, Entry entry, long lastUse) {}

  private final MemoryAccount memory;
  private final Map<Object, Entry> entries = new ConcurrentHashMap<>();

  /** Only puts advance it, so that gets share no write. Its even values are the times of gets. */
  private final AtomicLong clock = new AtomicLong();

  /** Creates a cache that has an account to itself. */
  public BoundedCache(MemoryAccount memory) {
    this.memory = memory;
    memory.onShrink(this::evictTo);
  }

  /** Returns the value of a key; null if it has none. */
  public @Nullable Object get(Object key) {
    Entry entry = entries.get(key);
    if (entry == null) {
      return null;
    }
    entry.lastUse = clock.get();
    return entry.value;
  }

  /**
   * Replaces the value of a key. One that would fill the cache alone only removes the old one.
   *
   * @param heldBytes the heap that the key and the value hold
   */
  public void put(Object key, Object value, long heldBytes) {
    update(key, old -> true, value, heldBytes);
  }

  /**
   * Like {@link #put}, unless the key has a value that may stay.
   *
   * @return the value that has stayed, or else the new one
   */
  public Object putUnless(Predicate<Object> mayStay, Object key, Object value, long heldBytes) {
    Entry current = update(key, old -> old == null || !mayStay.test(old.value), value, heldBytes);
    return current == null ? value : current.value;
  }

  /** Like {@link #put}, but only if the key still has this value. */
  public void resize(Object key, Object value, long heldBytes) {
    update(key, old -> old != null && old.value.equals(value), value, heldBytes);
  }

  /** Returns the heap that its entries hold. */
  public long bytes() {
    return memory.usedBytes();
  }

  private @Nullable Entry update(
      Object key, Predicate<@Nullable Entry> replace, Object value, long heldBytes) {
    Entry added = new Entry(value, heldBytes + ENTRY_OVERHEAD_BYTES, clock.addAndGet(2) - 1);
    long capacityBytes = memory.capacityBytes();
    long bytesAfterEviction = capacityBytes - capacityBytes / EVICTED_PART;
    boolean fits = added.bytes <= bytesAfterEviction;
    Entry current =
        entries.compute(
            key,
            (same, old) -> {
              if (!replace.test(old)) {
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
