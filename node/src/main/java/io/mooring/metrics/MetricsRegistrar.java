package io.mooring.metrics;

import io.mooring.base.Check;
import io.mooring.base.Histogram;
import io.mooring.metrics.MetricsWriter.Family;
import io.mooring.metrics.MetricsWriter.MetricType;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;

/**
 * Collects the metrics of a member's components. Each metric is registered once, with a function
 * that returns its current value:
 *
 * <pre>
 *   metrics.gauge("mooring_pins", "Revisions held against removal.", pins::count);
 * </pre>
 *
 * <p>The functions run on a reader thread on each scrape, and must not block.
 */
public final class MetricsRegistrar {

  /** The divisor for a histogram that is recorded in nanoseconds and exported in seconds. */
  public static final double SECONDS = 1e9;

  /** The divisor for a histogram that is exported as recorded. */
  public static final double AS_IS = 1;

  private static final String[] NO_LABELS = {};

  private final PrometheusRegistry registry = new PrometheusRegistry();
  private final Map<String, Consumer<MetricsWriter>> families = new ConcurrentSkipListMap<>();
  private final Map<Double, String> textBounds = new ConcurrentHashMap<>();
  private final Map<Double, String> openMetricsBounds = new ConcurrentHashMap<>();

  /** Receives the values of a labeled metric. */
  public interface Series {

    /** Adds a series; the label values are in the order of the label names. */
    void add(double value, String... labels);
  }

  /** Receives the values of a labeled histogram. */
  public interface HistogramSeries {

    /** Adds a series that is the sum of histograms with the same bucket bounds. */
    void add(List<Histogram> parts, String... labels);
  }

  /** Returns the registry for the Prometheus library's own collectors. */
  public PrometheusRegistry registry() {
    return registry;
  }

  /** Appends the current values of all metrics except those in {@link #registry}. Any thread. */
  public void writeTo(StringBuilder page, boolean openMetrics) {
    MetricsWriter writer =
        new MetricsWriter(page, openMetrics, openMetrics ? openMetricsBounds : textBounds);
    families.values().forEach(family -> family.accept(writer));
  }

  public void gauge(String name, String help, DoubleSupplier value) {
    gauges(name, help, NO_LABELS, series -> series.add(value.getAsDouble()));
  }

  /** Registers a gauge with one series for each combination of labels. */
  public void gauges(String name, String help, String[] labels, Consumer<Series> values) {
    register(name, new Family(name, help, MetricType.GAUGE, labels), values);
  }

  public void counter(String name, String help, DoubleSupplier value) {
    counters(name, help, NO_LABELS, series -> series.add(value.getAsDouble()));
  }

  /** Registers a counter with one series for each combination of labels. */
  public void counters(String name, String help, String[] labels, Consumer<Series> values) {
    register(name, new Family(name, help, MetricType.COUNTER, labels), values);
  }

  /** Registers a string as the label of a gauge that is always 1. */
  public void info(String name, String help, String label, String value) {
    gauges(name, help, new String[] {label}, series -> series.add(1, value));
  }

  /** Registers a histogram; see {@link #histograms} for the divisor. */
  public void histogram(String name, String help, double divisor, Histogram histogram) {
    histograms(name, help, divisor, NO_LABELS, all -> all.add(List.of(histogram)));
  }

  /**
   * Registers a histogram with one series for each combination of labels.
   *
   * @param divisor the divisor for recorded values; see {@link #SECONDS}
   */
  public void histograms(
      String name, String help, double divisor, String[] labels, Consumer<HistogramSeries> values) {
    Family family = new Family(name, help, MetricType.HISTOGRAM, labels);
    register(
        name,
        writer ->
            values.accept((parts, labelValues) -> {
              if (!parts.isEmpty()) {
                writer.writeHistogram(family, parts, divisor, labelValues);
              }
            }));
  }

  private void register(String name, Family family, Consumer<Series> values) {
    register(
        name,
        writer -> values.accept((value, labels) -> writer.writeSeries(family, value, labels)));
  }

  private void register(String name, Consumer<MetricsWriter> family) {
    Check.that(families.putIfAbsent(name, family) == null, "duplicate metric " + name);
  }
}
