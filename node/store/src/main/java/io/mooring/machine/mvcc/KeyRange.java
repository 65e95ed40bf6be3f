package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.base.Check;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A key range, normalized from etcd's {@code key} and {@code range_end}. An empty {@code range_end}
 * selects a single key, a single zero byte means no upper bound, and anything else is an exclusive
 * end. If the end is not above the start, the range is empty, which is not an error.
 *
 * @param from the first key, inclusive; must not be modified
 * @param to the exclusive end, or null if unbounded; unused for a single key; must not be modified
 * @param point whether the range is just the key {@code from}
 */
@SuppressWarnings("ArrayRecordComponent") // the arrays are never modified or compared
public record KeyRange(byte[] from, byte @Nullable [] to, boolean point) {

  /** An empty range. */
  static final KeyRange EMPTY = new KeyRange(new byte[] {0}, new byte[] {0}, false);

  /** Returns the range for a request's {@code key} and {@code range_end}. */
  public static KeyRange of(ByteString key, ByteString rangeEnd) {
    return of(key.toByteArray(), rangeEnd);
  }

  /** Returns the range of all keys with a prefix. An empty prefix selects all keys. */
  public static KeyRange ofPrefix(ByteString prefix) {
    byte[] from = prefix.toByteArray();
    for (int i = from.length - 1; i >= 0; i--) {
      if (from[i] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(from, i + 1);
        end[i]++;
        return new KeyRange(from, end, false);
      }
    }
    return new KeyRange(from.length == 0 ? new byte[1] : from, null, false);
  }

  /**
   * Returns the range for a request's {@code key} and {@code range_end}. The array must not be
   * modified afterward.
   */
  static KeyRange of(byte[] key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return new KeyRange(key, null, true);
    }
    boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
    return new KeyRange(key, open ? null : rangeEnd.toByteArray(), false);
  }

  public boolean isEmpty() {
    byte[] end = to;
    return !point && end != null && Arrays.compareUnsigned(from, end) >= 0;
  }

  public boolean contains(byte[] key) {
    if (point) {
      return Arrays.equals(from, key);
    }
    byte[] end = to;
    return Arrays.compareUnsigned(from, key) <= 0
        && (end == null || Arrays.compareUnsigned(key, end) < 0);
  }

  /** Returns whether two non-empty ranges have a key in common. */
  public boolean overlaps(KeyRange other) {
    return contains(other.from) || other.contains(from);
  }

  /** Returns the smallest range that contains both non-empty ranges. */
  KeyRange span(KeyRange other) {
    return new KeyRange(
        Arrays.compareUnsigned(from, other.from) <= 0 ? from : other.from,
        compareEnds(end(), other.end()) >= 0 ? end() : other.end(),
        false);
  }

  private byte @Nullable [] end() {
    return point ? successor(from) : to;
  }

  /** Compares two range ends. Null means unbounded, and sorts last. */
  @SuppressWarnings("ReferenceEquality") // true only if both are null
  public static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
    if (a == null || b == null) {
      return a == b ? 0 : a == null ? 1 : -1;
    }
    return Arrays.compareUnsigned(a, b);
  }

  /** Returns the part of this range that follows {@code key}, which must be in the range. */
  KeyRange after(byte[] key) {
    Check.that(!point, "a single key has no next key");
    return new KeyRange(successor(key), to, false);
  }

  /** Returns the smallest key greater than the given one: that key followed by a zero byte. */
  public static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }
}
