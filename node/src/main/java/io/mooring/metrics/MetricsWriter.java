package io.mooring.metrics;

import io.mooring.base.Check;
import io.mooring.base.Histogram;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes one scrape in the Prometheus text format or as OpenMetrics. The Prometheus library isn't
 * used here, because it validates, copies and sorts the labels of every series on every scrape, and
 * can't produce all of etcd's counter names and bucket bounds. Confined to one thread.
 */
final class MetricsWriter {

  private static final String TOTAL = "_total";

  /** Go uses exponent notation from this power of ten upward. */
  private static final int FIRST_LARGE_EXPONENT = 6;

  /** Go uses exponent notation below this power of ten. */
  private static final int MIN_PLAIN_EXPONENT = -4;

  private final StringBuilder out;
  private final boolean openMetrics;
  private final Map<Double, String> formattedBounds;

  /** The family whose header was written last. A family without series gets no header. */
  private @Nullable Family current;

  enum MetricType {
    COUNTER,
    GAUGE,
    HISTOGRAM
  }

  /** The parts of a metric's text that are the same in every scrape. Immutable. */
  static final class Family {
    private final String name;
    private final String textHeader;
    private final String openMetricsHeader;

    /** The indexes of the labels, in the alphabetical order in which they are written. */
    private final int[] labelOrder;

    /** The text before each label's value, in that order. */
    private final String[] labelPrefixes;

    Family(String name, String help, MetricType type, String[] labels) {
      this.name = name;
      String escapedHelp = help.replace("\\", "\\\\").replace("\n", "\\n");
      textHeader = helpLine(name, escapedHelp) + typeLine(name, type);

      // An OpenMetrics counter's series must end in _total, and its family name must not.
      boolean hasTotal = type == MetricType.COUNTER && name.endsWith(TOTAL);
      String family = hasTotal ? name.substring(0, name.length() - TOTAL.length()) : name;
      openMetricsHeader =
          typeLine(family, type == MetricType.COUNTER && !hasTotal ? MetricType.GAUGE : type)
              + helpLine(family, escape(help));

      labelOrder =
          IntStream.range(0, labels.length)
              .boxed()
              .sorted(Comparator.comparing(index -> labels[index]))
              .mapToInt(Integer::intValue)
              .toArray();
      labelPrefixes = new String[labels.length];
      for (int i = 0; i < labels.length; i++) {
        labelPrefixes[i] = (i == 0 ? "{" : "\",") + labels[labelOrder[i]] + "=\"";
      }
    }

    private static String helpLine(String name, String help) {
      return "# HELP " + name + " " + help + "\n";
    }

    private static String typeLine(String name, MetricType type) {
      return "# TYPE " + name + " " + type.name().toLowerCase(Locale.ROOT) + "\n";
    }
  }

  /**
   * Creates a writer.
   *
   * @param formattedBounds a cache that all scrapes in this format share
   */
  MetricsWriter(StringBuilder out, boolean openMetrics, Map<Double, String> formattedBounds) {
    this.out = out;
    this.openMetrics = openMetrics;
    this.formattedBounds = formattedBounds;
  }

  /** Writes a series of a counter or gauge. A family's series must be written consecutively. */
  void writeSeries(Family family, double value, String[] labels) {
    writeHeader(family);
    appendLabels(out.append(family.name), family, labels).append(labels.length == 0 ? " " : "\"} ");
    writeValue(value);
  }

  /** Writes the sum of histograms that have the same bucket bounds as one series. */
  void writeHistogram(Family family, List<Histogram> parts, double divisor, String[] labels) {
    long[] bounds = parts.getFirst().upperBounds();
    long[] counts = new long[bounds.length + 1];
    double sum = 0;
    for (Histogram part : parts) {
      long[] partCounts = part.counts();
      for (int i = 0; i < counts.length; i++) {
        counts[i] += partCounts[i];
      }
      sum += part.sum();
    }

    writeHeader(family);
    String labelText = appendLabels(new StringBuilder(), family, labels).toString();
    String bucket = family.name + "_bucket" + labelText + (labels.length == 0 ? "{" : "\",");
    long count = 0;
    for (int i = 0; i < counts.length; i++) {
      count += counts[i];
      out.append(bucket).append("le=\"");
      out.append(i < bounds.length ? formatBound(bounds[i] / divisor) : "+Inf");
      out.append("\"} ").append(count).append('\n');
    }
    String beforeValue = labels.length == 0 ? " " : labelText + "\"} ";
    out.append(family.name).append("_count").append(beforeValue).append(count).append('\n');
    out.append(family.name).append("_sum").append(beforeValue);
    writeValue(sum / divisor);
  }

  private void writeHeader(Family family) {
    if (current != family) {
      current = family;
      out.append(openMetrics ? family.openMetricsHeader : family.textHeader);
    }
  }

  /** Appends the labels, up to but excluding the quote that closes the last value. */
  private static StringBuilder appendLabels(StringBuilder to, Family family, String[] values) {
    Check.that(values.length == family.labelOrder.length, "wrong number of labels", values.length);
    for (int i = 0; i < values.length; i++) {
      to.append(family.labelPrefixes[i]).append(escape(values[family.labelOrder[i]]));
    }
    return to;
  }

  private void writeValue(double value) {
    if (Double.isInfinite(value)) {
      out.append(value > 0 ? "+Inf" : "-Inf");
    } else {
      out.append(value);
    }
    out.append('\n');
  }

  private static String escape(String text) {
    return text.indexOf('\\') < 0 && text.indexOf('"') < 0 && text.indexOf('\n') < 0
        ? text
        : text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  private String formatBound(double bound) {
    return formattedBounds.computeIfAbsent(bound, value -> formatLikeGo(value, openMetrics));
  }

  /**
   * Formats a bucket bound as Go's Prometheus client does: {@code 0.0001} instead of Java's {@code
   * 1.0E-4}. A bound is a label, and Prometheus compares labels as text, so mixing the two forms
   * would break sums across etcd and Mooring members.
   *
   * @param openMetrics whether the page is OpenMetrics, which uses {@code 2.0} instead of {@code 2}
   */
  static String formatLikeGo(double value, boolean openMetrics) {
    BigDecimal shortest = BigDecimal.valueOf(value).stripTrailingZeros();
    int exponent = shortest.precision() - shortest.scale() - 1;
    if (value != 0 && (exponent < MIN_PLAIN_EXPONENT || exponent >= FIRST_LARGE_EXPONENT)) {
      String mantissa = shortest.movePointLeft(exponent).toPlainString();
      return mantissa
          + (exponent < 0 ? "e-" : "e+")
          + String.format(Locale.ROOT, "%02d", Math.abs(exponent));
    }
    String plain = shortest.toPlainString();
    return openMetrics && plain.indexOf('.') < 0 ? plain + ".0" : plain;
  }
}
