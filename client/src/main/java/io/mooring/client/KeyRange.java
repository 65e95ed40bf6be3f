package io.mooring.client;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** A single key or an interval of keys. Immutable. */
public final class KeyRange {

  /** As a range start, the smallest possible key; as a range end, no upper bound. */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  final ByteString start;

  /** Empty for a single key. */
  final ByteString end;

  KeyRange(ByteString start, ByteString end) {
    this.start = start;
    this.end = end;
  }

  /**
   * Returns the range that contains only this key.
   *
   * @throws IllegalArgumentException if the key is empty
   */
  public static KeyRange key(String key) {
    return new KeyRange(checkKey(Bytes.utf8(key)), ByteString.EMPTY);
  }

  /**
   * Returns the range that contains only this key.
   *
   * @throws IllegalArgumentException if the key is empty
   */
  public static KeyRange key(Bytes key) {
    return new KeyRange(checkKey(key.proto), ByteString.EMPTY);
  }

  /**
   * Returns the keys that begin with a prefix.
   *
   * @throws IllegalArgumentException if the prefix is empty; use {@link #all} to select every key
   */
  public static KeyRange prefix(String prefix) {
    return prefix(Bytes.of(prefix));
  }

  /**
   * Returns the keys that begin with a prefix.
   *
   * @throws IllegalArgumentException if the prefix is empty; use {@link #all} to select every key
   */
  public static KeyRange prefix(Bytes prefix) {
    if (prefix.size() == 0) {
      throw new IllegalArgumentException(
          "the prefix is empty; use KeyRange.all() to select every key");
    }
    byte[] end = prefix.toArray();
    for (int last = end.length - 1; last >= 0; last--) {
      if (++end[last] != 0) {
        return new KeyRange(prefix.proto, ByteString.copyFrom(end, 0, last + 1));
      }
    }
    return new KeyRange(prefix.proto, ZERO);
  }

  /**
   * Returns the keys from {@code start}, inclusive, to {@code end}, exclusive.
   *
   * @throws IllegalArgumentException if {@code start} is empty or does not sort before {@code end}
   */
  public static KeyRange between(Bytes start, Bytes end) {
    checkKey(start.proto);
    if (start.compareTo(end) >= 0) {
      throw new IllegalArgumentException("the start of a range must sort before its end");
    }
    return new KeyRange(start.proto, end.proto);
  }

  /** Returns {@code start} and all keys that sort after it. */
  public static KeyRange from(Bytes start) {
    return new KeyRange(start.size() == 0 ? ZERO : start.proto, ZERO);
  }

  /** Returns every key. */
  public static KeyRange all() {
    return new KeyRange(ZERO, ZERO);
  }

  static ByteString checkKey(ByteString key) {
    if (key.isEmpty()) {
      throw new IllegalArgumentException("the key is empty");
    }
    return key;
  }

  /** Returns the first key of the range. */
  public Bytes start() {
    return new Bytes(start);
  }

  /**
   * Returns the exclusive end in etcd's encoding: empty for a single key, or one zero byte for no
   * upper bound.
   */
  public Bytes end() {
    return new Bytes(end);
  }

  /** Returns whether a key lies in the range. */
  public boolean contains(Bytes key) {
    return end.isEmpty()
        ? start.equals(key.proto)
        : key.compareTo(start()) >= 0 && (end.equals(ZERO) || key.compareTo(end()) < 0);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof KeyRange range && start.equals(range.start) && end.equals(range.end);
  }

  @Override
  public int hashCode() {
    return 31 * start.hashCode() + end.hashCode();
  }

  @Override
  public String toString() {
    return end.isEmpty()
        ? start.toStringUtf8()
        : "[" + start.toStringUtf8() + ", " + (end.equals(ZERO) ? "" : end.toStringUtf8()) + ")";
  }
}
