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

  public List<Metric> list() {
    return List.copyOf(byTitle.values());
  }
}
