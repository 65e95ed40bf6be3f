package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The ratio of two medians, with its confidence interval.
 *
 * <p>The 95% interval comes from Student's t on the logarithms of the per-round ratios, which
 * cancels out anything that slows the machine for a whole round. The interval is widened by the
 * {@link Criterion}'s margin, and always extends at least that far on both sides of the value. Only
 * two of the four criteria are noisy, so all four intervals contain their true values in about 90%
 * of runs.
 */
public record Ratio(double value, double low, double high) {

  /** The two-sided 95% critical values of Student's t, for two to six rounds. */
  private static final double[] T_QUANTILES = {12.71, 4.30, 3.18, 2.78, 2.57};

  /** Returns the factor by which one target is better than another. */
  static Ratio between(Metric metric, String one, String other) {
    String dividend = metric.moreIsBetter ? one : other;
    String divisor = metric.moreIsBetter ? other : one;
    return withInterval(
        quotient(metric.roundedMedian(dividend), metric.roundedMedian(divisor)),
        metric.values(dividend),
        metric.values(divisor),
        metric.criterion);
  }

  /**
   * Compares two series by their unrounded medians, for values that no report prints. Each series
   * must have at least one round.
   */
  public static Ratio of(
      List<Double> dividends, List<Double> divisors, @Nullable Criterion criterion) {
    double value = quotient(Metric.median(dividends), Metric.median(divisors));
    return withInterval(value, dividends, divisors, criterion);
  }

  /** Divides two values, treating 0 / 0 as a tie (1). */
  private static double quotient(double dividend, double divisor) {
    return dividend == 0 && divisor == 0 ? 1 : dividend / divisor;
  }

  private static Ratio withInterval(
      double value, List<Double> dividends, List<Double> divisors, @Nullable Criterion criterion) {
    int rounds = Math.min(dividends.size(), divisors.size());
    double[] logs =
        IntStream.range(0, rounds)
            .mapToDouble(i -> log(dividends.get(i)) - log(divisors.get(i)))
            .toArray();
    double mean = Arrays.stream(logs).sum() / rounds;
    double noise = criterion != null && criterion.isSize() ? 0 : Double.POSITIVE_INFINITY;
    if (rounds > 1) {
      double variance = Arrays.stream(logs).map(it -> Math.pow(it - mean, 2)).sum() / (rounds - 1);
      noise = criticalValue(rounds - 1) * Math.sqrt(variance / rounds);
    }
    double margin = criterion == null ? 1 : criterion.margin;
    double width = Math.hypot(noise, Math.log(margin));
    return new Ratio(
        value,
        Math.min(value / margin, Math.exp(mean - width)),
        Math.max(value * margin, Math.exp(mean + width)));
  }

  /** Treats a round in which nothing succeeded as very slow, rather than infinitely slow. */
  private static double log(double value) {
    return Math.log(value > 0 ? value : 1);
  }

  /**
   * Returns the critical value of t. Beyond the table, the Cornish-Fisher expansion is accurate to
   * two decimals.
   */
  private static double criticalValue(int degreesOfFreedom) {
    return degreesOfFreedom <= T_QUANTILES.length
        ? T_QUANTILES[degreesOfFreedom - 1]
        : 1.96 + (2.372 + (2.823 + 2.556 / degreesOfFreedom) / degreesOfFreedom) / degreesOfFreedom;
  }

  /** Whether the lead is significant, meaning that the whole interval is above 1. */
  public boolean isSignificant() {
    return low > 1;
  }

  String text() {
    return formatNumber(value) + "×";
  }

  String interval() {
    String above =
        isSignificant() && low < 1.005 ? ">" : ""; // a rounded 1.00 would look insignificant
    return low == 0 && Double.isInfinite(high)
        ? "unknown"
        : above + formatNumber(low) + " to " + formatNumber(high);
  }

  private static String formatNumber(double ratio) {
    return Double.isInfinite(ratio) ? "∞" : Text.format("%.2f", ratio);
  }
}
