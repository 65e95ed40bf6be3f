package io.mooring.metrics;

import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;

/** The accounts of the member's heap. */
public final class MemoryMetrics {

  private static final String[] ACCOUNT = {"account"};

  private MemoryMetrics() {}

  /** Registers the metrics. */
  public static void register(Registrar metrics, MemoryLedger ledger) {
    metrics.gauges(
        "mooring_memory_used_bytes",
        "Heap that an account holds; all of one that is set aside and not measured.",
        ACCOUNT,
        series -> {
          for (MemoryUse use : MemoryUse.values()) {
            series.show(ledger.usedBytes(use), use.label());
          }
        });
    metrics.gauges(
        "mooring_memory_capacity_bytes",
        "Heap that an account may hold, beside what the others hold now.",
        ACCOUNT,
        series -> {
          for (MemoryUse use : MemoryUse.values()) {
            series.show(ledger.account(use).capacityBytes(), use.label());
          }
        });
    metrics.counters(
        "mooring_memory_refusals_total",
        "Times that an account has refused memory.",
        ACCOUNT,
        series -> {
          for (MemoryUse use : MemoryUse.values()) {
            series.show(ledger.account(use).refusals(), use.label());
          }
        });
  }
}
