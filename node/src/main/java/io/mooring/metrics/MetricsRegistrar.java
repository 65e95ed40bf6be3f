package io.mooring.metrics;

import io.mooring.base.Histogram;
import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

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
  private final Set<String> countersWithoutTotal = ConcurrentHashMap.newKeySet();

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

  /** Returns the registry that the metrics page renders. */
  public PrometheusRegistry registry() {
    return registry;
  }

  /**
   * Returns the names of the counters that don't end in {@code _total}. The Prometheus library
   * appends that suffix to every counter, so these are registered as gauges, and the page reports
   * their type as counter.
   */
  public Set<String> countersWithoutTotal() {
    return countersWithoutTotal;
  }

  public void gauge(String name, String help, DoubleSupplier value) {
    gauges(name, help, NO_LABELS, series -> series.add(value.getAsDouble()));
  }

  /** Registers a gauge with one series for each combination of labels. */
  public void gauges(String name, String help, String[] labels, Consumer<Series> values) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .callback(callback -> values.accept(callback::call))
        .register(registry);
  }

  public void counter(String name, String help, DoubleSupplier value) {
    counters(name, help, NO_LABELS, series -> series.add(value.getAsDouble()));
  }

  /** Registers a counter with one series for each combination of labels. */
  public void counters(String name, String help, String[] labels, Consumer<Series> values) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .callback(callback -> values.accept(callback::call))
        .register(registry);
  }

  /** Registers a counter whose etcd name doesn't end in {@code _total}. */
  public void countersWithoutTotal(
      String name, String help, String[] labels, Consumer<Series> values) {
    countersWithoutTotal.add(name);
    gauges(name, help, labels, values);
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
    Supplier<HistogramSnapshot> snapshot =
        () -> {
          HistogramSnapshot.Builder builder = HistogramSnapshot.builder().name(name).help(help);
          values.accept((parts, labelValues) -> {
            if (!parts.isEmpty()) {
              builder.dataPoint(point(parts, divisor, Labels.of(labels, labelValues)));
            }
          });
          return builder.build();
        };
    registry.register(
        new Collector() {
          @Override
          public HistogramSnapshot collect() {
            return snapshot.get();
          }

          @Override
          @SuppressWarnings("deprecation") // the registry uses it to reject duplicate names
          public String getPrometheusName() {
            return name;
          }
        });
  }

  private static HistogramDataPointSnapshot point(
      List<Histogram> parts, double divisor, Labels labels) {
    long[] bounds = parts.get(0).upperBounds();
    double[] scaledBounds = new double[bounds.length + 1];
    for (int i = 0; i < bounds.length; i++) {
      scaledBounds[i] = bounds[i] / divisor;
    }
    scaledBounds[bounds.length] = Double.POSITIVE_INFINITY;
    long[] counts = new long[scaledBounds.length];
    double sum = 0;
    for (Histogram part : parts) {
      long[] partCounts = part.counts();
      for (int i = 0; i < counts.length; i++) {
        counts[i] += partCounts[i];
      }
      sum += part.sum();
    }
    return HistogramDataPointSnapshot.builder()
        .classicHistogramBuckets(ClassicHistogramBuckets.of(scaledBounds, counts))
        .sum(sum / divisor)
        .labels(labels)
        .build();
  }
}
