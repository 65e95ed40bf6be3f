package io.mooring.metrics;

import io.mooring.base.BackPressure;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Resource;

/** The accounts of the member's heap. */
public final class MemoryMetrics {

  private static final String[] ACCOUNT = {"account"};
  private static final String[] RESOURCE = {"resource"};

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

  /** Registers what clients hold for long, and what they are refused. */
  public static void registerShares(Registrar metrics, ClientShares shares) {
    metrics.gauges(
        "mooring_client_share_held",
        "What all clients hold of a resource.",
        RESOURCE,
        series -> {
          for (Resource resource : Resource.values()) {
            series.show(shares.held(resource), resource.label());
          }
        });
    metrics.gauges(
        "mooring_client_share_capacity",
        "What all clients may hold; a large holder is refused earlier.",
        RESOURCE,
        series -> {
          for (Resource resource : Resource.values()) {
            series.show(shares.capacity(resource), resource.label());
          }
        });
    metrics.counters(
        "mooring_refusals_total",
        "Requests of clients that were refused for lack of capacity.",
        new String[] {"reason"},
        series -> {
          for (BackPressure.Reason reason : BackPressure.Reason.values()) {
            series.show(shares.backPressure().refusals(reason), reason.label());
          }
        });
    metrics.gauges(
        "mooring_refused_client",
        "Always 1. The address that the log has last named for a reason; may be empty.",
        new String[] {"reason", "address"},
        series -> {
          for (BackPressure.Reason reason : BackPressure.Reason.values()) {
            series.show(1, reason.label(), shares.backPressure().loggedAddress(reason));
          }
        });
    metrics.counters(
        "mooring_client_share_evictions_total",
        "Always 0: a client keeps what it has been given.",
        RESOURCE,
        series -> {
          for (Resource resource : Resource.values()) {
            series.show(0, resource.label());
          }
        });
  }
}
