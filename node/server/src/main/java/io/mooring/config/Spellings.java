package io.mooring.config;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The ways to write a switch or a number: those of Go's flags and those of YAML 1.1. Templates copy
 * values between flags, variables and files, so each spelling is valid in all three.
 */
final class Spellings {

  /** Longer texts are no numbers, which bounds the time to parse them. */
  private static final int MAX_LENGTH = 100;

  private Spellings() {}

  /** Reads a switch such as {@code True}, {@code 1} or {@code off}; null if it is none. */
  static @Nullable Boolean bool(String text) {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "true", "t", "1", "yes", "y", "on" -> true;
      case "false", "f", "0", "no", "n", "off" -> false;
      default -> null;
    };
  }

  /**
   * Reads a whole number such as {@code 1_000}, {@code 0x10}, {@code 100.0} or {@code 8.5e+09}. A
   * leading zero means octal, as in Go and YAML.
   *
   * @return the nearest long; null if the text is no whole number
   */
  static @Nullable Long wholeNumber(String text) {
    String number = text.strip().replace("_", "").toLowerCase(Locale.ROOT);
    if (number.matches("0|-?[1-9][0-9]{0,17}")) {
      return Long.parseLong(number); // BigDecimal takes 10 ms of a start to initialize
    }
    if (number.length() > MAX_LENGTH) {
      return null;
    }
    Matcher other = Pattern.compile("([+-]?)0(?:x([0-9a-f]+)|o?([0-7]+)|b([01]+))").matcher(number);
    if (!other.matches()) {
      return scaled(number, 1);
    }
    int group = other.group(2) != null ? 2 : other.group(3) != null ? 3 : 4;
    int radix = group == 2 ? 16 : group == 3 ? 8 : 2;
    return nearestLong(new BigInteger(other.group(1) + other.group(group), radix));
  }

  /**
   * Reads a number of bytes, which may have a binary unit: {@code 8GiB}, {@code 1.5 Mi}. There is
   * no {@code GB}, since people mean two different sizes by it.
   */
  static @Nullable Long bytes(String text) {
    String size = text.strip().toLowerCase(Locale.ROOT);
    int end = size.endsWith("ib") ? size.length() - 2 : size.length() - 1;
    int unit = end > 0 && size.charAt(end) == 'i' ? "kmgt".indexOf(size.charAt(end - 1)) : -1;
    return unit < 0
        ? wholeNumber(size)
        : scaled(size.substring(0, end - 1).strip(), 1L << (10 * (unit + 1)));
  }

  /** Reads a number of milliseconds, which may be a duration: {@code 100ms}, {@code 1s}. */
  static @Nullable Long milliseconds(String text) {
    Long ns = GoDuration.parse(text.strip());
    if (ns == null) {
      return wholeNumber(text);
    }
    return ns % 1_000_000 == 0 ? Long.valueOf(ns / 1_000_000) : null;
  }

  private static @Nullable Long scaled(String decimal, long factor) {
    if (decimal.length() > MAX_LENGTH
        || !decimal.matches("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)(e[+-]?[0-9]{1,3})?")) {
      return null;
    }
    BigDecimal value = new BigDecimal(decimal).multiply(BigDecimal.valueOf(factor));
    return value.stripTrailingZeros().scale() > 0 ? null : (Long) nearestLong(value.toBigInteger());
  }

  private static long nearestLong(BigInteger value) {
    if (value.bitLength() < Long.SIZE) {
      return value.longValue();
    }
    return value.signum() < 0 ? Long.MIN_VALUE : Long.MAX_VALUE;
  }
}
