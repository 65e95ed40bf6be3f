package io.mooring.client;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** One key, or an interval of keys. Immutable. */
public final class KeyRange {

  /** As a start the smallest key; as an end, no end. */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  final ByteString start;

  /** Empty for a single key. */
  final ByteString end;

  KeyRange(ByteString start, ByteString end) {
    this.start = start;
    this.end = end;
  }

  /**
   * Returns one key.
   *
   * @throws IllegalArgumentException if it is empty
   */
  public static KeyRange key(String key) {
    return new KeyRange(checkKey(Bytes.utf8(key)), ByteString.EMPTY);
  }

  /**
   * Returns one key.
   *
   * @throws IllegalArgumentException if it is empty
   */
  public static KeyRange key(Bytes key) {
    return new KeyRange(checkKey(key.proto), ByteString.EMPTY);
  }

  /**
   * Returns the keys that begin with a prefix.
   *
   * @throws IllegalArgumentException if it is empty; say {@link #all} to mean every key
   */
  public static KeyRange prefix(String prefix) {
    return prefix(Bytes.of(prefix));
  }

  /**
   * Returns the keys that begin with a prefix.
   *
   * @throws IllegalArgumentException if it is empty; say {@link #all} to mean every key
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
   * @throws IllegalArgumentException unless {@code start} is a key and sorts before {@code end}
   */
  public static KeyRange between(Bytes start, Bytes end) {
    checkKey(start.proto);
    if (start.compareTo(end) >= 0) {
      throw new IllegalArgumentException("the start of a range must sort before its end");
    }
    return new KeyRange(start.proto, end.proto);
  }

  /** Returns a key and all that sort after it. */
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
   * Returns the exclusive end as etcd writes it: empty for a single key, one zero byte for no end.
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
