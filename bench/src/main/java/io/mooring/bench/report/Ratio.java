package io.mooring.bench.report;

import io.mooring.bench.support.Text;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The geometric mean of the ratios of paired rounds, with its confidence interval. What slows the
 * machine for a whole round cancels out in that round's ratio.
 *
 * <p>The interval is that of Student's t for the logarithms at 95 %, widened by the margin of a
 * {@link Need}. Only two of the four needs are noisy, so all intervals hold in nine runs of ten.
 */
public record Ratio(double value, double low, double high) {

  /** The quantiles of t for two to six rounds. */
  private static final double[] FEW_ROUNDS = {12.71, 4.30, 3.18, 2.78, 2.57};

  /** Returns how many times as good one target is as another. */
  static Ratio between(Metric metric, String one, String other) {
    return metric.moreIsBetter
        ? of(metric.values(one), metric.values(other), metric.need)
        : of(metric.values(other), metric.values(one), metric.need);
  }

  /** Compares the rounds that both have, at least one. */
  public static Ratio of(List<Double> dividends, List<Double> divisors, @Nullable Need need) {
    int rounds = Math.min(dividends.size(), divisors.size());
    double[] logs =
        IntStream.range(0, rounds)
            .mapToDouble(i -> log(dividends.get(i)) - log(divisors.get(i)))
            .toArray();
    double mean = Arrays.stream(logs).sum() / rounds;
    double noise = need != null && need.isSize() ? 0 : Double.POSITIVE_INFINITY;
    if (rounds > 1) {
      double variance = Arrays.stream(logs).map(it -> Math.pow(it - mean, 2)).sum() / (rounds - 1);
      noise = quantile(rounds - 1) * Math.sqrt(variance / rounds);
    }
    double width = Math.hypot(noise, need == null ? 0 : Math.log(need.margin));
    return new Ratio(Math.exp(mean), Math.exp(mean - width), Math.exp(mean + width));
  }

  /** A round in which nothing succeeded counts as very slow, and not as infinitely slow. */
  private static double log(double value) {
    return Math.log(value > 0 ? value : 1);
  }

  /** Beyond the table, the Cornish-Fisher expansion is right to two decimals. */
  private static double quantile(int degrees) {
    return degrees <= FEW_ROUNDS.length
        ? FEW_ROUNDS[degrees - 1]
        : 1.96 + (2.372 + (2.823 + 2.556 / degrees) / degrees) / degrees;
  }

  /** Whether the whole interval is above 1. */
  public boolean isShown() {
    return low > 1;
  }

  String text() {
    return Text.format("%.2f×", value);
  }

  String interval() {
    String above = isShown() && low < 1.005 ? ">" : ""; // a rounded 1.00 would deny the winner
    return Double.isInfinite(high) ? "unknown" : Text.format("%s%.2f to %.2f", above, low, high);
  }
}
