package io.mooring.bench.support;

import java.math.BigDecimal;
import java.util.List;
import java.util.Locale;

/** Formats text for reports, independently of the default locale. */
public final class Text {

  private Text() {}

  @SuppressWarnings("AnnotateFormatMethod") // this module doesn't depend on the annotation
  public static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }

  /** Formats a number without trailing zeros, as in "3" or "0.5". */
  public static String decimal(double value) {
    return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
  }

  /** Joins words as in "a, b and c". */
  public static String join(List<String> words, String conjunction) {
    int last = words.size() - 1;
    return last <= 0
        ? String.join("", words)
        : String.join(", ", words.subList(0, last)) + " " + conjunction + " " + words.get(last);
  }
}
