package io.mooring.api.storage.ordered;

import io.mooring.api.storage.VersionCursor;
import io.mooring.api.storage.VersionReader;
import io.mooring.api.util.Buffers;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A Bloom filter of the keys that exist, so that the put of a new key need not read the store to
 * learn that it is absent.
 *
 * <p>It is not stored, and costs nothing until many lookups have found no key. Then it is built by
 * a walk over all keys, in steps, and answers for those that the walk has passed. Deleted keys stay
 * in it. A filter that has filled up lets lookups through again, which leads to a new one.
 *
 * <p>Invariant: each existing key below {@link #end} has been added. Apply thread.
 */
final class KeyFilter {

  /** A filter is built when the misses reach the number of keys divided by this. */
  private static final int MISSES_PART = 16;

  /** Keys that the walk passes for each miss; reading them costs about as much as a few misses. */
  private static final int KEYS_PER_MISS = 32;

  /** Limits a step to a few milliseconds. */
  private static final int STEP_KEYS = 4_096;

  /** A store may read the values with their keys, so a step has fewer keys if values are large. */
  private static final long STEP_BYTES = 4 << 20;

  /** Size of a new filter. When the keys have tripled, 2 % of the absent ones get through. */
  private static final int BITS_PER_KEY = 32;

  /** A filter with fewer bits would let too many keys through to be worth its walk. */
  private static final int MIN_BITS_PER_KEY = 12;

  /** Bits of a key. All are in one word, so a lookup touches one cache line. */
  private static final int KEY_BITS = 5;

  /** Ratio of the largest filter to the smallest, which is so large that it is seldom rebuilt. */
  private static final int SMALLEST_PART = 8;

  private final long maxWords;
  private final int minMisses;
  private long[] words = {};

  /** The keys from here on have not been walked. Null when all have been. */
  private byte @Nullable [] end = Row.NO_BYTES;

  /** Lookups that found no key in the store, since the last step or the end of the walk. */
  private long misses;

  /**
   * @param maxBytes limit of the filter's size
   * @param minMisses no filter is built for fewer misses
   */
  KeyFilter(long maxBytes, int minMisses) {
    maxWords = Math.min(maxBytes / Long.BYTES, 1 << 30);
    this.minMisses = minMisses;
  }

  /** Whether a key certainly does not exist. */
  boolean excludes(byte[] key) {
    if (words.length == 0 || (end != null && Arrays.compareUnsigned(key, end) >= 0)) {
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

  /** Counts a lookup that went to the store and found no key. */
  void missed() {
    misses++;
  }

  /** Whether {@link #advance} is due, in a store with so many keys. */
  boolean hasWork(long keyCount) {
    if (isWalking()) {
      return misses > 0;
    }
    return misses >= Math.max(minMisses, keyCount / MISSES_PART)
        && keyCount * MIN_BITS_PER_KEY < maxWords * Long.SIZE;
  }

  private boolean isWalking() {
    return words.length > 0 && end != null;
  }

  /**
   * Takes a step of the walk, or the first one of a new filter.
   *
   * @param keys reads the newest commit; no batch may be open
   */
  void advance(VersionReader keys) {
    long keyCount = keys.state().keyCount();
    byte[] from = end;
    if (from == null || words.length == 0) {
      long wanted = Math.max(maxWords / SMALLEST_PART, keyCount * BITS_PER_KEY / Long.SIZE);
      words = new long[(int) Math.max(1, Math.min(maxWords, wanted))];
      from = Row.NO_BYTES;
      end = from;
    }
    long bytesPerKey = 1 + keys.state().logicalBytes() / Math.max(1, keyCount);
    long fitting = Math.max(1, Math.min(STEP_KEYS, STEP_BYTES / bytesPerKey));
    long left = Math.min(fitting, misses * KEYS_PER_MISS);
    misses = 0;
    try (VersionCursor cursor = keys.range(from, null, keys.state().revision())) {
      while (cursor.next()) {
        if (left-- == 0) {
          end = Buffers.toArray(cursor.key());
          return;
        }
        add(cursor.key());
      }
    }
    end = null;
  }

  /** Memory in use. Any thread; the value may be slightly old. */
  long usedBytes() {
    return (long) words.length * Long.BYTES;
  }

  private int wordOf(long hash) {
    return (int) (((hash >>> Integer.SIZE) * words.length) >>> Integer.SIZE);
  }

  private static long bitsOf(long hash) {
    long bits = 0;
    for (int i = 0; i < KEY_BITS; i++) {
      bits |= 1L << (hash >>> (6 * i)); // a shift uses the lowest six bits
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
