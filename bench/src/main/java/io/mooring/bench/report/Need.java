package io.mooring.bench.report;

/** What a user may need of an engine. The {@link Verdict} answers each need by itself. */
public enum Need {
  SPEED("Highest throughput", "higher throughput", 1.05),
  LATENCY("Lowest latency", "lower latency", 1.25),
  MEMORY("Least RAM", "less RAM", 1.2),
  DISK("Least disk", "less disk space", 1.2);

  final String title;
  final String wish;

  /**
   * The ratio by which two processes of one engine may differ for a whole run, through their
   * compilers, the sizing of their heaps or the state of their files. Rounds cannot show this.
   */
  final double margin;

  Need(String title, String wish, double margin) {
    this.title = title;
    this.wish = wish;
    this.margin = margin;
  }

  /** A size hardly varies from round to round, so one reading suffices. */
  boolean isSize() {
    return this == MEMORY || this == DISK;
  }
}
