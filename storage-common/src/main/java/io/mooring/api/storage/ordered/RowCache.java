package io.mooring.api.storage.ordered;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A limited cache of the newest versions of keys. Any thread may fill it, and it never returns a
 * stale version.
 *
 * <p>Each slot has one entry and the main revision of the last change of any key in this slot. An
 * entry also has the revision at which its row was the newest version. It is valid only while no
 * change in the slot is later than that. The apply thread updates the slot before it publishes a
 * commit. So a slow reader that offers a row which it read before the commit has no effect: the
 * revision of its row is too low.
 *
 * <p>A row gets in only when its key is missed twice in a row in its slot. Reads scattered over a
 * large store would otherwise replace entries all the time, and the collector would copy each of
 * them, for hardly a hit. With few keys in a slot most misses are second ones, so a full cache
 * takes only some of these rows; a hot key is soon among them.
 */
final class RowCache {

  /** Several slots for each entry of the usual size, so that few keys share one. */
  private static final int BYTES_PER_SLOT = 128;

  /** Slots that one offer may clear to make space. */
  private static final int EVICTION_SLOTS = 64;

  /** Larger rows are not cached: they would evict too many others. */
  static final int LARGEST_ROW_BYTES = 16 << 10;

  /** A full cache admits one in so many of the keys that were missed twice. */
  private static final int FULL_ADMISSION_PART = 64;

  private static final int ENTRY_OVERHEAD_BYTES = 40;

  private record Entry(Row row, long asOfMain) {}

  private final AtomicReferenceArray<@Nullable Entry> entries;
  private final AtomicLongArray changedMain;

  /** Hash of the key that was missed last in each slot. A race only changes what is admitted. */
  private final int[] missedHash;

  private int repeatedMisses; // a race only changes what is admitted

  private final AtomicLong usedBytes = new AtomicLong();
  private final long maxBytes;
  private final int mask;

  RowCache(long maxBytes) {
    this.maxBytes = maxBytes;
    int slots = (int) Math.min(1 << 20, Math.max(64, maxBytes / BYTES_PER_SLOT));
    int size = Integer.highestOneBit(slots);
    entries = new AtomicReferenceArray<>(size);
    changedMain = new AtomicLongArray(size);
    missedHash = new int[size];
    mask = size - 1;
  }

  /** The newest version of a key if it is cached, with or without its payload. Any thread. */
  @Nullable Row newest(byte[] key) {
    int slot = slot(key);
    Entry entry = entries.get(slot);
    // Read the entry first and the change revision second: if the revision is still low enough now,
    // the entry was valid when it was read.
    if (entry == null || changedMain.get(slot) > entry.asOfMain) {
      return null;
    }
    return Arrays.equals(entry.row.key, key) ? entry.row : null;
  }

  /** Counts a miss, and returns whether the row of the key is worth offering. Any thread. */
  boolean admits(byte[] key) {
    int hash = hash(key);
    int slot = hash & mask;
    int before = missedHash[slot];
    missedHash[slot] = hash;
    long used = usedBytes.get();
    if (before != hash) {
      return before == 0 && used < maxBytes / 4; // a cache that is nearly empty has nothing to lose
    }
    boolean full = used > maxBytes - maxBytes / 8;
    return !full || ++repeatedMisses % FULL_ADMISSION_PART == 0;
  }

  /**
   * Offers the newest version of a key. Any thread.
   *
   * @param asOfMain main revision of the state in which the row was the newest version
   */
  void offer(Row row, long asOfMain) {
    int slot = slot(row.key);
    int bytes = bytes(row);
    if (bytes > LARGEST_ROW_BYTES || changedMain.get(slot) > asOfMain) {
      return;
    }
    for (int i = 0; usedBytes.get() + bytes > maxBytes; i++) {
      if (i == EVICTION_SLOTS) {
        return;
      }
      evict((slot + i) & mask);
    }
    Entry displaced = entries.getAndSet(slot, new Entry(row, asOfMain));
    usedBytes.addAndGet(bytes - (displaced == null ? 0 : bytes(displaced.row)));
  }

  /** Invalidates a key before its change is published. Apply thread. */
  void changed(byte[] key, long main) {
    int slot = slot(key);
    changedMain.setRelease(slot, main); // the publication that follows is a full fence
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
