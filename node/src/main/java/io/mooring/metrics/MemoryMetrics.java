package io.mooring.metrics;

import io.mooring.base.BackPressure;
import io.mooring.base.MemoryLedger;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.ClientShares;
import io.mooring.eventloop.ClientShares.Resource;

/** Metrics for the member's heap accounts. */
public final class MemoryMetrics {

  private static final String[] ACCOUNT = {"account"};
  private static final String[] RESOURCE = {"resource"};

  private MemoryMetrics() {}

  public static void register(MetricsRegistrar metrics, MemoryLedger ledger) {
    metrics.gauges(
        "mooring_memory_used_bytes",
        "Heap used by each memory account. Reserved accounts that are not measured report their"
            + " full size.",
        ACCOUNT,
        series -> {
          for (MemoryUse use : MemoryUse.values()) {
            series.add(ledger.usedBytes(use), use.label());
          }
        });
    metrics.gauges(
        "mooring_memory_capacity_bytes",
        "Heap available to each memory account, given what the other accounts currently use.",
        ACCOUNT,
        series -> {
          for (MemoryUse use : MemoryUse.values()) {
            series.add(ledger.account(use).capacityBytes(), use.label());
          }
        });
    metrics.counters(
        "mooring_memory_refusals_total",
        "Total number of allocations rejected by each memory account.",
        ACCOUNT,
        series -> {
          for (MemoryUse use : MemoryUse.values()) {
            series.add(ledger.account(use).rejections(), use.label());
          }
        });
  }

  /** Registers the metrics for clients' long-lived resources and rejected requests. */
  public static void registerShares(MetricsRegistrar metrics, ClientShares shares) {
    metrics.gauges(
        "mooring_client_share_held",
        "Amount of each resource in use by all clients.",
        RESOURCE,
        series -> {
          for (Resource resource : Resource.values()) {
            series.add(shares.totalUsage(resource), resource.label());
          }
        });
    metrics.gauges(
        "mooring_client_share_capacity",
        "Limit on each resource for all clients combined. The largest consumers are rejected before"
            + " it is reached.",
        RESOURCE,
        series -> {
          for (Resource resource : Resource.values()) {
            series.add(shares.capacity(resource), resource.label());
          }
        });
    metrics.counters(
        "mooring_refusals_total",
        "Total number of client requests rejected for lack of capacity.",
        new String[] {"reason"},
        series -> {
          for (BackPressure.Reason reason : BackPressure.Reason.values()) {
            series.add(shares.backPressure().rejections(reason), reason.label());
          }
        });
    metrics.gauges(
        "mooring_refused_client",
        "Always 1. The address label is the client last logged for each rejection reason, and may"
            + " be empty.",
        new String[] {"reason", "address"},
        series -> {
          for (BackPressure.Reason reason : BackPressure.Reason.values()) {
            series.add(1, reason.label(), shares.backPressure().loggedAddress(reason));
          }
        });
    metrics.counters(
        "mooring_client_share_evictions_total",
        "Always 0, because resources are never taken away from a client.",
        RESOURCE,
        series -> {
          for (Resource resource : Resource.values()) {
            series.add(0, resource.label());
          }
        });
  }
}
