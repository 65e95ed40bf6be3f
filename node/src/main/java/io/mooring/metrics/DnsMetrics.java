package io.mooring.metrics;

import io.mooring.registry.dns.DnsMeter;

/** The DNS server. A member without one has none of these metrics. */
public final class DnsMetrics {

  private DnsMetrics() {}

  /** Registers the metrics. */
  public static void register(Registrar metrics, DnsMeter meter) {
    metrics.counters(
        "mooring_dns_responses_total",
        "DNS queries answered.",
        new String[] {"rcode"},
        series -> meter.forEachRcode((rcode, count) -> series.show((double) count, rcode)));
    metrics.counters(
        "mooring_dns_dropped_total",
        "DNS messages not answered: malformed, rate_limit, or overload of the socket.",
        new String[] {"reason"},
        series -> meter.forEachDropped((reason, count) -> series.show((double) count, reason)));
    metrics.counter(
        "mooring_dns_truncated_total",
        "DNS responses that lack records because of their size.",
        meter::truncated);
    metrics.gauge("mooring_dns_connections", "DNS connections over TCP.", meter::connections);
    metrics.gauge(
        "mooring_dns_name_collisions",
        "DNS labels that the names of several services map to.",
        meter::collisions);
  }
}
