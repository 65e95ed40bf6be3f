package io.mooring.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.util.HexFormat;

/**
 * Escapes keys and names, which are arbitrary bytes, so that they are safe to print. Readable UTF-8
 * is unchanged. Percent signs, invisible characters, and the non-ASCII bytes of a key that is not
 * valid UTF-8 become {@code %XX}, so any URL decoder restores the original bytes.
 */
final class KeyEscaper {

  /** Longer keys are truncated, so that one request cannot fill the queue. */
  static final int MAX_BYTES = 1024;

  /** Suffix of a truncated key. It is unambiguous because percent signs in keys are escaped. */
  private static final String TRUNCATED_SUFFIX = "%...";

  private static final HexFormat PERCENT = HexFormat.of().withPrefix("%").withUpperCase();

  private KeyEscaper() {}

  static String of(String name) {
    return of(ByteString.copyFromUtf8(name));
  }

  static String of(ByteString key) {
    if (key.size() > MAX_BYTES) {
      return of(key.substring(0, MAX_BYTES)) + TRUNCATED_SUFFIX;
    }
    StringBuilder text = new StringBuilder(key.size());
    if (key.isValidUtf8()) {
      key.toStringUtf8().codePoints().forEach(character -> appendCharacter(text, character));
    } else {
      for (byte next : key.toByteArray()) {
        if (next >= 0) {
          appendCharacter(text, next);
        } else {
          PERCENT.formatHex(text, new byte[] {next});
        }
      }
    }
    return text.toString();
  }

  private static void appendCharacter(StringBuilder text, int character) {
    if (character == '%' || isInvisible(character)) {
      PERCENT.formatHex(text, Character.toString(character).getBytes(UTF_8));
    } else {
      text.appendCodePoint(character);
    }
  }

  /** Matches characters that could forge a line on a terminal or reverse the text direction. */
  private static boolean isInvisible(int character) {
    return switch (Character.getType(character)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          true;
      default -> false;
    };
  }
}
