package io.mooring.api.os;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Handles the byte order mark (BOM) that Windows programs put at the start of a text file: editors
 * in UTF-8, and Windows PowerShell in UTF-16. The BOM identifies the encoding and is not part of
 * the text.
 */
public final class ByteOrderMark {

  private static final String MARK = "\ufeff";
  private static final byte[] UTF_8_BOM = MARK.getBytes(StandardCharsets.UTF_8);

  private ByteOrderMark() {}

  /** Returns whether {@code bytes} starts with a UTF-16 BOM of either byte order. */
  public static boolean isUtf16(byte[] bytes) {
    int first = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
    return first == 0xfeff || first == 0xfffe;
  }

  /**
   * Converts text that has a BOM to UTF-8 without the BOM. Any other input is returned unchanged.
   */
  public static byte[] remove(byte[] bytes) {
    if (isUtf16(bytes)) {
      return new String(bytes, StandardCharsets.UTF_16).getBytes(StandardCharsets.UTF_8);
    }
    int length = UTF_8_BOM.length;
    boolean hasBom = Arrays.equals(bytes, 0, Math.min(length, bytes.length), UTF_8_BOM, 0, length);
    return hasBom ? Arrays.copyOfRange(bytes, length, bytes.length) : bytes;
  }

  /**
   * Cleans up a line that a shell read from a file with a BOM, as in {@code $(cat FILE)}. Strips
   * the BOM and the trailing carriage return that the shell leaves behind. Text without a BOM is
   * returned unchanged.
   */
  public static String removeFromLine(String text) {
    if (!text.startsWith(MARK)) {
      return text;
    }
    return text.substring(MARK.length(), text.length() - (text.endsWith("\r") ? 1 : 0));
  }
}
