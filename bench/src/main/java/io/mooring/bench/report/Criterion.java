package io.mooring.bench.report;

/** A criterion for choosing an engine. The {@link Verdict} evaluates each one separately. */
public enum Criterion {
  SPEED("Highest throughput", "higher throughput", 1.05),
  LATENCY("Lowest latency", "lower latency", 1.25),
  MEMORY("Least RAM", "less RAM", 1.2),
  DISK("Least disk", "less disk space", 1.2);

  final String title;
  final String benefit;

  /**
   * The ratio by which two processes of the same engine may differ for a whole run, because of JIT
   * compilation, heap sizing or file layout. Such a difference is the same in every round, so more
   * rounds cannot average it out.
   */
  final double margin;

  Criterion(String title, String benefit, double margin) {
    this.title = title;
    this.benefit = benefit;
    this.margin = margin;
  }

  /**
   * Whether this criterion is a size. Sizes hardly vary between rounds, so one reading is enough.
   */
  boolean isSize() {
    return this == MEMORY || this == DISK;
  }
}
