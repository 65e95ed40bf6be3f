package io.mooring.cli.keys;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Bytes;
import io.mooring.client.Compare;
import io.mooring.client.KeyRange;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses one line of etcdctl's transaction syntax, as either a comparison or the arguments of a
 * request. Errors are {@link UsageException}s that never quote the line, which may hold a secret.
 */
final class TxnLine {

  private static final Pattern SPACE = Pattern.compile("\\s*");
  private static final Pattern WORD = Pattern.compile("\\S+");
  private static final Pattern SINGLE_QUOTED = Pattern.compile("'([^']*)'");
  private static final Pattern BACKQUOTED = Pattern.compile("`([^`]*)`");
  private static final Pattern TARGET = Pattern.compile("(\\w+)\\(\\s*");
  private static final Pattern OPERATOR = Pattern.compile("\\s*\\)\\s*(!=|[=<>])\\s*");
  private static final Pattern END = Pattern.compile("\\z");

  /** Matches an escape sequence in a Go string literal, without the backslash. */
  private static final Pattern ESCAPE =
      Pattern.compile(
          "[abfnrtv\\\\\"]|[0-3][0-7]{2}|x\\p{XDigit}{2}|u\\p{XDigit}{4}|U00\\p{XDigit}{6}");

  private static final String EXPECTED_COMPARISON =
      "expected a comparison such as mod(\"key\") > \"0\"";
  private static final String UNCLOSED_QUOTE = "a closing quote is missing";
  private static final String BAD_ESCAPE = "invalid escape sequence; write a backslash as \\\\";

  /** One character per byte, because keys and values need not be text. */
  private final String line;

  private int position;

  TxnLine(byte[] bytes) {
    int start = 0;
    int end = bytes.length;
    while (start < end && isSpace(bytes[start])) {
      start++;
    }
    while (start < end && isSpace(bytes[end - 1])) {
      end--;
    }
    line = new String(bytes, start, end - start, ISO_8859_1);
  }

  /** Unlike {@link Character#isWhitespace}, treats the bytes 0x1c to 0x1f as data. */
  static boolean isSpace(int value) {
    return value == ' ' || (value >= '\t' && value <= '\r');
  }

  boolean isBlank() {
    return line.isEmpty();
  }

  /** Splits the line into arguments, which are encoded with {@link OptionValues#encodeArgument}. */
  List<String> parseArguments() {
    List<String> arguments = new ArrayList<>();
    while (position < line.length()) {
      byte[] word =
          switch (line.charAt(position)) {
            case '"' -> readDoubleQuoted();
            case '\'' -> expect(SINGLE_QUOTED, UNCLOSED_QUOTE).group(1).getBytes(ISO_8859_1);
            default -> expect(WORD, "expected an argument").group().getBytes(ISO_8859_1);
          };
      arguments.add(OptionValues.encodeArgument(word));
      expect(SPACE, "expected a space");
    }
    return arguments;
  }

  /** Parses {@code TARGET("KEY") OPERATOR "OPERAND"}. */
  Compare parseComparison() {
    String target = expect(TARGET, EXPECTED_COMPARISON).group(1);
    Bytes key = readLiteral();
    String operator = expect(OPERATOR, EXPECTED_COMPARISON + ", with =, !=, < or >").group(1);
    Bytes operand = readLiteral();
    expect(END, "unexpected text after the comparison");
    if (key.size() == 0) {
      throw UsageException.invalid("the key is empty");
    }
    KeyRange keys = KeyRange.key(key);
    return switch (target) {
      case "val", "value" -> compare(Compare.value(keys), operator, operand);
      case "ver", "version" -> compare(Compare.version(keys), operator, parseNumber(operand));
      case "c", "create" -> compare(Compare.createRevision(keys), operator, parseNumber(operand));
      case "m", "mod" -> compare(Compare.modRevision(keys), operator, parseNumber(operand));
      case "lease" ->
          compare(Compare.lease(keys), operator, OptionValues.leaseId(operand.toString()));
      default ->
          throw UsageException.invalid(
              EXPECTED_COMPARISON + ", of value, version, create, mod or lease");
    };
  }

  private static Compare compare(Compare.ValueField field, String operator, Bytes value) {
    return switch (operator) {
      case "=" -> field.isEqualTo(value);
      case "!=" -> field.isNotEqualTo(value);
      case "<" -> field.isLessThan(value);
      default -> field.isGreaterThan(value);
    };
  }

  private static Compare compare(Compare.NumberField field, String operator, long number) {
    return switch (operator) {
      case "=" -> field.isEqualTo(number);
      case "!=" -> field.isNotEqualTo(number);
      case "<" -> field.isLessThan(number);
      default -> field.isGreaterThan(number);
    };
  }

  private static long parseNumber(Bytes operand) {
    try {
      return Long.parseLong(operand.toString());
    } catch (NumberFormatException e) {
      throw UsageException.invalid("a version or revision must be an integer");
    }
  }

  private Bytes readLiteral() {
    return Bytes.of(
        line.startsWith("\"", position)
            ? readDoubleQuoted()
            : expect(BACKQUOTED, EXPECTED_COMPARISON + ", with both strings in double quotes")
                .group(1)
                .getBytes(ISO_8859_1));
  }

  private byte[] readDoubleQuoted() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    position++;
    while (position < line.length()) {
      char c = line.charAt(position++);
      if (c == '"') {
        return bytes.toByteArray();
      } else if (c == '\\') {
        unescape(expect(ESCAPE, BAD_ESCAPE).group(), bytes);
      } else {
        bytes.write(c);
      }
    }
    throw UsageException.invalid(UNCLOSED_QUOTE);
  }

  private static void unescape(String escape, ByteArrayOutputStream bytes) {
    char kind = escape.charAt(0);
    switch (kind) {
      case '0', '1', '2', '3' -> bytes.write(Integer.parseInt(escape, 8));
      case 'x' -> bytes.write(Integer.parseInt(escape.substring(1), 16));
      case 'u', 'U' -> {
        int codePoint = Integer.parseInt(escape.substring(1), 16);
        if (!Character.isValidCodePoint(codePoint)
            || Character.getType(codePoint) == Character.SURROGATE) {
          throw UsageException.invalid(BAD_ESCAPE);
        }
        bytes.writeBytes(Character.toString(codePoint).getBytes(UTF_8));
      }
      default -> bytes.write("\007\b\f\n\r\t\013\\\"".charAt("abfnrtv\\\"".indexOf(kind)));
    }
  }

  /**
   * Consumes the pattern at the current position, or throws a {@link UsageException} with the
   * message {@code error}.
   */
  private Matcher expect(Pattern pattern, String error) {
    Matcher matcher = pattern.matcher(line).region(position, line.length());
    if (!matcher.lookingAt()) {
      throw UsageException.invalid(error);
    }
    position = matcher.end();
    return matcher;
  }
}
