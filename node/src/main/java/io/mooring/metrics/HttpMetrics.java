package io.mooring.metrics;

import io.mooring.registry.web.HttpTraffic;
import java.util.List;
import java.util.Set;

/** Metrics for the JSON, Eureka and Consul APIs. */
public final class HttpMetrics {

  private HttpMetrics() {}

  public static void register(MetricsRegistrar metrics, HttpTraffic traffic) {
    metrics.counters(
        "mooring_http_requests_total",
        "Total number of JSON, Consul and Eureka API requests, by type: list, read, write or"
            + " renewal.",
        new String[] {"api", "type", "code"},
        series ->
            traffic.forEachReply((reply, count) ->
                series.add(
                    (double) count,
                    reply.kind().api(),
                    reply.kind().type().label(),
                    Integer.toString(reply.status()))));
    metrics.histograms(
        "mooring_http_request_duration_seconds",
        "Latency of successful JSON, Consul and Eureka API requests, excluding the wait time of"
            + " blocking queries.",
        MetricsRegistrar.SECONDS,
        new String[] {"api", "type"},
        series ->
            traffic.forEachDuration((kind, durations) ->
                series.add(List.of(durations.succeeded), kind.api(), kind.type().label())));
    metrics.gauge(
        "mooring_http_watchers",
        "Number of open JSON API streams and waiting blocking queries.",
        () -> (double) traffic.watchers().count());
  }

  /** Registers the same response counts for the compatibility APIs only, without the type label. */
  public static void registerDialects(
      MetricsRegistrar metrics, HttpTraffic traffic, Set<String> names) {
    metrics.counters(
        "mooring_dialect_requests_total",
        "Total number of Consul and Eureka API requests, by response code.",
        new String[] {"dialect", "code"},
        series -> {
          for (String name : names) {
            traffic
                .countByStatus(name)
                .forEach((status, count) -> series.add(count, name, status.toString()));
          }
        });
  }
}
