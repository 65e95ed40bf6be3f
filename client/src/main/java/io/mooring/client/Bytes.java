package io.mooring.client;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * An immutable key or value. Instances are ordered like keys in the store, by unsigned byte
 * comparison.
 */
public final class Bytes implements Comparable<Bytes> {

  /** The empty byte string, which is a valid value but not a valid key. */
  public static final Bytes EMPTY = new Bytes(ByteString.EMPTY);

  final ByteString proto;

  Bytes(ByteString proto) {
    this.proto = proto;
  }

  /**
   * Encodes text as UTF-8.
   *
   * @throws IllegalArgumentException if the text contains an unpaired surrogate, which UTF-8 cannot
   *     represent
   */
  public static Bytes of(String text) {
    return new Bytes(utf8(text));
  }

  /** Copies an array. */
  public static Bytes of(byte[] bytes) {
    return new Bytes(ByteString.copyFrom(bytes));
  }

  /**
   * Rejects unpaired surrogates, which the JDK would encode as question marks, silently addressing
   * a different key.
   */
  static ByteString utf8(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (!Character.isSupplementaryCodePoint(text.codePointAt(i))) {
          throw new IllegalArgumentException("the text has an unpaired surrogate at index " + i);
        }
        i++;
      }
    }
    return ByteString.copyFromUtf8(text);
  }

  /** Returns the number of bytes. */
  public int size() {
    return proto.size();
  }

  /** Returns whether these bytes begin with the given ones. */
  public boolean startsWith(Bytes prefix) {
    return proto.startsWith(prefix.proto);
  }

  /** Returns these bytes followed by the given ones. */
  public Bytes concat(Bytes suffix) {
    return new Bytes(proto.concat(suffix.proto));
  }

  /** Returns a copy of the bytes. */
  public byte[] toArray() {
    return proto.toByteArray();
  }

  /** Returns whether the bytes are valid UTF-8, so that {@link #toString} loses nothing. */
  public boolean isText() {
    return proto.isValidUtf8();
  }

  /** Decodes the bytes as UTF-8, replacing invalid sequences with U+FFFD. */
  @Override
  public String toString() {
    return proto.toStringUtf8();
  }

  @Override
  public int compareTo(Bytes other) {
    return ByteString.unsignedLexicographicalComparator().compare(proto, other.proto);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Bytes bytes && proto.equals(bytes.proto);
  }

  @Override
  public int hashCode() {
    return proto.hashCode();
  }
}
