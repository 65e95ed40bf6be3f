package io.mooring.client;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** An immutable key or value. Ordered as the store orders keys: by unsigned bytes. */
public final class Bytes implements Comparable<Bytes> {

  /** No bytes: a valid value, but not a valid key. */
  public static final Bytes EMPTY = new Bytes(ByteString.EMPTY);

  final ByteString proto;

  Bytes(ByteString proto) {
    this.proto = proto;
  }

  /**
   * Encodes text as UTF-8.
   *
   * @throws IllegalArgumentException if it has an unpaired surrogate, which UTF-8 cannot hold
   */
  public static Bytes of(String text) {
    return new Bytes(utf8(text));
  }

  /** Copies an array. */
  public static Bytes of(byte[] bytes) {
    return new Bytes(ByteString.copyFrom(bytes));
  }

  /** The JDK would write a question mark for an unpaired surrogate, and so address another key. */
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

  /** Decodes the bytes as UTF-8. What is not valid UTF-8 becomes U+FFFD. */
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
