package io.mooring.config;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses booleans and numbers in the syntax of both Go's flags and YAML 1.1. Templates copy values
 * between flags, environment variables and files, so every spelling is valid in all three.
 */
public final class ValueParser {

  /** Longer text is not parsed as a number, which bounds the parsing time. */
  private static final int MAX_LENGTH = 100;

  private ValueParser() {}

  /**
   * Parses a boolean such as {@code True}, {@code 1} or {@code off}. Returns null if it is invalid.
   */
  static @Nullable Boolean bool(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "t", "1", "yes", "y", "on" -> true;
      case "false", "f", "0", "no", "n", "off" -> false;
      default -> null;
    };
  }

  /**
   * Parses an integer such as {@code 1_000}, {@code 0x10}, {@code 100.0} or {@code 8.5e+09}. A
   * leading zero means octal, as in Go and YAML.
   *
   * @return the value clamped to the long range, or null if the text is not an integer
   */
  static @Nullable Long wholeNumber(String text) {
    String number = text.strip().replace("_", "").toLowerCase(Locale.ROOT);
    if (number.matches("0|-?[1-9][0-9]{0,17}")) {
      return Long.parseLong(number); // Avoids BigDecimal, which adds 10 ms to startup.
    }
    if (number.length() > MAX_LENGTH) {
      return null;
    }
    Matcher other = Pattern.compile("([+-]?)0(?:x([0-9a-f]+)|o?([0-7]+)|b([01]+))").matcher(number);
    if (!other.matches()) {
      return parseScaled(number, 1);
    }
    int group = other.group(2) != null ? 2 : other.group(3) != null ? 3 : 4;
    int radix = group == 2 ? 16 : group == 3 ? 8 : 2;
    return clampToLong(new BigInteger(other.group(1) + other.group(group), radix));
  }

  /**
   * Parses a size in bytes, with an optional binary unit: {@code 8GiB}, {@code 1.5 Mi}. {@code GB}
   * is not accepted, because it is ambiguous. With a unit, the size is rounded down to whole bytes.
   */
  public static @Nullable Long bytes(String text) {
    String size = text.strip().toLowerCase(Locale.ROOT);
    int end = size.endsWith("ib") ? size.length() - 2 : size.length() - 1;
    int unit = end > 0 && size.charAt(end) == 'i' ? "kmgt".indexOf(size.charAt(end - 1)) : -1;
    return unit < 0
        ? wholeNumber(size)
        : parseScaled(size.substring(0, end - 1).strip(), 1L << (10 * (unit + 1)));
  }

  /** Parses a number of milliseconds, or a duration such as {@code 100ms} or {@code 1s}. */
  static @Nullable Long milliseconds(String text) {
    Long ns = GoDuration.parse(text.strip());
    if (ns == null) {
      return wholeNumber(text);
    }
    return ns % 1_000_000 == 0 ? Long.valueOf(ns / 1_000_000) : null;
  }

  private static @Nullable Long parseScaled(String decimal, long factor) {
    if (decimal.length() > MAX_LENGTH
        || !decimal.matches("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)(e[+-]?[0-9]{1,3})?")) {
      return null;
    }
    BigDecimal value = new BigDecimal(decimal).multiply(BigDecimal.valueOf(factor));
    boolean hasFraction = factor == 1 && value.stripTrailingZeros().scale() > 0;
    return hasFraction ? null : (Long) clampToLong(value.toBigInteger());
  }

  private static long clampToLong(BigInteger value) {
    if (value.bitLength() < Long.SIZE) {
      return value.longValue();
    }
    return value.signum() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
  }
}
