package io.mooring.metrics;

import io.mooring.registry.dns.DnsMeter;

/** DNS server metrics, which exist only if DNS is enabled. */
public final class DnsMetrics {

  private DnsMetrics() {}

  public static void register(MetricsRegistrar metrics, DnsMeter meter) {
    metrics.counters(
        "mooring_dns_responses_total",
        "Total number of DNS responses sent.",
        new String[] {"rcode"},
        series -> meter.forEachRcode((rcode, count) -> series.add((double) count, rcode)));
    metrics.counters(
        "mooring_dns_dropped_total",
        "Total number of DNS messages dropped, by reason: malformed, rate_limit or overload.",
        new String[] {"reason"},
        series -> meter.forEachDropped((reason, count) -> series.add((double) count, reason)));
    metrics.counter(
        "mooring_dns_truncated_total",
        "Total number of DNS responses truncated because of their size.",
        meter.truncated::sum);
    metrics.gauge(
        "mooring_dns_connections", "Number of open DNS connections over TCP.", meter::connections);
    metrics.gauge(
        "mooring_dns_name_collisions",
        "Number of DNS labels shared by more than one service name.",
        meter::collisions);
  }
}
