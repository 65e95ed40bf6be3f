package io.mooring.metrics;

import io.mooring.net.grpc.LargeRequestQueue;
import io.mooring.net.http.ClientConnections;

/** Metrics for client connections and the large requests that they are sending. */
public final class ConnectionMetrics {

  private ConnectionMetrics() {}

  public static void register(
      MetricsRegistrar metrics, ClientConnections connections, LargeRequestQueue requests) {
    metrics.gauge(
        "mooring_client_connections", "Number of open client connections.", connections::openCount);
    metrics.gauge(
        "mooring_client_streams",
        "Number of open client streams. May include streams that have just ended.",
        connections::streams);
    metrics.counters(
        "mooring_client_connections_ended_total",
        "Total number of client connections rejected or closed by the server.",
        new String[] {"reason"},
        series -> connections.forEachReason((reason, count) -> series.add(count, reason.label())));
    metrics.gauge(
        "mooring_large_requests_bytes",
        "Size of the large requests currently being received or processed.",
        requests::usedBytes);
    metrics.gauge(
        "mooring_large_requests_waiting",
        "Number of large requests waiting for memory.",
        requests::waiting);
  }
}
