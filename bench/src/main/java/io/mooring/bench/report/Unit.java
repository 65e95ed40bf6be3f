package io.mooring.bench.report;

import io.mooring.bench.support.Text;

/** The unit of a metric, and how its values are written for people. */
public enum Unit {
  /** Requests, events or other things a second. */
  PER_SECOND,
  /** Time, in microseconds. */
  MICROSECONDS,
  /** Memory or disk space, in bytes. */
  BYTES,
  /** A share, in hundredths. */
  PERCENT,
  /** A plain number. */
  COUNT;

  /** Writes a value with its unit, with about three digits: {@code 1.25 ms}, {@code 61,200/s}. */
  public String format(double value) {
    return switch (this) {
      case PER_SECOND -> number(value) + "/s";
      case PERCENT -> number(value) + "%";
      case COUNT -> number(value);
      case MICROSECONDS ->
          value < 1_000
              ? number(value) + " µs"
              : value < 1_000_000
                  ? number(value / 1_000) + " ms"
                  : number(value / 1_000_000) + " s";
      case BYTES ->
          value < 1_024
              ? number(value) + " B"
              : value < 1 << 20
                  ? number(value / 1_024) + " KiB"
                  : value < 1 << 30
                      ? number(value / (1 << 20)) + " MiB"
                      : number(value / (1 << 30)) + " GiB";
    };
  }

  private static String number(double value) {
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
