package io.mooring.metrics;

import io.mooring.net.grpc.LargeRequests;
import io.mooring.net.http.ClientConnections;

/** Client connections, and the large requests that they are sending. */
public final class ConnectionMetrics {

  private ConnectionMetrics() {}

  /** Registers the metrics. */
  public static void register(
      Registrar metrics, ClientConnections connections, LargeRequests requests) {
    metrics.gauge("mooring_client_connections", "Client connections.", connections::open);
    metrics.gauge(
        "mooring_client_streams",
        "Open calls of clients; a connection may count for some that have just ended.",
        connections::streams);
    metrics.counters(
        "mooring_client_connections_ended_total",
        "Connections that the server has refused or closed.",
        new String[] {"reason"},
        series -> connections.forEachReason((reason, count) -> series.show(count, reason.label())));
    metrics.gauge(
        "mooring_large_requests_bytes",
        "Bytes of large requests that are being received or handled.",
        requests::usedBytes);
    metrics.gauge(
        "mooring_large_requests_waiting",
        "Large requests that wait for memory.",
        requests::waiting);
  }
}
