package io.mooring.config;

import java.math.BigDecimal;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Parses durations in Go's format: {@code 1h30m}, {@code 1.5s}, {@code 100ms}, {@code 0}. Unlike
 * Go, it also supports days, as in {@code 7d}.
 */
public final class GoDuration {

  private static final Map<String, Long> UNITS_NS =
      Map.of(
          "ns", 1L,
          "us", 1_000L,
          "\u00b5s", 1_000L,
          "\u03bcs", 1_000L,
          "ms", 1_000_000L,
          "s", 1_000_000_000L,
          "m", 60_000_000_000L,
          "h", 3_600_000_000_000L,
          "d", 86_400_000_000_000L);

  private GoDuration() {}

  /**
   * Returns the duration in nanoseconds, which may be negative, or null if the text is invalid or
   * too long.
   */
  public static @Nullable Long parse(String text) {
    boolean negative = text.startsWith("-");
    String rest = negative || text.startsWith("+") ? text.substring(1) : text;
    if (rest.equals("0")) {
      return 0L;
    }
    if (rest.isEmpty() || rest.length() > 1_000) {
      return null;
    }
    long total = 0;
    int at = 0;
    while (at < rest.length()) {
      int numberEnd = skip(rest, at, true);
      int unitEnd = skip(rest, numberEnd, false);
      Long unitNs = UNITS_NS.get(rest.substring(numberEnd, unitEnd));
      if (unitNs == null) {
        return null;
      }
      try {
        total = Math.addExact(total, multiply(rest.substring(at, numberEnd), unitNs));
      } catch (NumberFormatException | ArithmeticException e) {
        return null;
      }
      at = unitEnd;
    }
    return negative ? -total : total;
  }

  /**
   * Uses {@link BigDecimal} only for fractions, because initializing that class adds 10 ms to
   * startup.
   */
  private static long multiply(String number, long unitNs) {
    return number.contains(".")
        ? new BigDecimal(number)
            .multiply(BigDecimal.valueOf(unitNs))
            .toBigInteger()
            .longValueExact()
        : Math.multiplyExact(Long.parseLong(number), unitNs);
  }

  private static int skip(String text, int from, boolean number) {
    int at = from;
    while (at < text.length()) {
      char c = text.charAt(at);
      boolean inNumber = (c >= '0' && c <= '9') || c == '.';
      if (inNumber != number) {
        break;
      }
      at++;
    }
    return at;
  }
}
