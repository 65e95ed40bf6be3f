package io.mooring.api.os;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The invisible character with which programs on Windows begin a text file: editors in UTF-8, and
 * Windows PowerShell in UTF-16. It names the encoding, and is no part of the text.
 */
public final class ByteOrderMark {

  private static final String MARK = "\ufeff";
  private static final byte[] IN_UTF_8 = MARK.getBytes(StandardCharsets.UTF_8);

  private ByteOrderMark() {}

  /** Returns whether bytes begin with the mark of UTF-16, in either byte order. */
  public static boolean isUtf16(byte[] bytes) {
    int first = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
    return first == 0xfeff || first == 0xfffe;
  }

  /** Returns a marked text in UTF-8 and without its mark, and any other bytes as they are. */
  public static byte[] remove(byte[] bytes) {
    if (isUtf16(bytes)) {
      return new String(bytes, StandardCharsets.UTF_16).getBytes(StandardCharsets.UTF_8);
    }
    int length = IN_UTF_8.length;
    boolean marked = Arrays.equals(bytes, 0, Math.min(length, bytes.length), IN_UTF_8, 0, length);
    return marked ? Arrays.copyOfRange(bytes, length, bytes.length) : bytes;
  }

  /**
   * Returns the line that a shell has taken from a marked file, as with {@code $(cat FILE)}:
   * without the mark, and without the carriage return that the shell leaves of the line's end. A
   * text without a mark is returned as it is.
   */
  public static String removeFromLine(String text) {
    if (!text.startsWith(MARK)) {
      return text;
    }
    return text.substring(MARK.length(), text.length() - (text.endsWith("\r") ? 1 : 0));
  }
}
