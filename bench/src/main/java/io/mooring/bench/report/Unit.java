package io.mooring.bench.report;

import io.mooring.bench.support.Text;

/** The unit of a metric, which determines how its values are formatted. */
public enum Unit {
  /** A rate, such as requests or events per second. */
  PER_SECOND,
  /** Time, in microseconds. */
  MICROSECONDS,
  /** Memory or disk space, in bytes. */
  BYTES,
  /** A percentage. */
  PERCENT,
  /** A plain number. */
  COUNT;

  /** The factor and suffix with which a value is printed. */
  private record Scale(double factor, String suffix) {}

  /**
   * Formats a value with its unit and about three significant digits: {@code 1.25 ms}, {@code
   * 61,200/s}.
   */
  public String format(double value) {
    Scale scale = scale(value);
    return formatNumber(value / scale.factor) + scale.suffix;
  }

  /** Rounds a value exactly as {@link #format} does. */
  double round(double value) {
    double factor = scale(value).factor;
    return Double.parseDouble(formatNumber(value / factor).replace(",", "")) * factor;
  }

  private Scale scale(double value) {
    return switch (this) {
      case PER_SECOND -> new Scale(1, "/s");
      case PERCENT -> new Scale(1, "%");
      case COUNT -> new Scale(1, "");
      case MICROSECONDS -> largestScale(value, 1_000, " µs", " ms", " s");
      case BYTES -> largestScale(value, 1_024, " B", " KiB", " MiB", " GiB");
    };
  }

  private static Scale largestScale(double value, int base, String... suffixes) {
    int power = 0;
    while (power < suffixes.length - 1 && value >= Math.pow(base, power + 1)) {
      power++;
    }
    return new Scale(Math.pow(base, power), suffixes[power]);
  }

  private static String formatNumber(double value) {
    double size = Math.abs(value);
    if (size >= 10_000) {
      return Text.format("%,d", Math.round(value / 100) * 100);
    }
    if (size >= 1_000) {
      return Text.format("%,d", Math.round(value / 10) * 10);
    }
    if (size >= 100 || value == Math.rint(value)) {
      return Text.format("%,d", Math.round(value));
    }
    return Text.format(size >= 10 ? "%.1f" : "%.2f", value);
  }
}
