package io.mooring.bench.report;

import java.util.Locale;

/** What a {@link Recommendation} weighs. */
public enum Aspect {
  SPEED(0.4, 0),
  LATENCY(0.2, 25_000),
  MEMORY(0.2, 256 << 20),
  DISK(0.2, 256 << 20);

  /** The exponent in the weighted geometric mean. */
  final double weight;

  /**
   * Smaller values count as this one, in the unit of the metric. A few megabytes are no reason to
   * choose an engine, and a small store is mostly its buffers. A lower 99th percentile shows mostly
   * how the members share the cores with the load generator.
   */
  final double floor;

  Aspect(double weight, double floor) {
    this.weight = weight;
    this.floor = floor;
  }

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
