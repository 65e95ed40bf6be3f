package io.mooring.net.http2;

import java.io.ByteArrayOutputStream;
import java.util.Map;

/**
 * HPACK-encoded headers (RFC 7541). The encoding never uses the dynamic table, so a block is valid
 * on any connection at any time, and common blocks can be constants. Immutable.
 *
 * <pre>
 * | 0 | length | name | length | value | 0 | …
 * </pre>
 */
public final class HeaderBlock {
  /** {@code :status 200}, entry 8 in the static table. */
  private static final int STATUS_OK = 0x80 | 8;

  /** Lengths of at least this value continue in the following bytes, seven bits per byte. */
  private static final int LONG_LENGTH = 0x7f;

  final byte[] bytes;

  private HeaderBlock(ByteArrayOutputStream encoded) {
    bytes = encoded.toByteArray();
  }

  /**
   * Encodes headers.
   *
   * @param namesAndValues alternating names and values, with one char per byte; names must be lower
   *     case
   */
  public static HeaderBlock of(String... namesAndValues) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      writeField(out, namesAndValues[i], namesAndValues[i + 1]);
    }
    return new HeaderBlock(out);
  }

  public static HeaderBlock of(Iterable<Map.Entry<CharSequence, CharSequence>> fields) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    fields.forEach(field -> writeField(out, field.getKey(), field.getValue()));
    return new HeaderBlock(out);
  }

  /** Returns the number of encoded bytes. */
  public int size() {
    return bytes.length;
  }

  private static void writeField(ByteArrayOutputStream out, CharSequence name, CharSequence value) {
    if (":status".contentEquals(name) && "200".contentEquals(value)) {
      out.write(STATUS_OK);
    } else {
      out.write(0);
      writeString(out, name);
      writeString(out, value);
    }
  }

  private static void writeString(ByteArrayOutputStream out, CharSequence text) {
    int rest = text.length();
    if (rest >= LONG_LENGTH) {
      out.write(LONG_LENGTH);
      for (rest -= LONG_LENGTH; rest >= 0x80; rest >>>= 7) {
        out.write(rest | 0x80);
      }
    }
    out.write(rest);
    for (int i = 0; i < text.length(); i++) {
      out.write(text.charAt(i));
    }
  }
}
