package io.mooring.cli.command;

import io.mooring.client.Bytes;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;

/**
 * Escapes untrusted data for printing, so that it cannot move the cursor, change the terminal's
 * state, reorder text or start a new line.
 */
public final class SafeText {

  private static final HexFormat HEX = HexFormat.of();

  private SafeText() {}

  /**
   * Formats bytes as a single line. Printable UTF-8 is returned unchanged. Otherwise the whole
   * value is quoted, with C-style escapes: {@code "a\n\x00\xff"}. Text that begins with a quote is
   * also quoted, so different inputs never produce the same output.
   */
  public static String of(byte[] bytes) {
    StringBuilder escaped = new StringBuilder("\"");
    boolean plain = bytes.length == 0 || bytes[0] != '"';
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer text = CharBuffer.allocate(bytes.length);
    while (in.hasRemaining()) {
      CoderResult result = decoder.decode(in, text.clear(), true);
      plain &= escape(text.flip().toString(), escaped);
      if (result.isError()) {
        plain = false;
        appendByte(in.get(), escaped);
      }
    }
    return plain ? new String(bytes, StandardCharsets.UTF_8) : escaped.append('"').toString();
  }

  /** Formats text as a single line, like {@link #of(byte[])}. */
  public static String of(String text) {
    return of(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Escapes the non-printable characters in a message, except for newlines and tabs. */
  public static String message(String text) {
    StringBuilder out = new StringBuilder();
    text.codePoints()
        .forEach(c -> {
          if (c == '\n' || c == '\t' || isPrintable(c)) {
            out.appendCodePoint(c);
          } else {
            appendBytes(c, out);
          }
        });
    return out.toString();
  }

  /**
   * Encodes an object as a single line, and escapes all non-printable characters. The JSON encoder
   * escapes only ASCII control characters.
   */
  public static String json(JsonObject object) {
    StringBuilder out = new StringBuilder();
    for (int c : object.encode().codePoints().toArray()) {
      if (isPrintable(c)) {
        out.appendCodePoint(c);
      } else {
        for (char unit : Character.toChars(c)) {
          out.append("\\u").append(HEX.toHexDigits(unit));
        }
      }
    }
    return out.toString();
  }

  /**
   * Adds bytes as a text field or, if they are not valid UTF-8, as a Base64 field whose name has
   * the suffix {@code _base64}.
   */
  public static JsonObject put(JsonObject object, String name, Bytes bytes) {
    return bytes.isText()
        ? object.put(name, bytes.toString())
        : object.put(name + "_base64", Base64.getEncoder().encodeToString(bytes.toArray()));
  }

  /** Appends text, escaped for use inside quotes, and returns whether all of it is printable. */
  private static boolean escape(String text, StringBuilder out) {
    boolean printable = true;
    for (int at = 0; at < text.length(); at = text.offsetByCodePoints(at, 1)) {
      int c = text.codePointAt(at);
      printable &= isPrintable(c);
      switch (c) {
        case '"', '\\' -> out.append('\\').append((char) c);
        case '\n' -> out.append("\\n");
        case '\r' -> out.append("\\r");
        case '\t' -> out.append("\\t");
        default -> {
          if (isPrintable(c)) {
            out.appendCodePoint(c);
          } else {
            appendBytes(c, out);
          }
        }
      }
    }
    return printable;
  }

  /** Returns whether a terminal displays a character rather than interpreting it. */
  private static boolean isPrintable(int codePoint) {
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR ->
          false;
      default -> true;
    };
  }

  private static void appendBytes(int codePoint, StringBuilder out) {
    for (byte part : Character.toString(codePoint).getBytes(StandardCharsets.UTF_8)) {
      appendByte(part, out);
    }
  }

  private static void appendByte(byte value, StringBuilder out) {
    out.append("\\x").append(HEX.toHexDigits(value));
  }
}
