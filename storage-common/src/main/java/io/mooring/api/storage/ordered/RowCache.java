package io.mooring.api.storage.ordered;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A bounded cache of the newest versions of keys. Any thread may populate it, and it never returns
 * a stale version.
 *
 * <p>Each slot holds one entry, plus the main revision of the last change to any key that maps to
 * the slot. An entry records the revision at which its row was the newest version, and is valid
 * only while the slot has no later change. The apply thread updates the slot before it publishes a
 * commit. If a slow reader then offers a row that it read before the commit, the offer has no
 * effect, because its revision is too low.
 *
 * <p>A row is admitted only after two consecutive misses for its key in its slot. Otherwise, reads
 * scattered over a large store would constantly replace entries. That would yield hardly any hits,
 * and the garbage collector would copy every entry. When few keys share a slot, most misses are
 * repeats, so a full cache admits only a sample of those rows. A hot key is soon sampled.
 */
final class RowCache {

  /** Provides several slots per typical entry, so that few keys share a slot. */
  private static final int BYTES_PER_SLOT = 128;

  /** Maximum number of slots that one offer may evict to make room. */
  private static final int MAX_EVICTED_SLOTS = 64;

  /** Larger rows are not cached, because they would evict too many others. */
  static final int MAX_ROW_BYTES = 16 << 10;

  /** A full cache admits one in 64 of the keys that missed twice. */
  private static final int FULL_ADMISSION_INTERVAL = 64;

  private static final int ENTRY_OVERHEAD_BYTES = 40;

  private record Entry(Row row, long asOfMain) {}

  private final AtomicReferenceArray<@Nullable Entry> entries;
  private final AtomicLongArray changedMain;

  /**
   * The hash of the last key that missed in each slot. A data race only affects which rows are
   * admitted.
   */
  private final int[] missedHash;

  private int repeatedMisses; // a data race only affects which rows are admitted

  private final AtomicLong usedBytes = new AtomicLong();
  private final long maxBytes;
  private final int mask;

  RowCache(long maxBytes) {
    this.maxBytes = maxBytes;
    int slots = Math.clamp(maxBytes / BYTES_PER_SLOT, 64, 1 << 20);
    int size = Integer.highestOneBit(slots);
    entries = new AtomicReferenceArray<>(size);
    changedMain = new AtomicLongArray(size);
    missedHash = new int[size];
    mask = size - 1;
  }

  /**
   * Returns the newest version of a key, with or without its payload, or null if it is not cached.
   * May be called on any thread.
   */
  @Nullable Row newest(byte[] key) {
    int slot = slot(key);
    Entry entry = entries.get(slot);
    // Read the entry before the change revision. If the revision is still low enough afterward, the
    // entry was valid when it was read.
    if (entry == null || changedMain.get(slot) > entry.asOfMain) {
      return null;
    }
    return Arrays.equals(entry.row.key, key) ? entry.row : null;
  }

  /**
   * Records a miss, and returns whether the key's row is worth offering. May be called on any
   * thread.
   */
  boolean shouldAdmit(byte[] key) {
    int hash = hash(key);
    int slot = hash & mask;
    int previousHash = missedHash[slot];
    missedHash[slot] = hash;
    long used = usedBytes.get();
    if (previousHash != hash) {
      return previousHash == 0
          && used < maxBytes / 4; // a nearly empty cache admits on the first miss
    }
    boolean full = used > maxBytes - maxBytes / 8;
    return !full || ++repeatedMisses % FULL_ADMISSION_INTERVAL == 0;
  }

  /**
   * Offers the newest version of a key to the cache. May be called on any thread.
   *
   * @param asOfMain the main revision of the state in which the row was the newest version
   */
  void offer(Row row, long asOfMain) {
    int slot = slot(row.key);
    int bytes = bytes(row);
    if (bytes > MAX_ROW_BYTES || changedMain.get(slot) > asOfMain) {
      return;
    }
    for (int i = 0; usedBytes.get() + bytes > maxBytes; i++) {
      if (i == MAX_EVICTED_SLOTS) {
        return;
      }
      evict((slot + i) & mask);
    }
    Entry displaced = entries.getAndSet(slot, new Entry(row, asOfMain));
    usedBytes.addAndGet(bytes - (displaced == null ? 0 : bytes(displaced.row)));
  }

  /** Invalidates a key. The apply thread calls this before publishing a change to the key. */
  void invalidate(byte[] key, long main) {
    int slot = slot(key);
    changedMain.setRelease(slot, main); // publishing the commit afterward is a full fence
    evict(slot);
  }

  private void evict(int slot) {
    if (entries.get(slot) != null) {
      Entry displaced = entries.getAndSet(slot, null);
      usedBytes.addAndGet(displaced == null ? 0 : -bytes(displaced.row));
    }
  }

  long usedBytes() {
    return usedBytes.get();
  }

  private static int bytes(Row row) {
    return row.heapBytes() + ENTRY_OVERHEAD_BYTES;
  }

  private int slot(byte[] key) {
    return hash(key) & mask;
  }

  private static int hash(byte[] key) {
    int hash = Arrays.hashCode(key) * 0x9e3779b9;
    return hash ^ (hash >>> 15);
  }
}
