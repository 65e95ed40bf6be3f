package io.mooring.machine.mvcc;

import com.google.protobuf.ByteString;
import io.mooring.base.Check;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A range of keys, normalised from etcd's {@code key} and {@code range_end}. Without {@code
 * range_end} it is one key; a {@code range_end} of one zero byte means no end; any other is an
 * exclusive end. If the end is not above the start the range is empty, which is no error.
 *
 * @param from first key, inclusive; frozen
 * @param to end, exclusive, null for none; frozen; unused for a single key
 * @param point whether the range is exactly the key {@code from}
 */
@SuppressWarnings("ArrayRecordComponent") // frozen, and identity is never compared
public record KeyRange(byte[] from, byte @Nullable [] to, boolean point) {

  /** A range without keys. */
  static final KeyRange NOTHING = new KeyRange(new byte[] {0}, new byte[] {0}, false);

  /** Returns the range of a request's two fields. */
  public static KeyRange of(ByteString key, ByteString rangeEnd) {
    return of(key.toByteArray(), rangeEnd);
  }

  /** Returns the range of all keys that begin with a prefix; of all keys for an empty one. */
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

  /** Returns the range of a request's two fields; the array is frozen from now on. */
  static KeyRange of(byte[] key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return new KeyRange(key, null, true);
    }
    boolean open = rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
    return new KeyRange(key, open ? null : rangeEnd.toByteArray(), false);
  }

  /** Returns whether the range is empty. */
  public boolean isEmpty() {
    byte[] end = to;
    return !point && end != null && Arrays.compareUnsigned(from, end) >= 0;
  }

  /** Returns whether the range contains a key. */
  public boolean contains(byte[] key) {
    if (point) {
      return Arrays.equals(from, key);
    }
    byte[] end = to;
    return Arrays.compareUnsigned(from, key) <= 0
        && (end == null || Arrays.compareUnsigned(key, end) < 0);
  }

  /** Returns whether two ranges that are not empty have a key in common. */
  public boolean overlaps(KeyRange other) {
    return contains(other.from) || other.contains(from);
  }

  /** Returns the smallest range that contains two ranges that are not empty. */
  KeyRange span(KeyRange other) {
    return new KeyRange(
        Arrays.compareUnsigned(from, other.from) <= 0 ? from : other.from,
        compareEnds(end(), other.end()) >= 0 ? end() : other.end(),
        false);
  }

  private byte @Nullable [] end() {
    return point ? successor(from) : to;
  }

  /** Compares the ends of two ranges; null is no end, and the highest. */
  public static int compareEnds(byte @Nullable [] a, byte @Nullable [] b) {
    if (a == null || b == null) {
      return a == b ? 0 : a == null ? 1 : -1;
    }
    return Arrays.compareUnsigned(a, b);
  }

  /** Returns the part of this range after one of its keys. */
  KeyRange after(byte[] key) {
    Check.that(!point, "a single key has no next key");
    return new KeyRange(successor(key), to, false);
  }

  /** Returns the smallest key greater than the given one: that key followed by a zero byte. */
  public static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }
}
