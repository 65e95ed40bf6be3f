package io.mooring.bench.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Metrics by title, in the order of their first use, which is their order in the report. */
public final class MetricTable {

  private final Map<String, Metric> byTitle = new LinkedHashMap<>();

  /** Returns the existing metric with the same title, or adds and returns this one. */
  public Metric getOrAdd(Metric metric) {
    return Objects.requireNonNullElse(byTitle.putIfAbsent(metric.title, metric), metric);
  }

  /** Returns the {@link Metric#rate} with this title, adding it if it is new. */
  public Metric rate(String title, String explanation) {
    return getOrAdd(Metric.rate(title, explanation));
  }

  /** Returns the {@link Metric#time} with this title, adding it if it is new. */
  public Metric time(String title, String explanation) {
    return getOrAdd(Metric.time(title, explanation));
  }

  /** Returns the {@link Metric#bytes} with this title, adding it if it is new. */
  public Metric bytes(String title, String explanation) {
    return getOrAdd(Metric.bytes(title, explanation));
  }

  /** Returns the {@link Metric#percent} with this title, adding it if it is new. */
  public Metric percent(String title, String explanation) {
    return getOrAdd(Metric.percent(title, explanation));
  }

  /** Returns the {@link Metric#count} with this title, adding it if it is new. */
  public Metric count(String title, String explanation) {
    return getOrAdd(Metric.count(title, explanation));
  }

  /** Returns copies of the metrics that are {@linkplain Metric#comparedWith compared}. */
  public List<Metric> comparedWith(String baseline) {
    return byTitle.values().stream().map(metric -> metric.comparedWith(baseline)).toList();
  }

  public List<Metric> list() {
    return List.copyOf(byTitle.values());
  }
}
