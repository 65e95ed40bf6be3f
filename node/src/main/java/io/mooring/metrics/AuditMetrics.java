package io.mooring.metrics;

import io.mooring.audit.AuditFile;

/** Audit log metrics, which show whether the log is complete. */
public final class AuditMetrics {

  private AuditMetrics() {}

  /** Registers the metrics. Only called if the member has an audit log. */
  public static void register(MetricsRegistrar metrics, AuditFile file) {
    metrics.counter(
        "mooring_audit_lines_total",
        "Total number of changes written to the audit log.",
        file::writtenLines);
    metrics.counter(
        "mooring_audit_dropped_lines_total",
        "Total number of changes dropped from the audit log because its disk was full or too slow.",
        file::droppedLines);
  }
}
