package io.mooring.metrics;

import io.mooring.registry.web.HttpTraffic;
import java.util.List;
import java.util.Set;

/** The metrics of the JSON API, Eureka and Consul. */
public final class HttpMetrics {

  private HttpMetrics() {}

  public static void register(Registrar metrics, HttpTraffic traffic) {
    metrics.counters(
        "mooring_http_requests_total",
        "Answered requests of the JSON API, Eureka and Consul: list, read, write or renewal.",
        new String[] {"api", "type", "code"},
        series ->
            traffic.forEachReply(
                (reply, count) ->
                    series.show(
                        (double) count,
                        reply.kind().api(),
                        reply.kind().type().label(),
                        Integer.toString(reply.status()))));
    metrics.histograms(
        "mooring_http_request_duration_seconds",
        "Successful requests of the JSON API, Eureka and Consul, without a query's wait.",
        Registrar.SECONDS,
        new String[] {"api", "type"},
        series ->
            traffic.forEachDuration(
                (kind, durations) ->
                    series.show(List.of(durations.succeeded()), kind.api(), kind.type().label())));
    metrics.gauge(
        "mooring_http_watchers",
        "Open streams of the JSON API, and blocking queries that wait.",
        () -> (double) traffic.watchers().count());
  }

  /** Registers the same replies for the protocols of other registries alone, without their type. */
  public static void registerDialects(Registrar metrics, HttpTraffic traffic, Set<String> names) {
    metrics.counters(
        "mooring_dialect_requests_total",
        "Answered requests in the protocols of other registries.",
        new String[] {"dialect", "code"},
        series -> {
          for (String name : names) {
            traffic
                .countByStatus(name)
                .forEach((status, count) -> series.show(count, name, status.toString()));
          }
        });
  }
}
