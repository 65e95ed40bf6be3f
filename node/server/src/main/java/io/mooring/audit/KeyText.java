package io.mooring.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.util.HexFormat;

/**
 * Turns keys and names, which are arbitrary bytes, into text that is safe to print. Readable UTF-8
 * stays as it is. The percent sign, invisible characters, and the bytes beyond ASCII of a key that
 * is no UTF-8 become {@code %XX}, so any decoder of URLs restores the bytes.
 */
final class KeyText {

  /** Longer keys are cut, so that one request cannot fill the queue. */
  static final int MAX_BYTES = 1024;

  /** Follows a key that was cut. No key has this text, since its percent signs are encoded. */
  private static final String CUT = "%...";

  private static final HexFormat PERCENT = HexFormat.of().withPrefix("%").withUpperCase();

  private KeyText() {}

  static String of(String name) {
    return of(ByteString.copyFromUtf8(name));
  }

  static String of(ByteString key) {
    if (key.size() > MAX_BYTES) {
      return of(key.substring(0, MAX_BYTES)) + CUT;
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

  /** Such characters could forge a line on a terminal, or reverse the direction of its text. */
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
