package io.mooring.net.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.jspecify.annotations.Nullable;

/**
 * A DER element, with a cursor over its children. Methods throw {@link IllegalArgumentException} on
 * malformed input.
 *
 * <p>The JDK and Bouncy Castle parsers also accept BER, and the JDK hides extensions that it cannot
 * parse, so neither can tell us what Go would see in a certificate.
 */
final class Der {

  static final int BOOLEAN = 0x01;
  static final int INTEGER = 0x02;
  static final int BITS = 0x03;
  static final int OCTETS = 0x04;
  static final int OID = 0x06;
  static final int SEQUENCE = 0x30;
  static final int SET = 0x31;

  /** Add {@code n} to get the context-specific tag {@code [n]} for a primitive value. */
  static final int PRIMITIVE = 0x80;

  /** Add {@code n} to get the context-specific tag {@code [n]} for a constructed value. */
  static final int CONSTRUCTED = 0xa0;

  private static final int LONG_TAG = 0x1f;
  private static final int LONG_LENGTH = 0x80;
  private static final int MAX_LENGTH_BYTES = 3;

  private final byte[] bytes;
  private final int tag;
  private final int start;
  private final int end;
  private int position;

  /** Creates a cursor over the top-level elements of an encoding. */
  Der(byte[] bytes) {
    this(bytes, 0, 0, bytes.length);
  }

  private Der(byte[] bytes, int tag, int start, int end) {
    this.bytes = bytes;
    this.tag = tag;
    this.start = start;
    this.end = end;
    position = start;
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  int tag() {
    return tag;
  }

  boolean hasNext() {
    return position < end;
  }

  Der next() {
    int nextTag = nextByte();
    require((nextTag & LONG_TAG) != LONG_TAG, "a tag is too large");
    int length = nextByte();
    if (length >= LONG_LENGTH) {
      int size = length - LONG_LENGTH;
      require(size <= MAX_LENGTH_BYTES, "a length is too large");
      length = 0;
      for (int i = 0; i < size; i++) {
        length = length << 8 | nextByte();
      }
      require(length >= LONG_LENGTH && length >> (8 * (size - 1)) != 0, "a length is not in DER");
    }
    require(length <= end - position, "an element is truncated");
    position += length;
    return new Der(bytes, nextTag, position - length, position);
  }

  Der next(int expectedTag) {
    Der element = next();
    require(element.tag == expectedTag, "an element has the wrong type");
    return element;
  }

  /**
   * Returns the next element if it has the expected tag. Otherwise, returns null without advancing.
   */
  @Nullable Der nextOptional(int expectedTag) {
    return hasNext() && (bytes[position] & 0xff) == expectedTag ? next() : null;
  }

  /** Returns the remaining elements, which must all have the expected tag. */
  List<Der> readAll(int expectedTag) {
    List<Der> elements = new ArrayList<>();
    while (hasNext()) {
      elements.add(next(expectedTag));
    }
    return elements;
  }

  /** Reads an optional boolean that defaults to false. */
  boolean nextFlag() {
    Der flag = nextOptional(BOOLEAN);
    if (flag == null) {
      return false;
    }
    int value = flag.nextByte();
    require(!flag.hasNext() && (value == 0 || value == 0xff), "a boolean is not in DER");
    return value != 0;
  }

  /** Reads an OID whose components fit in 31 bits, as Go requires for every OID except policies. */
  ASN1ObjectIdentifier nextOid() {
    ASN1ObjectIdentifier id = next(OID).asOid();
    for (String number : id.getId().split("\\.", -1)) {
      require(new BigInteger(number).bitLength() < Integer.SIZE, "an identifier is too large");
    }
    return id;
  }

  byte[] content() {
    return Arrays.copyOfRange(bytes, start, end);
  }

  ASN1ObjectIdentifier asOid() {
    return ASN1ObjectIdentifier.fromContents(content());
  }

  BigInteger asInteger() {
    require(end > start, "a number is empty");
    BigInteger number = new BigInteger(content());
    require(number.toByteArray().length == end - start, "a number is not in DER");
    return number;
  }

  long asLong() {
    BigInteger number = asInteger();
    require(number.bitLength() < Long.SIZE, "a number is too large");
    return number.longValue();
  }

  /** Returns the bytes of a BIT STRING, most significant bit first. */
  byte[] asBits() {
    int unused = nextByte();
    require(
        unused < Byte.SIZE && (hasNext() ? bytes[end - 1] & ((1 << unused) - 1) : unused) == 0,
        "a bit string is not in DER");
    return Arrays.copyOfRange(bytes, position, end);
  }

  /** Returns the bytes of a BIT STRING that must be byte-aligned. */
  byte[] asBytes() {
    require(end > start && bytes[start] == 0, "a bit string is not byte-aligned");
    return asBits();
  }

  /** Decodes the content with one character per byte. */
  String asLatin1() {
    return new String(bytes, start, end - start, ISO_8859_1);
  }

  String asAscii() {
    String text = asLatin1();
    require(text.chars().allMatch(c -> c < 0x80), "a name is not in ASCII");
    return text;
  }

  private int nextByte() {
    require(hasNext(), "an element is truncated");
    return bytes[position++] & 0xff;
  }
}
