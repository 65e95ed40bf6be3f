package io.mooring.api.storage.ordered;

import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A Bloom filter of the existing keys, which lets a put of a new key skip the store lookup.
 *
 * <p>The filter is not persisted, and costs nothing until many lookups have missed. It is then
 * built incrementally by scanning all keys, and can exclude keys only in the range scanned so far.
 * Deleted keys are never removed. A saturated filter lets lookups through again, and the resulting
 * misses trigger a rebuild.
 *
 * <p>Invariant: every existing key below {@link #scannedEnd} has been added. Apply thread only.
 */
final class KeyFilter {

  /** A filter is built once the number of misses reaches 1/16 of the key count. */
  private static final int MISSES_DIVISOR = 16;

  /** Keys scanned per miss. Reading them costs about as much as a few misses. */
  private static final int KEYS_PER_MISS = 32;

  /** Limits a step to a few milliseconds. */
  private static final int MAX_STEP_KEYS = 4_096;

  /**
   * Limits the bytes per step. A store may read values along with their keys, so large values mean
   * fewer keys per step.
   */
  private static final long MAX_STEP_BYTES = 4 << 20;

  /** Sizes a new filter. The false positive rate reaches 2% once the key count has tripled. */
  private static final int BITS_PER_KEY = 32;

  /** With fewer bits per key, the false positive rate would be too high to justify the scan. */
  private static final int MIN_BITS_PER_KEY = 12;

  /** Bits set per key. They are all in one word, so a lookup touches a single cache line. */
  private static final int BITS_SET_PER_KEY = 5;

  /** A new filter has at least 1/8 of the maximum size, so that rebuilds are rare. */
  private static final int MIN_SIZE_DIVISOR = 8;

  private final long maxWords;
  private final int minMisses;
  private long[] words = {};

  /** Keys from here on have not been scanned yet. Null once the scan is complete. */
  private byte @Nullable [] scannedEnd = Row.NO_BYTES;

  /** Store lookups that have found no key since the last scan step. */
  private long misses;

  /**
   * @param maxBytes the filter's maximum size
   * @param minMisses the minimum number of misses before a filter is built
   */
  KeyFilter(long maxBytes, int minMisses) {
    maxWords = Math.min(maxBytes / Long.BYTES, 1 << 30);
    this.minMisses = minMisses;
  }

  /** Returns true if the key definitely does not exist. */
  boolean isDefinitelyAbsent(byte[] key) {
    if (words.length == 0 || (scannedEnd != null && Arrays.compareUnsigned(key, scannedEnd) >= 0)) {
      return false;
    }
    long hash = hash(ByteBuffer.wrap(key));
    long bits = bitsOf(hash);
    return (words[wordOf(hash)] & bits) != bits;
  }

  /** Adds a key that is being created. */
  void add(byte[] key) {
    if (words.length > 0) {
      add(ByteBuffer.wrap(key));
    }
  }

  private void add(ByteBuffer key) {
    long hash = hash(key);
    words[wordOf(hash)] |= bitsOf(hash);
  }

  /** Records a lookup that reached the store and found no key. */
  void recordMiss() {
    misses++;
  }

  /** Returns whether {@link #advance} should be called, given the store's key count. */
  boolean hasWork(long keyCount) {
    if (isBuilding()) {
      return misses > 0;
    }
    return misses >= Math.max(minMisses, keyCount / MISSES_DIVISOR)
        && keyCount * MIN_BITS_PER_KEY < maxWords * Long.SIZE;
  }

  private boolean isBuilding() {
    return words.length > 0 && scannedEnd != null;
  }

  /**
   * Runs the next scan step, starting a new filter if no scan is in progress.
   *
   * @param keys reads the newest commit; no batch may be open
   */
  void advance(VersionReader keys) {
    long keyCount = keys.state().keyCount();
    byte[] from = scannedEnd;
    if (from == null || words.length == 0) {
      long desiredWords =
          Math.max(maxWords / MIN_SIZE_DIVISOR, keyCount * BITS_PER_KEY / Long.SIZE);
      words = new long[(int) Math.max(1, Math.min(maxWords, desiredWords))];
      from = Row.NO_BYTES;
      scannedEnd = from;
    }
    long bytesPerKey = 1 + keys.state().logicalBytes() / Math.max(1, keyCount);
    long maxStepKeys = Math.clamp(MAX_STEP_BYTES / bytesPerKey, 1, MAX_STEP_KEYS);
    long left = Math.min(maxStepKeys, misses * KEYS_PER_MISS);
    misses = 0;
    try (VersionCursor cursor = keys.range(from, null, keys.state().revision())) {
      while (cursor.next()) {
        if (left-- == 0) {
          scannedEnd = Buffers.toArray(cursor.key());
          return;
        }
        add(cursor.key());
      }
    }
    scannedEnd = null;
  }

  /**
   * Returns the memory in use. May be called on any thread, but the value may be slightly stale.
   */
  long usedBytes() {
    return (long) words.length * Long.BYTES;
  }

  private int wordOf(long hash) {
    return (int) (((hash >>> Integer.SIZE) * words.length) >>> Integer.SIZE);
  }

  private static long bitsOf(long hash) {
    long bits = 0;
    for (int i = 0; i < BITS_SET_PER_KEY; i++) {
      bits |= 1L << (hash >>> (6 * i)); // a shift uses only the lowest six bits
    }
    return bits;
  }

  /** Reads single bytes, so that the result does not depend on the buffer's byte order. */
  private static long hash(ByteBuffer key) {
    long hash = 0xcbf29ce484222325L;
    for (int at = key.position(); at < key.limit(); at++) {
      hash = (hash ^ (key.get(at) & 0xff)) * 0x100000001b3L;
    }
    hash = (hash ^ (hash >>> 32)) * 0x9e3779b97f4a7c15L;
    hash = (hash ^ (hash >>> 29)) * 0xbf58476d1ce4e5b9L;
    return hash ^ (hash >>> 32);
  }
}
